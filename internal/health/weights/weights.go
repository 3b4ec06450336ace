// Package weights turns the results of probes into an offset of a service's preference, by the rules
// of keepalived's vrrp_script and track_file.
package weights

import (
	"context"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"

	"srr/internal/health"
	"srr/internal/service"
)

// limit bounds the number in a file, and each product: no preference is higher.
const limit = 65535

// Probe is one weight and the latest result of its check. It is plain data.
type Probe struct {
	Check   health.Check
	Weight  int
	Reverse bool

	answered bool
	offset   int
}

// Take records the result of a check.
func (p *Probe) Take(r health.Report) {
	if r.Tolerated {
		return
	}
	health := r.Health
	if health == service.Unknown { // too few results for a verdict
		if p.answered {
			return
		}
		health = r.Last.Health
	}
	p.answered, p.offset = true, 0
	if _, isFile := p.Check.(*File); isFile {
		value, _ := strconv.ParseInt(r.Last.Text, 10, 64)
		p.offset = int(min(max(value*int64(p.Weight), -limit), limit))
	} else if (health == service.Up) == (p.Weight > 0) {
		p.offset = p.Weight
	}
	if p.Reverse {
		p.offset = -p.offset
	}
}

// Sum returns the probes' total offset to the preference, and whether all of them have a result.
func Sum(probes []*Probe) (offset int, complete bool) {
	for _, p := range probes {
		if !p.answered {
			return 0, false
		}
		offset += p.offset
	}
	return offset, true
}

// Command is a check with only two results: anything but up is down.
type Command struct{ Of health.Check }

// Check implements health.Check.
func (c *Command) Check(ctx context.Context) health.Result {
	r := c.Of.Check(ctx)
	if r.Health != service.Up {
		r.Health = service.Down
	}
	return r
}

// File is a check that is always up, and whose text is the number in a file.
type File struct{ Path string }

// Check implements health.Check.
func (f *File) Check(context.Context) health.Result {
	return health.Result{Health: service.Up, Text: strconv.FormatInt(f.value(), 10)}
}

func (f *File) value() int64 {
	file, err := os.OpenFile(f.Path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return 0
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return 0
	}
	text, _ := io.ReadAll(io.LimitReader(file, 128))
	words := append(strings.Fields(string(text)), "")
	value, _ := strconv.ParseInt(words[0], 0, 64) // 0 if it is not a number, and clamped if it is too large
	return min(max(value, -limit), limit)
}
