// Package resets simulates clusters with watchdog: required, under the faults that only a watchdog covers. It checks
// that a strict service never runs twice, that it fails over, and that harmless events reset no host.
package resets

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"srr/internal/fencing/watchdog"
	"srr/sim/host"
	"srr/sim/script"
)

// Batch runs the seeds from 0 on.
type Batch struct {
	Seeds       uint64
	UntilFailed bool
	Out         io.Writer
}

// Run prints the violation of each failing seed, and reports whether there was none.
func (b Batch) Run(ctx context.Context) bool {
	passed := true
	for seed := uint64(0); seed < b.Seeds && ctx.Err() == nil && (passed || !b.UntilFailed); seed++ {
		if violation := Run(seed, nil); violation != "" {
			fmt.Fprintf(b.Out, "seed %d: %s\n", seed, violation)
			passed = false
		}
	}
	return passed && ctx.Err() == nil
}

// run is the simulation of one seed.
type run struct {
	*script.World
	random    *rand.Rand
	trace     io.Writer
	event     string // the current one
	violation string // the first one
}

// rounds is the number of events in a run.
const rounds = 6

// Run simulates one seed, and returns its first violation, or "". The trace may be nil.
func Run(seed uint64, trace io.Writer) (violation string) {
	r := &run{random: script.Stream(seed, "resets"), trace: trace}
	r.World = script.New(seed, r.see)
	r.build()
	for i := 0; i < rounds && r.violation == ""; i++ {
		r.round(&events[r.random.IntN(len(events))])
	}
	return r.violation
}

func (r *run) build() {
	if r.random.IntN(2) == 0 {
		r.do("tolerance %ds", 1+r.random.IntN(10))
	}
	r.do("router r1")
	for _, name := range []string{"n1", "n2", "n3"} {
		r.do("host %s reports=once drift=%d", name, (r.random.IntN(3)-1)*script.MaxDrift)
	}
	r.do("lan lan1 r1 n1 n2 n3")
	lease := time.Duration(3+r.random.IntN(13)) * time.Second
	r.do("quorum n1 n2 n3 lease=%s", lease)
	r.do("service disk resource strict")
	r.do("service db strict")
	r.do("boot")
	for _, h := range r.Hosts {
		h.RequireWatchdog(min(r.upTo(2*watchdog.Lateness), watchdog.Lateness))
	}
	r.wait(time.Minute)
}

// round lets one event happen to the host of the disk, and then repairs the cluster.
func (r *run) round(e *event) {
	h := r.holder()
	if h == nil {
		r.fail("W3 failover", "no host runs disk after the repair")
		return
	}
	before := r.resets()
	r.event = e.name + " on " + h.Name
	r.wait(r.upTo(time.Second))
	e.do(r, h)
	r.wait(3*r.Lease() + 20*time.Second)
	if e.failsOver && r.holder() == nil {
		r.fail("W3 failover", "no host runs disk")
	}
	if e.harmless && r.resets() > before {
		r.fail("W2 no needless reset", "a host was reset")
	}
	before = r.resets()
	r.do("undrop %s lan1", h.Name)
	for _, line := range []string{"mend %s", "attend %s", "do %s clear disk", "do %s run disk"} {
		r.do(line, h.Name)
		r.wait(10 * time.Second)
	}
	if r.resets() > before {
		r.fail("W2 no needless reset", "a host was reset during the repair")
	}
}

func (r *run) see(e *host.Effect) {
	if r.trace != nil {
		fmt.Fprintln(r.trace, e)
	}
	if e.Kind == host.Broken {
		r.fail("S21 no panic", e.Text)
	}
	for _, other := range r.Hosts {
		if e.Kind == host.ProcessBegan && other != e.Host && other.Runs(e.Service) {
			r.fail("W1 never twice", fmt.Sprintf("%s starts %s, which runs on %s", e.Host.Name, e.Service, other.Name))
		}
	}
}

func (r *run) fail(property, text string) {
	if r.violation == "" {
		r.violation = fmt.Sprintf("%s at %.6f, after %s: %s", property, r.Queue.Now().Seconds(), r.event, text)
	}
}

func (r *run) holder() *host.Host {
	for _, h := range r.Hosts {
		if h.Runs("disk") {
			return h
		}
	}
	return nil
}

func (r *run) resets() (n int) {
	for _, h := range r.Hosts {
		n += h.Resets()
	}
	return n
}

func (r *run) do(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	if r.trace != nil {
		fmt.Fprintf(r.trace, "%11.6f > %s\n", r.Queue.Now().Seconds(), line)
	}
	if err := r.Do(line); err != nil {
		r.fail("script", line+": "+err.Error())
	}
}

func (r *run) wait(d time.Duration) {
	if err := r.World.Run(nil, r.Queue.Now()+d, func() bool { return r.violation != "" }); err != nil {
		r.fail("script", err.Error())
	}
}

func (r *run) upTo(d time.Duration) time.Duration { return time.Duration(r.random.Int64N(int64(d))) }
