package daemontest

import (
	"math/rand/v2"
	"strings"
	"time"
)

// plot is a kind of incident: any first step, a pause, and any second step. Two given verbs would rarely meet by chance.
type plot struct {
	// adapt gives the cluster what makes the plot interesting; nil: nothing.
	adapt func(*rand.Rand, *Features)
	// A step is a verb and a role. Steps that are joined by a comma follow each other at once.
	first, second []string
	pause         func(*rand.Rand, Features) time.Duration
	// service is the one to hit, if the cluster has it; empty: any.
	service string
}

// incidentsPerSchedule is how often a schedule plays its plot. It repeats no step before it has played the others.
const incidentsPerSchedule = 4

var (
	// weakStandby: the standby has a fault that no client sees, and then it is needed.
	weakStandby = plot{
		first: []string{
			"stop-srrd !", "srrd-dead !", "link-down !", "dead-port !", "preflight-fails !", "late-failure !", "wrong !",
		},
		second: []string{
			"reboot @", "shutdown @", "drain @", "drain-for-reboot @", "remove-node @", "false-alarm @", "wrong @", "hang @",
		},
		pause: untilSettled,
	}
	// harmlessThenFault: a fault must end as it would have without the event before.
	harmlessThenFault = plot{
		adapt: func(r *rand.Rand, f *Features) {
			if !f.hasRouteToClient() {
				drawDefaultRoute(r, f)
			}
		},
		first: []string{
			"temporary-route !", "temporary-route @", "no-default-route !", "no-default-route @", "gateway-down @",
			"filter-pings @", "management-down @", "management-off @",
		},
		second:  []string{"wrong @", "power-off @", "link-down @", "drain @", "break @"},
		pause:   untilSettled,
		service: proxyName,
	}
	// commandThenRestart: what an operator has ordered outlasts srrd.
	commandThenRestart = plot{
		adapt:  func(_ *rand.Rand, f *Features) { f.Preferred = true },
		first:  []string{"drain @", "move !", "stop @", "maintenance @"},
		second: []string{"kill-all n1, die @", "rolling-upgrade n1, die @", "power-failure n1", "kill-all n1"},
		pause:  briefly,
	}
	// restartThenMove: a planned move meets voters that have just restarted.
	restartThenMove = plot{
		adapt:   withVoters,
		first:   []string{"kill-all @", "rolling-upgrade @", "reboot !", "upgrade @", "disk-full @, disk-full !"},
		second:  []string{"drain @", "drain-for-reboot @", "move !", "shutdown @", "edit !"},
		pause:   briefly,
		service: "db",
	}
	// lossOfLease: the holder of a strict service is lost, and within a second something else happens.
	lossOfLease = plot{
		adapt: func(r *rand.Rand, f *Features) {
			withVoters(r, f)
			f.ShortLease = false // it would end before a new srrd has joined
		},
		first:   []string{"slow-stop @, dead-port @", "stop-fails @, link-down @", "srrd-dead @", "power-off @"},
		second:  []string{"kill-all !", "kill-all !", "fence-slow @", "reload !", "short-outage !"},
		pause:   withinASecond,
		service: "db",
	}
	// storageRace: the servers of a pair lose each other, and the one that can serve must win.
	storageRace = plot{
		adapt: func(r *rand.Rand, f *Features) {
			withVoters(r, f)
			f.Voters = StorageWitness
			f.Redundant = false
		},
		first:   []string{"link-down @", "dead-port @", "dead-port !", "partial-partition @"},
		second:  []string{"reboot @", "kill @", "storage-hang @", "die @"},
		pause:   untilSettled,
		service: "db",
	}
	// commonFault: a fault is short, or hits all servers alike.
	commonFault = plot{
		adapt:  func(r *rand.Rand, f *Features) { f.Fencing = f.Voters != NoVoters && r.IntN(2) == 0 },
		first:  []string{"short-outage @", "short-pause @", "stall @", "kill @"},
		second: []string{"switch-reboot @", "stall-all @", "wrong-everywhere @", "block-peers @", "pause @"},
		pause:  briefly,
	}
)

func withVoters(r *rand.Rand, f *Features) {
	for f.Voters == NoVoters {
		*f = drawFeatures(r)
	}
}

func untilSettled(_ *rand.Rand, f Features) time.Duration {
	return max(f.SettleTime(), preflightInterval) + time.Second
}

func briefly(r *rand.Rand, _ Features) time.Duration { return joinTime + upTo(r, 3*time.Second) }

func withinASecond(r *rand.Rand, _ Features) time.Duration { return upTo(r, time.Second) }

func (p plot) draw(r *rand.Rand, f Features) Schedule {
	if p.adapt != nil {
		p.adapt(r, &f)
	}
	s := Schedule{Features: f}
	first := shuffled(r, f, p.first)
	second := shuffled(r, f, p.second)
	for i := range incidentsPerSchedule {
		service := p.service
		if !f.hasService(service) {
			service = pick(r, f.serviceNames()...)
		}
		s.Steps = append(s.Steps, expand(first[i%len(first)], service)...)
		s.Steps = append(s.Steps, "wait "+p.pause(r, f).String())
		s.Steps = append(s.Steps, expand(second[i%len(second)], service)...)
		s.Steps = append(s.Steps, "wait "+f.SettleTime().String(), "recover")
	}
	return s
}

// shuffled returns the steps of a plot that apply to a cluster.
func shuffled(r *rand.Rand, f Features, steps []string) (applicable []string) {
	for _, i := range r.Perm(len(steps)) {
		if name, _, _ := strings.Cut(steps[i], " "); named(name)[0].appliesTo(f) {
			applicable = append(applicable, steps[i])
		}
	}
	return applicable
}

func expand(steps, service string) (lines []string) {
	for step := range strings.SplitSeq(steps, ", ") {
		name, role, _ := strings.Cut(step, " ")
		lines = append(lines, named(name)[0].line(role, service))
	}
	return lines
}
