package api

import (
	"strconv"
	"strings"
	"time"
)

// Served is the availability of a service as observed by the responding node.
type Served struct {
	Service string      `json:"service"`
	Month   ServedShare `json:"month"`
	Year    ServedShare `json:"year"`
}

// ServedShare is the availability over a number of days, including today. Time during which srrd did not run on the
// node is in none of the sums.
type ServedShare struct {
	Days           int     `json:"days"`
	UpSeconds      float64 `json:"up_seconds"`
	DownSeconds    float64 `json:"down_seconds"`
	PlannedSeconds float64 `json:"planned_seconds"` // stopped by an operator, or in maintenance
	UnknownSeconds float64 `json:"unknown_seconds"` // the node was cut off, or could not tell
	// Percent is the uptime as a share of uptime plus downtime, and Class its number of nines, 0 to 7. Both are missing
	// if that sum is zero.
	Percent *float64 `json:"percent,omitempty"`
	Class   *int     `json:"class,omitempty"`
}

// SeenSeconds is the total observed time.
func (s *ServedShare) SeenSeconds() float64 {
	return s.UpSeconds + s.DownSeconds + s.PlannedSeconds + s.UnknownSeconds
}

// FormatClass formats Class, or returns "" until nine tenths of the period have been observed.
func (s *ServedShare) FormatClass() string {
	period := time.Duration(s.Days) * 24 * time.Hour
	if s.Class == nil || s.SeenSeconds() < 0.9*period.Seconds() {
		return ""
	}
	return strconv.Itoa(*s.Class)
}

// FormatPercent formats Percent with as many digits as its nines need, or returns "" if it is missing. It rounds down,
// so that 100 % means no downtime.
func (s *ServedShare) FormatPercent() string {
	switch {
	case s.Percent == nil:
		return ""
	case *s.Percent >= 100:
		return "100 %"
	}
	whole, digits, _ := strings.Cut(strconv.FormatFloat(*s.Percent, 'f', 8, 64), ".")
	n := 2
	if whole == "99" {
		n += len(digits) - len(strings.TrimLeft(digits, "9"))
	}
	return whole + "." + digits[:min(n, len(digits))] + " %"
}
