package leases

import (
	"flag"
	"strings"
	"testing"
	"time"
)

var stride = flag.Int("stride", 61, "after every how many-th step TestCrashes lets something crash; 1: after each")

// shortStride is a prime like the default, so that the runs still vary the host and the kind of crash.
const shortStride = 307

// crashes lists the ways to crash a host, and to bring it back.
var crashes = []struct {
	name string
	do   func(w *world, h *host)
}{
	{"power fails", func(w *world, h *host) { h.powerOff(); w.at(w.now()+time.Millisecond, h.powerOn) }},
	{"power fails for long", func(w *world, h *host) { h.powerOff(); w.at(w.now()+2*length, h.powerOn) }},
	{"srrd is killed", func(w *world, h *host) {
		if h.voter != nil {
			h.kill()
			w.at(w.now()+10*time.Millisecond, func() {
				if h.on && h.voter == nil {
					h.start()
				}
			})
		}
	}},
}

// A script starts its action at watched; the crashes follow.
const (
	watched = 6 * time.Second
	watch   = 600 * time.Millisecond
)

var scripts = map[string]func(w *world){
	"takeover": func(w *world) { // the holder's reservation expires soon
		w.at(watched-length+150*time.Millisecond, func() {
			for _, h := range w.hosts {
				if w.truth.units["one"].active(h) {
					h.powerOff()
					w.at(watched+2*length, h.powerOn)
				}
			}
		})
	},
	"a voter that is off is replaced": func(w *world) {
		w.at(watched-length, w.hosts[2].powerOff)
		w.at(watched+2*length, w.hosts[2].powerOn)
		w.at(watched, func() { w.changeVoters(1, 0, 1, 3) })
	},
	"three voters become five": func(w *world) { w.at(watched, func() { w.changeVoters(1, 0, 1, 2, 3, 4) }) },
	"two operators want different voters": func(w *world) {
		w.at(watched, func() { w.changeVoters(1, 0, 1, 3) })
		w.at(watched, func() { w.changeVoters(0, 0, 4, 2) })
	},
}

// TestCrashes crashes each host after each step of a takeover and of a change of the voters. The cluster must recover
// without an operator.
func TestCrashes(t *testing.T) {
	stride := *stride
	if testing.Short() {
		stride = shortStride
	}
	for name, script := range scripts {
		t.Run(name, func(t *testing.T) {
			steps, _ := crash(script, -1, 0, 0, nil)
			runs := 0
			for step := 1; step <= steps; step++ {
				for i := range 5 * len(crashes) {
					if (step*5*len(crashes)+i)%stride != 0 {
						continue
					}
					runs++
					if _, v := crash(script, step, i%5, i/5, nil); v != nil {
						var log strings.Builder
						crash(script, step, i%5, i/5, &log)
						t.Fatalf("%v\n%s", v, log.String())
					}
				}
			}
			t.Logf("%d steps, %d runs", steps, runs)
		})
	}
}

// crash plays a script and returns how many steps were watched.
func crash(script func(*world), step, host, kind int, log *strings.Builder) (steps int, v *Violation) {
	w := newWorld(1, log)
	w.calm, w.ends = true, watched+9*length
	w.truth.units["one"] = &unit{services: []string{"one"}, hosts: []int{0, 1}}
	w.at(0, func() { w.changeVoters(0, 0, 1, 2) })
	w.at(watched+7*length, w.settle)
	script(w)
	w.after = func() {
		if w.now() < watched || w.now() > watched+watch {
			return
		}
		steps++
		if steps == step {
			w.logf("%s: %s, after step %d", w.hosts[host].name, crashes[kind].name, step)
			crashes[kind].do(w, w.hosts[host])
		}
	}
	v = w.play()
	return steps, v
}
