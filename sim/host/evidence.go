package host

import (
	"slices"
	"time"

	"srr/internal/lease"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// Reports is how often srrd confirms its evidence.
type Reports uint8

// The modes.
const (
	ReportsNever Reports = iota // as a version without evidence
	// ReportsOnce omits all reports but the first, which saves flooding. Levels still change. A display of this
	// evidence must ignore its age.
	ReportsOnce
	ReportsRegularly
)

// Reports is how often srrd on this machine confirms its evidence.
func (h *Host) Reports() Reports { return h.config.Reports }

// reporter feeds evidence to the core of one daemon process. Preflights and voters are sampled with each report.
type reporter struct {
	stuck   bool
	missing map[string]bool // by service: the last result of its preflight
	voters  []string
}

// votersKnownAfter is how long after its start a daemon has heard from the voters.
const votersKnownAfter = 15 * time.Second

// startReports queues the first report for the first turn, and schedules the others.
func (d *daemon) startReports() {
	if d.host.config.Reports == ReportsNever {
		return
	}
	d.reporter.missing = map[string]bool{}
	d.inbox = append(append(d.inbox, node.Report{}), d.evidence()...)
	d.reportAfter(votersKnownAfter)
}

func (d *daemon) reportAfter(t time.Duration) {
	d.after(t, func() {
		if wait := d.host.env.NoReportsUntil - d.host.now(); wait > 0 {
			d.reportAfter(wait)
			return
		}
		if !d.reporter.stuck {
			d.confirm()
		}
		d.reportAfter(d.host.clock.lasts(medium.ReportEvery))
	})
}

// confirm sends a report, together with the results of the skipped checks.
func (d *daemon) confirm() {
	facts := d.evidence()
	if d.host.config.Reports == ReportsRegularly {
		for i := range d.host.services {
			name := d.host.services[i].Name
			if j := d.checks.jobs[name]; j != nil && j.hasSaid && j.next == 0 {
				facts = append(facts, node.Checked{Service: name, Health: j.said, Text: "probe"})
			}
		}
		facts = append(facts, node.Report{})
	}
	if len(facts) > 0 {
		d.inbox = append(d.inbox, facts...)
		d.turn()
	}
}

// Inform passes facts from outside the simulation to a responding srrd. It also samples the evidence, which otherwise
// waits for the next report.
func (h *Host) Inform(facts ...node.Input) {
	if !h.Awake() {
		return
	}
	if h.config.Reports != ReportsNever {
		facts = append(h.daemon.evidence(), facts...)
	}
	for _, in := range facts {
		h.daemon.send(in)
	}
}

// evidence returns the levels that have changed.
func (d *daemon) evidence() (facts []node.Input) {
	h, r := d.host, &d.reporter
	for i := range h.services {
		name := h.services[i].Name
		if was, told := r.missing[name]; !told || was != h.LacksProgram(name) {
			in := node.Preflight{Service: name, Result: medium.PreflightPassed}
			r.missing[name] = h.LacksProgram(name)
			if r.missing[name] {
				in.Result, in.Fault = medium.PreflightFailed, "no such file"
			}
			facts = append(facts, in)
		}
	}
	if d.leases == nil {
		return facts
	}
	if usable := h.UsableVoters(); !slices.Equal(usable, r.voters) {
		r.voters = usable
		facts = append(facts, node.Voters{Total: len(h.votersInForce()), Usable: usable})
	}
	return facts
}

// UsableVoters names the voters that would answer this machine, and can write.
func (h *Host) UsableVoters() (names []string) {
	q := h.env.Quorum
	if q == nil {
		return nil
	}
	for _, m := range h.votersInForce() {
		if m.IsStorage() && q.StorageFault == "" {
			names = append(names, m.Node)
		}
		if v := q.Hosts[m.Node]; v != nil && v.Awake() && v.Writes() && (v == h || h.Router.Joined(v.Router) && v.Router.Joined(h.Router)) {
			names = append(names, m.Node)
		}
	}
	return names
}

// votersInForce returns the voters, or only the server that continues alone as far as this machine knows.
func (h *Host) votersInForce() []lease.Member {
	if d := h.daemon; d != nil && d.leases != nil {
		if set := d.leases.manager.Voters(); set.Alone() != "" {
			return set.Members
		}
	}
	return h.env.Quorum.Voters
}

// LacksProgram reports whether the start of a service cannot be executed. Of all faults of primitives, a
// preflight sees only this one.
func (h *Host) LacksProgram(name string) bool {
	return h.behaviour(name, service.Start) == CannotRun && h.spec(name).Primitives[service.Start]
}

// HasHiddenFault reports whether a fault that no preflight can see may keep a service from starting here.
func (h *Host) HasHiddenFault(name string) bool {
	for of := range h.behave {
		if of.service == name && (of.primitive != service.Start || !h.LacksProgram(name)) {
			return true
		}
	}
	return h.refused[name] || h.strays[name] || h.daemon != nil && h.daemon.fuse > 0
}

// StopReports lets the evidence of the running srrd go stale, while all else goes on.
func (h *Host) StopReports() {
	if h.daemon != nil && h.config.Reports == ReportsRegularly {
		h.daemon.reporter.stuck = true
	}
}

// ReportsStopped reports whether the evidence of the running srrd is no longer renewed.
func (h *Host) ReportsStopped() bool { return h.daemon != nil && h.daemon.reporter.stuck }
