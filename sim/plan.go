package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"srr/sim/property"
	"srr/sim/script"
)

// Plan is the script that a seed generates: the cluster, its faults, and the repair after which it must converge.
type Plan struct {
	Seed   uint64
	Build  []string
	Faults []script.Step
	Repair []script.Step
	End    time.Duration // of the run
	Core   []string      // hosts that are repaired, and must carry everything
	drawn  []drawn       // kind and start of each fault
	// Display renders the status shown to operators; nil: it is not checked.
	Display property.Display
	Audit   bool // see Batch
}

// The phases of a run: half an hour, and the acts after it.
const (
	settleFor  = 90 * time.Second // before the first fault
	faultsFor  = 22*time.Minute + 30*time.Second
	repairFor  = 4 * time.Minute // operators tidy up
	calmFor    = 2 * time.Minute // the cluster must be at rest
	calmBefore = settleFor + faultsFor + repairFor
)

// NewPlan generates the plan of a seed. Each part draws from its own random stream, so that changing one does not
// change the others.
func NewPlan(seed uint64) *Plan {
	p := &Plan{Seed: seed}
	c := newCluster(seed)
	p.Build = c.lines
	f := &faults{cluster: c, random: script.Stream(seed, "faults")}
	p.Faults, p.drawn = f.schedule(), f.drawn
	p.breakStandby(c, script.Stream(seed, "standby"))
	p.breakAnycast(c, script.Stream(seed, "anycast faults"))
	p.repair(c, script.Stream(seed, "repair"))
	p.End = calmBefore + p.failingStarts() + calmFor
	return p
}

// failingStarts returns how much the repair phase is extended for checks that stay broken. A service may be tried on
// each such host in turn, and its check has timeouts.start to pass there (docs/timers.md).
func (p *Plan) failingStarts() time.Duration {
	const (
		startTimeout = time.Minute
		withinRepair = 2 // starts for which repairFor has room
	)
	hosts := map[string]bool{}
	for _, place := range p.unrepairedChecks("down", "hang", "unknown") {
		hosts[strings.Fields(place)[0]] = true
	}
	return time.Duration(max(len(hosts)-withinRepair, 0)) * startTimeout
}

// String is the whole plan as a script.
func (p *Plan) String() string {
	var b strings.Builder
	for _, l := range p.Build {
		fmt.Fprintln(&b, l)
	}
	for _, s := range p.Faults {
		fmt.Fprintln(&b, s)
	}
	fmt.Fprintln(&b, "# repair")
	for _, s := range p.Repair {
		fmt.Fprintln(&b, s)
	}
	return b.String()
}

// breakStandby removes a program from one host of some clusters, early enough for that to show at rest. In clusters
// that confirm evidence regularly, the host may stop reporting first.
func (p *Plan) breakStandby(c *cluster, r *rand.Rand) {
	if !c.reports && r.IntN(8) > 0 {
		return
	}
	s := pick(r, c.services)
	h := pick(r, s.hosts)
	steps := []script.Step{{At: settleFor, Text: fmt.Sprintf("behave %s %s start cannot", h, s.name)}}
	if c.reports && r.IntN(2) == 0 {
		steps = append(steps, script.Step{At: settleFor, Text: "stale " + h})
	}
	p.Faults = append(steps, p.Faults...)
}

// unrepairedChecks returns "HOST SERVICE" for each check outside the core that the faults leave in one of these modes.
func (p *Plan) unrepairedChecks(modes ...string) (places []string) {
	for _, s := range p.Faults {
		words := strings.Fields(s.Text)
		if words[0] != "check" {
			continue
		}
		place := words[1] + " " + words[2]
		places = slices.DeleteFunc(places, func(other string) bool { return other == place })
		if slices.Contains(modes, words[3]) && !slices.Contains(p.Core, words[1]) {
			places = append(places, place)
		}
	}
	return places
}

// repair permanently heals the whole network and a core set of hosts. Hosts outside the core stay broken.
func (p *Plan) repair(c *cluster, r *rand.Rand) {
	core := slices.Clone(c.hosts)
	r.Shuffle(len(core), func(i, j int) { core[i], core[j] = core[j], core[i] })
	n := len(core)
	if r.IntN(3) == 0 {
		n = 1 + r.IntN(n)
	}
	core = core[:n]
	slices.Sort(core)
	p.Core = core
	at := settleFor + faultsFor
	say := func(format string, args ...any) {
		p.Repair = append(p.Repair, script.Step{At: at, Text: fmt.Sprintf(format, args...)})
	}
	for _, l := range c.links {
		say("quality %s", l.name)
	}
	for _, name := range c.routers {
		say("mend %s", name)
	}
	for _, h := range core {
		say("mend %s", h)
	}
	for _, place := range p.unrepairedChecks("unknown") { // their timeout would end only in the calm
		say("check %s down", place)
	}
	at += 40 * time.Second
	if c.slow {
		at += time.Minute // until every host has been heard again
	}
	for _, h := range core {
		say("start %s srrd", h) // it was shutting down when it was mended
		say("do %s undrain", h)
		say("do %s maintenance off", h)
		for _, s := range c.services {
			if s.runsOn(h) {
				say("do %s enable %s", h, s.name)
				say("do %s activate %s", h, s.name)
			}
		}
	}
	for _, u := range c.units() {
		if h := c.anyOf(u, core); h != "" {
			say("do %s run %s", h, u)
		}
	}
	for range 3 {
		at += 20 * time.Second
		for _, h := range core {
			say("attend %s", h)
		}
		for _, h := range core {
			for _, s := range c.services {
				if s.runsOn(h) {
					say("do %s activate %s", h, s.name)
					say("do %s clear %s", h, s.name)
				}
			}
		}
	}
}
