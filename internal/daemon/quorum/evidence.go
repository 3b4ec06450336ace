package quorum

import (
	"context"
	"slices"
	"time"

	"srr/internal/lease"
	"srr/internal/node"
)

// unusableAfter is how long a voter must be silent before it no longer counts towards protection. A restart
// of its srrd, or one slow response, takes less.
const unusableAfter = 5 * time.Second

// reportVoters tells the core which voters this node can use, when that has changed.
func (q *Quorum) reportVoters(s *status, now time.Duration) {
	next := usableVoters(s, now)
	if q.reported.Total == 0 && awaitsVoters(s) && now < q.leases().started+silentFor {
		next = node.Voters{Wait: next.Wait} // the first responses may be on their way: the verdict stays pending
	}
	if next.Total != q.reported.Total || next.Wait != q.reported.Wait || !slices.Equal(next.Usable, q.reported.Usable) {
		q.reported = next
		q.host.Step(next)
	}
}

// awaitsVoters reports whether more voters may become usable by waiting. One that has reported a fault will not.
func awaitsVoters(s *status) bool {
	awaited := func(a lease.VoterStatus) bool { return !a.Responding || a.Unknown || a.Absent }
	return !s.hasQuorum || s.unenforced != "" || slices.ContainsFunc(s.voters, awaited)
}

// usableVoters returns the voters from which this node could get a lease. There are none while it has no quorum, while
// it yields because of its disk, or while it has no enforcer and so cannot use a lease. A server that continues alone
// is the only voter.
func usableVoters(s *status, now time.Duration) node.Voters {
	voters := votersThatCount(&s.set, s.voters)
	v := node.Voters{Total: len(voters), Wait: true}
	if !s.hasQuorum || s.yields || s.unenforced != "" {
		return v
	}
	for i := range voters {
		if usable(&voters[i], now) {
			v.Usable = append(v.Usable, voters[i].Node)
		}
	}
	v.Wait = !wouldGrant(voters, now)
	return v
}

func votersThatCount(set *lease.Set, voters []lease.VoterStatus) []lease.VoterStatus {
	if alone := set.Alone(); alone != "" {
		return slices.DeleteFunc(slices.Clone(voters), func(a lease.VoterStatus) bool { return a.Node != alone })
	}
	return voters
}

// wouldGrant reports whether a majority would grant a new lease, by their latest heartbeats.
func wouldGrant(voters []lease.VoterStatus, now time.Duration) bool {
	granting := 0
	for i := range voters {
		a := &voters[i]
		if usable(a, now) && a.Responding && !a.IsStorage() && now >= a.QuietUntil {
			granting++
		}
	}
	return granting > len(voters)/2
}

// PollVoters asks the voters anew when the core is about to stop a service for a new lease. One of them may have restarted
// or filled its disk since the last heartbeat. It is called in the loop.
func (q *Quorum) PollVoters() {
	if !q.host.Core().TakeVoterPoll() {
		return
	}
	isIdle := q.idle() // without voters, the other conditions decide
	go func() { q.host.Send(node.VotersPolled{Grant: isIdle || q.poll()}) }()
}

func (q *Quorum) poll() bool {
	ctx, cancel := context.WithTimeout(context.Background(), 2*q.leases().timing.Length) // for when srrd exits
	defer cancel()
	isGranted := false
	done, _ := q.Begin(ctx, func(now time.Duration, m *lease.Manager) (Poll, error) { // it fails only when ctx has ended
		poll := m.PollVoters(now)
		return func(now time.Duration) (done bool) {
			isGranted, done = poll(now)
			return done
		}, nil
	})
	select {
	case <-done:
		return isGranted
	case <-ctx.Done():
		return false
	}
}

// usable reports whether a voter counts towards protection. A storage witness needs recent evidence from both servers.
func usable(a *lease.VoterStatus, now time.Duration) bool {
	if a.IsStorage() {
		return a.Responding && !a.Unknown
	}
	answers := a.Responding || a.Since > 0 && now < a.Since+unusableAfter
	return answers && !a.StorageLost && a.WriteFault == ""
}

// IsSilentVoter reports whether a node has stopped responding as a voter. OSPF can take much longer to notice its loss.
func (q *Quorum) IsSilentVoter(name string) bool {
	isSilent := func(v lease.VoterStatus) bool { return v.Node == name && !v.Responding }
	return !q.idle() && slices.ContainsFunc(q.leases().status.Load().voters, isSilent)
}
