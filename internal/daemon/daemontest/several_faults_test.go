package daemontest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// tally has the seeds that have violated the countedRules while several faults were in force.
type tally struct {
	played uint64

	mu    sync.Mutex
	seeds map[Rule]map[uint64]bool
}

func newTally(played uint64) *tally {
	c := &tally{played: played, seeds: map[Rule]map[uint64]bool{}}
	for _, rule := range countedRules {
		c.seeds[rule] = map[uint64]bool{}
	}
	return c
}

func (c *tally) add(rule Rule, seed uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seeds[rule][seed] = true
}

func (c *tally) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var text strings.Builder
	for _, rule := range countedRules {
		seeds := slices.Sorted(maps.Keys(c.seeds[rule]))
		percent := 100 * float64(len(seeds)) / float64(c.played)
		const format = "%s, with several faults at once: %d of %d schedules (%.1f%%), seeds %v\n"
		fmt.Fprintf(&text, format, rule, len(seeds), c.played, percent, seeds)
	}
	return text.String()
}

func TestTallyCountsEachSeedOnce(t *testing.T) {
	c := newTally(40)
	for _, seed := range []uint64{17, 3, 17} {
		c.add(Disagree, seed)
	}
	const want = "servers disagree, with several faults at once: 2 of 40 schedules (5.0%), seeds [3 17]\n" +
		"needless page, with several faults at once: 0 of 40 schedules (0.0%), seeds []\n"
	if got := c.String(); got != want {
		t.Errorf("the tally is\n%swant\n%s", got, want)
	}
}

func TestOnlySeveralFaultsExcuseAViolation(t *testing.T) {
	f := Features{Voters: WitnessHost}
	for _, c := range []struct {
		name        string
		rule        Rule
		besides     []string      // the steps before a power-off
		endedBefore time.Duration // 0: they are outstanding
		wantCounted bool
	}{
		{name: "one fault", rule: Disagree},
		{name: "commands", rule: NeedlessPage, besides: []string{"drain", "stop-srrd", "upgrade", "edit"}},
		{name: "a harmless event", rule: Disagree, besides: []string{"gateway-down"}},
		{name: "an earlier fault", rule: Disagree, besides: []string{"reboot"}, endedBefore: f.SettleTime() + time.Second},
		{name: "a recent fault", rule: Disagree, besides: []string{"reboot"}, endedBefore: time.Second, wantCounted: true},
		{name: "two faults", rule: NeedlessPage, besides: []string{"dead-port"}, wantCounted: true},
		{name: "a missing page", rule: NoPage, besides: []string{"dead-port"}},
	} {
		runCase(t, c.name, func(t *testing.T) {
			j := newJudge(newSite(t, f), nil)
			isCounted := false
			j.count = func(Rule) { isCounted = true }
			for _, v := range named(c.besides...) {
				s := &step{verb: v, site: j.site}
				if c.endedBefore > 0 {
					s.repairedAt = time.Now().Add(-c.endedBefore)
				}
				j.steps = append(j.steps, s)
			}
			j.steps = append(j.steps, &step{verb: named("power-off")[0], site: j.site})
			j.report(c.rule, "", "reported by the test")
			if isCounted != c.wantCounted {
				t.Errorf("the violation is counted: %t, want %t", isCounted, c.wantCounted)
			}
			if fails := j.verdict() != nil; fails == c.wantCounted {
				t.Errorf("the schedule fails: %t, want %t", fails, !c.wantCounted)
			}
		})
	}
}
