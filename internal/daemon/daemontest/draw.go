package daemontest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	stepsPerSchedule = 10
	// maxOutstanding limits the faults and commands that await their repair.
	maxOutstanding = 2
)

// themes are verbs that are likely to interfere with each other. A schedule takes most of its steps from one of them, since
// a given pair of all verbs would meet only once in thousands of seeds.
var themes = [][]*verb{
	verbs,
	networkFaults,
	slices.Concat(commands, changes),
	slices.Concat(commands, programFaults),
	slices.Concat(hostFaults, storageFaults),
	slices.Concat(hostFaults, procedures),
}

// Draw returns the schedule of a seed. That of an odd one consists of pairs.
func Draw(seed uint64) Schedule {
	r := rand.New(rand.NewPCG(seed, 0))
	s := Schedule{Features: drawFeatures(r)}
	if seed%2 == 1 {
		return drawPairs(r, s.Features)
	}
	theme := pick(r, themes...)
	var outstanding []*verb
	for range stepsPerSchedule {
		if r.IntN(maxOutstanding+1) < len(outstanding) || len(outstanding) == maxOutstanding {
			at := r.IntN(len(outstanding))
			s.Steps = append(s.Steps, "repair "+outstanding[at].name)
			outstanding = slices.Delete(outstanding, at, at+1)
		} else {
			v := drawVerb(r, s.Features, theme, outstanding)
			if v.needsCalm {
				s.Steps = append(s.Steps, "wait "+s.Features.Bound().String())
			}
			s.Steps = append(s.Steps, v.name+" "+drawArguments(r, s.Features, v))
			if v.repair != nil {
				outstanding = append(outstanding, v)
			}
		}
		s.Steps = append(s.Steps, "wait "+drawWait(r, s.Features).String())
	}
	return s
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func drawFeatures(r *rand.Rand) Features {
	f := Features{
		Voters:    Voters(r.IntN(int(votersKinds))),
		Routed:    r.IntN(2) == 0,
		Redundant: r.IntN(2) == 0,
		Shared:    r.IntN(2) == 0,
		Hooks:     r.IntN(2) == 0,
		Tolerance: pick(r, 0, 0, 3*time.Second, 5*time.Second),
	}
	f.ManagementGateway = !f.Routed && r.IntN(3) == 0
	f.RoutingCheck = f.Routed && r.IntN(2) == 0
	f.Groups = r.IntN(3) == 0
	f.Preferred = r.IntN(3) == 0
	f.Fencing = f.Voters != NoVoters && r.IntN(4) == 0
	f.ShortLease = f.Voters != NoVoters && f.Tolerance == 0 && r.IntN(2) == 0
	f.StopTime = f.Voters != NoVoters && !f.ShortLease && r.IntN(2) == 0
	return f
}

func drawVerb(r *rand.Rand, f Features, theme, outstanding []*verb) *verb {
	for {
		v := pick(r, pick(r, theme, theme, verbs)...)
		lacksCalm := v.needsCalm && len(outstanding) > 0
		applies := v.applies == nil || v.applies(f)
		if applies && !lacksCalm && !slices.Contains(outstanding, v) {
			return v
		}
	}
}

func drawArguments(r *rand.Rand, f Features, v *verb) string {
	if v.onWitness && f.Voters == WitnessHost && r.IntN(4) == 0 {
		return "w"
	}
	service := pick(r, f.serviceNames()...)
	role := pick(r, activeRole, activeRole, standbyRole)
	if v.name == "move" {
		role = standbyRole
	}
	if v.ofService {
		return fmt.Sprint(role, service, " ", service)
	}
	return role + service
}

// drawWait lets half of the steps run their course, and hits the others while the cluster reacts.
func drawWait(r *rand.Rand, f Features) time.Duration {
	if r.IntN(2) == 0 {
		return f.Bound() + time.Second
	}
	return time.Duration(r.Int64N(int64(f.Bound() / 2))).Round(100 * time.Millisecond)
}
