package config

import (
	"fmt"
	"regexp"
	"strconv"

	"github.com/goccy/go-yaml/ast"
)

// Rate is in bytes a second; 0: no limit.
type Rate int64

// RatePattern is how a rate is written. MB and Mbit are decimal, MiB is binary. Mb could mean either, and is refused.
const RatePattern = `^([0-9]+(?:\.[0-9]+)?) ?([kKMG]B|[KMG]iB|[kKMG]bit)/s$`

// The bounds of a rate. Below the first a resync would seem to have stalled.
const (
	minRate = 100_000
	maxRate = 1 << 40
)

var (
	rateText  = regexp.MustCompile(RatePattern)
	rateUnits = map[string]float64{
		"kB": 1e3, "KB": 1e3, "MB": 1e6, "GB": 1e9, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30,
		"kbit": 1e3 / 8, "Kbit": 1e3 / 8, "Mbit": 1e6 / 8, "Gbit": 1e9 / 8,
	}
)

func (r *Rate) decodeYAML(d *decoder, n ast.Node) {
	text, _ := stringOf(n)
	m := rateText.FindStringSubmatch(text)
	if m == nil {
		d.fail(n, "such as 50MiB/s or 400Mbit/s; remove the key for no limit", "want a rate, got %s", kindOf(n))
		return
	}
	number, _ := strconv.ParseFloat(m[1], 64) // It is infinite if it is too large.
	if rate := number * rateUnits[m[2]]; rate >= minRate && rate <= maxRate {
		*r = Rate(rate)
		return
	}
	d.fail(n, "remove the key for no limit", "%s is out of range, want 100kB/s to 1024GiB/s", Clip(text))
}

func (r Rate) String() string {
	switch {
	case r == 0:
		return "no limit"
	case r%(1<<20) == 0:
		return fmt.Sprintf("%dMiB/s", r>>20)
	}
	return strconv.FormatFloat(float64(r)/1e6, 'f', -1, 64) + "MB/s"
}
