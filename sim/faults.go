package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"srr/sim/script"
)

// faults generates a fault schedule without looking at the run. A fault that is inapplicable at its time has no effect,
// so a schedule stays valid when shrinking removes a part of it.
type faults struct {
	*cluster
	random *rand.Rand
	steps  []script.Step
	drawn  []drawn
	at     time.Duration
}

// drawn records the kind and start of a fault.
type drawn struct {
	at   time.Duration
	kind int // index into kinds
}

// kind is one kind of fault with its weight.
type kind struct {
	name   string
	weight int
	draw   func(f *faults)
}

// kinds lists all faults, by component.
var kinds = []kind{
	{"power loss", 5, (*faults).powerLoss},
	{"router loss", 2, (*faults).routerLoss},
	{"link loss", 4, (*faults).linkLoss},
	{"one way", 2, (*faults).oneWay},
	{"partition", 3, (*faults).partition},
	{"bad link", 2, (*faults).badLink},
	{"flapping", 1, (*faults).flapping},
	{"cold start", 1, (*faults).coldStart},
	{"swizzle", 1, (*faults).swizzle},
	{"purge", 1, (*faults).purge},
	{"last number", 1, (*faults).lastNumber},

	{"kill daemon", 4, (*faults).killDaemon},
	{"crash daemon", 4, (*faults).crashDaemon},
	{"freeze daemon", 3, (*faults).freezeDaemon},
	{"restart ospf", 4, (*faults).restartOSPF},
	{"freeze ospf", 1, (*faults).freezeOSPF},
	{"stand still", 2, (*faults).standStill},
	{"stall", 3, (*faults).stall},
	{"upgrade", 1, (*faults).upgrade},
	{"crash loop", 1, (*faults).crashLoop},

	{"bad disk", 2, (*faults).badDisk},
	{"without disk", 1, (*faults).withoutDisk},
	{"bad clock", 1, (*faults).badClock},

	{"process dies", 4, (*faults).processDies},
	{"bad primitive", 5, (*faults).badPrimitive},
	{"bad check", 3, (*faults).badCheck},
	{"slow service", 2, (*faults).slowService},
	{"last holder", 1, (*faults).lastHolder},
	{"bad address", 1, (*faults).badAddress},
	{"outside start", 3, (*faults).outsideStart},
	{"bad probe", 1, (*faults).badProbe},
	{"hung service", 2, (*faults).hungService},
	{"failing dependency", 3, (*faults).failingDependency},

	{"move", 5, (*faults).move},
	{"stop unit", 3, (*faults).stopUnit},
	{"stop member", 1, (*faults).stopMember},
	{"instance verb", 3, (*faults).instanceVerb},
	{"drain", 2, (*faults).drain},
	{"maintain", 2, (*faults).maintain},
	{"shutdown", 1, (*faults).shutdown},
	{"confirm", 1, (*faults).confirm},
	{"reconfigure", 1, (*faults).reconfigure},
}

var allKinds = func() (sum int) {
	for _, k := range kinds {
		sum += k.weight
	}
	return sum
}()

// schedule draws faults in bursts: mostly seconds apart, with pauses between the bursts, so that some faults hit a
// cluster at rest and some one that is still recovering.
func (f *faults) schedule() []script.Step {
	f.at = settleFor
	for f.at < settleFor+faultsFor {
		f.draw()
		switch f.random.IntN(4) {
		case 0:
			f.at += f.upTo(300 * time.Millisecond)
		case 1, 2:
			f.at += f.upTo(20 * time.Second)
		default:
			f.at += f.upTo(12 * time.Minute)
		}
	}
	slices.SortStableFunc(f.steps, func(a, b script.Step) int { return cmp.Compare(a.At, b.At) })
	end := slices.IndexFunc(f.steps, func(s script.Step) bool { return s.At >= settleFor+faultsFor })
	if end >= 0 {
		f.steps = f.steps[:end]
	}
	return f.steps
}

func (f *faults) draw() {
	n := f.random.IntN(allKinds)
	for i, k := range kinds {
		n -= k.weight
		if n < 0 {
			f.drawn = append(f.drawn, drawn{f.at, i})
			k.draw(f)
			return
		}
	}
}

// now adds a command without delay.
func (f *faults) now(format string, args ...any) { f.later(0, format, args...) }

func (f *faults) later(after time.Duration, format string, args ...any) {
	f.steps = append(f.steps, script.Step{At: (f.at + after).Round(time.Microsecond), Text: fmt.Sprintf(format, args...)})
}

// mostly adds a command that undoes a fault, in nine of ten cases.
func (f *faults) mostly(after time.Duration, format string, args ...any) {
	if f.random.IntN(10) > 0 {
		f.later(after, format, args...)
	}
}

func (f *faults) upTo(d time.Duration) time.Duration { return time.Duration(f.random.Int64N(int64(d))) }

// aWhile draws a duration from an instant to minutes. Faults that heal by themselves do so before the operators' last
// check (Plan.repair).
func (f *faults) aWhile() time.Duration {
	d := f.upTo([]time.Duration{50 * time.Millisecond, 2 * time.Second, 20 * time.Second, 3 * time.Minute}[f.random.IntN(4)])
	return min(d, settleFor+faultsFor+30*time.Second-f.at)
}

func pick[T any](r *rand.Rand, s []T) T { return s[r.IntN(len(s))] }

func (f *faults) host() string        { return pick(f.random, f.hosts) }
func (f *faults) service() definition { return pick(f.random, f.services) }

// place draws a service and one of its hosts.
func (f *faults) place() (host string, d definition) {
	d = f.service()
	return pick(f.random, d.hosts), d
}

// port draws a link and one of its members.
func (f *faults) port() string {
	l := pick(f.random, f.links)
	return pick(f.random, l.members) + " " + l.name
}
