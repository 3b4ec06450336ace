package lease

import (
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"
)

// When a majority of the voters is lost for good, no quorum can decide on the next set, and an operator names it.
// Safety is preserved as follows:
//
//   - Ballots and epochs continue above any that the lost voters can have seen: Set.floor.
//   - The new voters begin as if they had granted the longest possible lease, which waits out leases that only the lost
//     voters knew.
//   - Every proposer keeps sending Exclude to the lost voters. A voter promises nothing right after its start, so one
//     that returns is excluded before it can join a majority.
//
// If the voters are partitioned rather than lost, they keep granting leases: a split brain. Only a storage witness
// can show that from this side, and only while both servers reach it, which is why an operator has to confirm the loss.

// recovery is the additional state of a change that recovers from a lost majority.
type recovery struct {
	began   time.Duration
	longest time.Duration // length of the longest lease that lost voters may have granted
	left    []StorageID   // the current voters that respond and still have their promises
}

// recoveryGrace is how long a voter that is declared lost has to respond.
const recoveryGrace = 2 * time.Second

// CheckRecovery returns the voters that a recovery to the given members would remove, or why it is not allowed.
func (p *Proposer) CheckRecovery(now time.Duration, members []Member) (lost []Member, err error) {
	switch {
	case p.set.Version == 0:
		return nil, errors.New("the quorum has never formed, so there is nothing to recover: quorum.voters defines the initial voters")
	case p.heartbeat <= p.learned+maxMissed:
		return nil, errors.New("this node has only just started to query the voters: try again in a few seconds")
	}
	var left []string
	for _, m := range p.set.Members {
		switch live := p.livenessOf(m.Node); {
		case live.missed > maxMissed || live.lastResponse == 0 || live.votingAs != m.StorageID:
			lost = append(lost, m)
		case index(members, m.Node) < 0:
			return nil, fmt.Errorf("%s responds, so it is not lost: include it in the list, or stop its srrd permanently", m.Node)
		default:
			left = append(left, m.Node)
		}
	}
	if len(left) >= majority(p.set.Members) {
		return nil, fmt.Errorf("%s respond and form a majority, which can change the voters without a recovery", strings.Join(left, ", "))
	}
	if p.arbiter.peerOutlivesContact(now) {
		return nil, fmt.Errorf("%s does not respond, but has recently written to the storage witness, so it is not lost: repair the link to it, "+
			"or power it off and try again after %s", p.arbiter.peer.node, p.arbiter.timing.evidenceAge())
	}
	return lost, checkLeft(members)
}

// Recover starts a recovery, if CheckRecovery allows it. longest bounds the leases that the lost voters have granted.
func (p *Proposer) Recover(now time.Duration, members []Member, longest time.Duration) error {
	if _, err := p.CheckRecovery(now, members); err != nil {
		return err
	}
	c := &change{proposer: p, number: p.number(), promises: promises{}, giveUp: now + changeTimeout, loss: &recovery{began: now, longest: longest}}
	next := NewSet(members)
	for _, m := range next.Members {
		c.named = append(c.named, Member{Node: m.Node, Address: m.Address}) // the host may have been replaced
	}
	c.storage = Member{Node: next.Storage.Node, Device: next.Storage.Device}
	p.change = c
	c.discover(now)
	return nil
}

// recover decides the next set once all new voters have responded, and no lost one has within recoveryGrace.
func (c *change) recover(now time.Duration) {
	if now < c.loss.began+recoveryGrace {
		return
	}
	was := &c.proposer.set
	c.to = Set{Version: (was.Version>>changeBits + 1 + c.gap()) << changeBits, Carries: was.Carries, Members: c.want, Storage: c.storage, Longest: c.loss.longest}
	for _, m := range was.Hosts() {
		if slices.Contains(c.loss.left, m.StorageID) {
			c.to.Former = append(c.to.Former, m)
		}
	}
	c.to.Lost = others(slices.Concat(was.Hosts(), was.Lost), c.want)
	c.to.Lost = c.to.Lost[:min(len(c.to.Lost), maxLost)]
	if c.to.Former == nil { // no former voter is left to hand over
		c.begin(now)
		return
	}
	c.seal(now)
}

// gap is a pseudo-random offset that gives two concurrent recoveries different versions; the higher one wins. It is
// never 0, which is that of a merge of two histories.
func (c *change) gap() uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, c.proposer.node, c.number)
	return 1 + h.Sum64()%255
}

// others returns the members of list that are not among voters.
func others(list, voters []Member) (rest []Member) {
	for _, m := range list {
		if !has(voters, m.StorageID) {
			rest = append(rest, m)
		}
	}
	return rest
}
