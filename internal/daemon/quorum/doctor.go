package quorum

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/subnet"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/doctor"
)

// shortestLease lets strict services survive a stall of nearly 3 s. They stop after half of the lease time without a
// renewal, and the last renewal may be a tenth old.
const shortestLease = 7 * time.Second

// Diagnose implements subsystem.Subsystem. It compares the lease time with the speed of this host and its routers.
func (q *Quorum) Diagnose(_ context.Context, r *subsystem.Report) error {
	if c := q.host.Config(); len(c.Quorum.Voters) > 0 {
		on, within := r.Router.NoticesWithin()
		r.Add(leaseFinding(&c.Quorum, on, within))
		if self, known := c.VoteAddress(c.Name); known {
			r.Add(voterFinding(self.Addr(), subnet.Own(q.host.Interfaces)))
		}
	}
	r.Add(watchdogFindings(q.host.Snapshot().Quorum)...)
	r.Add(proofFindings(q.host.Config().Config)...)
	r.Add(strictFindings(q.host.Snapshot().Alarms)...)
	return nil
}

// strictFindings repeats the alarms about voters and this node's replicas: a correctly configured node may still be
// unable to take over.
func strictFindings(alarms []api.Alarm) (all []doctor.Finding) {
	for i := range alarms {
		if a := &alarms[i]; alarm.Of(alarm.Code(a.Code)).Doctor {
			all = append(all, doctor.Finding{Name: a.Code, On: a.Service, Level: doctor.Warn, Is: a.Text, Want: a.Advice})
		}
	}
	return all
}

func leaseFinding(q *config.Quorum, on string, within time.Duration) doctor.Finding {
	length := q.Lease
	f := doctor.Finding{Name: "lease", Level: doctor.OK, Is: length.String()}
	switch {
	case length < shortestLease && q.StopTime == 0:
		f.Level, f.Want = doctor.Warn, fmt.Sprintf("quorum.lease of %s or more", shortestLease)
		f.Gain = "strict services keep running through a brief stall of a host or the network"
	case q.StopAfter() <= within:
		f.Level, f.Is = doctor.Warn, fmt.Sprintf("%s; a dead router on %s is noticed after up to %s", length, on, within)
		f.Want = fmt.Sprintf("BFD or a shorter dead interval on %s, or quorum.lease of more than %s", on, 2*within)
		if q.StopTime != 0 {
			f.Want = fmt.Sprintf("BFD or a shorter dead interval on %s, or a tolerance of %s", on, within)
		}
		f.Gain = fmt.Sprintf("strict services survive a router failure; they stop if the voters are unreachable for %s", q.StopAfter())
	}
	return f
}

func voterFinding(a netip.Addr, local []netip.Addr) doctor.Finding {
	f := doctor.Finding{Name: "voter-address", Level: doctor.OK, Is: a.String()}
	if !slices.Contains(local, a) {
		f.Level, f.Is = doctor.Warn, a.String()+" is not an address of this host"
		f.Want = "in quorum.voters, an address of this host, or one that a router forwards to it"
		f.Gain = "other nodes can reach this voter"
	}
	return f
}
