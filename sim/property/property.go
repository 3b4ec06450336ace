// Package property has the invariants of every run: one file per property of docs/internals/testing.md, The simulator. A property
// checks the true state of hosts and network, not a daemon's own view, unless that view is its subject.
package property

import (
	"fmt"
	"time"

	"srr/internal/medium"
	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

// Violation is a property that did not hold.
type Violation struct {
	At       time.Duration
	Property string
	Text     string
}

func (v Violation) String() string {
	return fmt.Sprintf("%s at %.6f: %s", v.Property, v.At.Seconds(), v.Text)
}

// safety is a property that is checked on every effect.
type safety interface {
	// see describes a violation, or returns "".
	see(e *host.Effect) string
}

// named is a safety property with its name.
type named struct {
	name string
	safety
}

// Watch checks every safety property of a run.
type Watch struct {
	world      *script.World
	properties []named
	calm       *calm
	victim     *host.Host // of the takeover
	partners   *partners
	registry   *registry
	anycast    *anycastAtRest
	stall      *toleratedStall
	display    Display
	verdicts   *verdicts // nil: there is no display
	Violations []Violation
	Effects    uint64 // seen
}

// New returns a watch. Begin must be called before the first effect. Without a display, the status shown to operators
// is not checked.
func New(display Display) *Watch { return &Watch{display: display} }

// Begin makes the properties for a world.
func (w *Watch) Begin(world *script.World) {
	w.world = world
	t := newTruth(world)
	w.partners, w.registry = &partners{map[partner]bool{}}, &registry{w, map[string]entry{}, map[string]*host.Host{}}
	w.anycast = &anycastAtRest{t, w, map[string]time.Duration{}}
	withdrawals := &withdrawal{truth: t, watch: w}
	w.onStep(w.anycast.step)
	w.onStep(withdrawals.step)
	harm := newNoHarm(t)
	w.onStep(harm.step)
	w.stall = &toleratedStall{}
	w.properties = []named{
		{"truth", t}, // first, since the others query it
		{"R1 adoption", &adoption{map[*host.Host]map[string]time.Duration{}}},
		{"R2 released is gone", &released{t}},
		{"R4 nothing starts alone", &alone{t}},
		{"R4 joins first", &joining{t}},
		{"R4 partners", w.partners},
		{"L13 last word", w.registry},
		{"S1 never twice", &neverTwice{world, map[process]staleRun{}}},
		{"S1 enforcer first", enforced{}},
		{"S6 no start while another node holds it", &noDoubleStart{t}},
		{"S6 no start without the record of who holds it", &noStartWithoutRecord{t}},
		{"S7 current records", &current{map[*host.Host]map[medium.Key]medium.Version{}}},
		{"S8 silence is not release", &silence{t, map[*host.Host]map[string]promise{}}},
		{"S10 order", &order{t: t, died: map[process]time.Duration{}}},
		{"S14 fail static", &failStatic{t, map[*host.Host]map[string]time.Duration{}}},
		{"S16 carousel", &carousel{truth: t, starts: map[attempt]tally{}, recalls: map[attempt]bool{}}},
		{"S18 legal transitions", &legal{last: map[*host.Host]map[string]service.State{}}},
		{"S21 no panic", &noPanic{}},
		{"S22 maintenance", &maintenance{t, map[*host.Host]bool{}}},
		{"S23 overlap", &overlap{t, w, map[unitOn]time.Duration{}}},
		{"S25 anycast withdrawal", withdrawals},
		{"S26 anycast linger", &linger{t, map[process]time.Duration{}}},
		{"S27 steady routes", &steady{truth: t, announced: map[process]int{}}},
		{slowName, &slowRestarts{world: world, restarts: map[attempt]time.Duration{}}},
		{anycastAtRestName, w.anycast},
		{"S30 no harm", harm},
		{"S31 tolerated stall", w.stall},
		{"S32 ordered restart", &orderedRestart{world, map[process]bool{}}},
		{straysName, &strays{t, w, map[*host.Host]time.Duration{}}},
	}
	if w.display != nil {
		w.verdicts = newVerdicts(w, t)
		w.properties = append(w.properties, named{verdictsName, w.verdicts})
	}
	w.choices()
}

// onStep calls do before each command.
func (w *Watch) onStep(do func(script.Step)) {
	before := w.world.Steps
	w.world.Steps = func(s script.Step) {
		if before != nil {
			before(s)
		}
		do(s)
	}
}

// See checks one effect.
func (w *Watch) See(e *host.Effect) {
	w.Effects++
	for _, p := range w.properties {
		if text := p.see(e); text != "" {
			w.Fail(e.At, p.name, text)
		}
	}
}

// Fail notes a violation.
func (w *Watch) Fail(at time.Duration, property, text string) {
	w.Violations = append(w.Violations, Violation{at, property, text})
}

// Failed reports whether any property was violated.
func (w *Watch) Failed() bool { return len(w.Violations) > 0 }
