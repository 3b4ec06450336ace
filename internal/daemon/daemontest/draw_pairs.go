package daemontest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	pairsPerSchedule = 3
	// changeTime is about how long a change takes, from the commit to the start of the new definition.
	changeTime = 3 * time.Second
)

// delicate are the verbs whose effect, or whose repair, takes several steps on several nodes.
var delicate = named("edit", "rename", "edit-exclusion", "drain", "reboot", "power-off", "dead-port", "block-peers", "partial-partition")

// companions are the verbs that accompany them.
var companions = slices.Concat(hostFaults, networkFaults, harmlessEvents, storageFaults, programFaults, commands)

func named(names ...string) []*verb {
	return slices.DeleteFunc(slices.Clone(verbs), func(v *verb) bool { return !slices.Contains(names, v.name) })
}

// drawPairs returns a schedule in which each delicate step meets another one, and the cluster then comes to rest.
func drawPairs(r *rand.Rand, f Features) Schedule {
	f.Shared = f.Shared || r.IntN(2) == 0
	s := Schedule{Features: f}
	for range pairsPerSchedule {
		first := drawFrom(r, f, delicate, nil)
		second := drawFrom(r, f, companions, first)
		s.Steps = append(s.Steps, drawMeeting(r, f, first, second)...)
		for _, v := range pick(r, []*verb{first, second}, []*verb{second, first}) {
			if v.repair != nil {
				s.Steps = append(s.Steps, "wait "+drawWait(r, f).String(), "repair "+v.name)
			}
		}
		s.Steps = append(s.Steps, "wait "+(f.SettleTime()+time.Second).String())
	}
	return s
}

func drawFrom(r *rand.Rand, f Features, from []*verb, except *verb) *verb {
	for {
		if v := pick(r, from...); v != except && v.appliesTo(f) {
			return v
		}
	}
}

// drawMeeting lets the companion precede a delicate step, or hit the cluster in the middle of a change.
func drawMeeting(r *rand.Rand, f Features, v, companion *verb) []string {
	losesResult := companion.is("kill-all", "power-failure")
	if !v.isChange() || losesResult || r.IntN(2) == 0 {
		return []string{drawStep(r, f, companion), "wait " + drawWait(r, f).String(), drawStep(r, f, v)}
	}
	// The change is made on the other server, so that its command tells whether it was committed.
	service := pick(r, f.serviceNames()...)
	roles := pick(r, []string{activeRole, standbyRole}, []string{activeRole, standbyRole}, []string{standbyRole, activeRole})
	delay := requestInterval + time.Duration(r.Int64N(int64(changeTime))).Round(50*time.Millisecond)
	return []string{fmt.Sprint("after ", delay, " ", companion.line(roles[0], service)), v.line(roles[1], service)}
}
