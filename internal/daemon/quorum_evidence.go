package daemon

import (
	"slices"
	"time"

	"srr/internal/lease"
	"srr/internal/node"
)

// unusableAfter is how long a voter must be silent before it no longer counts towards protection. A restart
// of its srrd, or one slow response, takes less.
const unusableAfter = 5 * time.Second

// reportVoters tells the core which voters this node can use, when that has changed.
func (d *Daemon) reportVoters(seen *sight, now time.Duration) {
	l := d.leases
	next := usableVoters(seen, now)
	if l.reported.Total == 0 && awaitsVoters(seen) && now < l.began+silentFor {
		return // the first responses may be on their way: the verdict stays pending
	}
	if next.Total != l.reported.Total || !slices.Equal(next.Usable, l.reported.Usable) {
		l.reported = next
		d.core.Step(d.now(), next)
	}
}

// awaitsVoters reports whether more voters may become usable by waiting. One that has reported a fault will not.
func awaitsVoters(seen *sight) bool {
	return !seen.reached || seen.unfenced != "" || slices.ContainsFunc(seen.voters, func(a lease.VoterStatus) bool { return !a.Responding })
}

// usableVoters are those from which this node could get a lease. There are none while it has no quorum,
// which includes that it has stopped asking, or while it has no fence and so cannot use a lease.
func usableVoters(seen *sight, now time.Duration) node.Voters {
	v := node.Voters{Total: len(seen.voters)}
	if !seen.reached || seen.unfenced != "" {
		return v
	}
	for i := range seen.voters {
		a := &seen.voters[i]
		if answers := a.Responding || a.Since > 0 && now < a.Since+unusableAfter; answers && !a.StorageLost && a.WriteFault == "" {
			v.Usable = append(v.Usable, a.Node)
		}
	}
	return v
}
