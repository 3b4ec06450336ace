package lease

import (
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"
)

// A majority of the voters can be lost for ever. Then nobody is left who could agree on others, and an
// operator names them. What holds all the same:
//
//   - Numbers go on above all that lost voters can have seen: Set.floor.
//   - Leases of which only they knew are waited for: the new voters begin as if they had promised
//     the longest one there may be.
//   - If they are not lost after all, whoever knows the new set tells them, again and again. They
//     promise nothing right after a start, so that they hear it before they can help anybody.
//
// If they are cut off instead of lost, they go on with each other. That nobody can find out from
// here, and it is why a person has to say so.

// recovery is such a change.
type recovery struct {
	began   time.Duration
	longest time.Duration // length of the longest lease that lost voters may have granted
	left    []StorageID   // of present voters that answer, and know what was promised
}

// objection is how long somebody who is said to be lost has to answer.
const objection = 2 * time.Second

// CheckRecovery returns whose votes end if these vote from now on although no majority of the present
// voters agrees, or why that must not be.
func (a *Proposer) CheckRecovery(members []Member) (lost []Member, err error) {
	switch {
	case a.set.Version == 0:
		return nil, errors.New("the quorum has never formed, so there is nothing to recover: quorum.voters defines the initial voters")
	case a.greeting <= a.learned+missed:
		return nil, errors.New("this node has only just started to query the voters: try again in a few seconds")
	}
	var left []string
	for _, m := range a.set.Members {
		switch p := a.presence(m.Node); {
		case p.missed > missed || p.heard == 0 || p.votes != m.StorageID:
			lost = append(lost, m)
		case index(members, m.Node) < 0:
			return nil, fmt.Errorf("%s responds, so it is not lost: include it in the list, or stop its srrd permanently", m.Node)
		default:
			left = append(left, m.Node)
		}
	}
	if len(left) >= majority(a.set.Members) {
		return nil, fmt.Errorf("%s respond and form a majority, which can change the voters without a recovery", strings.Join(left, ", "))
	}
	return lost, checkLeft(members)
}

// Recover has others vote after Recovery. The lost voters have granted no lease that is longer.
func (a *Proposer) Recover(now time.Duration, members []Member, longest time.Duration) error {
	if _, err := a.CheckRecovery(members); err != nil {
		return err
	}
	c := &change{asker: a, number: a.number(), bids: bids{}, giveUp: now + patience, loss: &recovery{began: now, longest: longest}}
	for _, m := range members {
		c.named = append(c.named, Member{Node: m.Node, Address: m.Address}) // the machine may be another one
	}
	a.change = c
	c.meet(now)
	return nil
}

// recover goes on when all new voters have answered, and none that is said to be lost.
func (c *change) recover(now time.Duration) {
	if now < c.loss.began+objection {
		return
	}
	was := &c.asker.set
	c.to = Set{Version: (was.recovery() + 1 + c.gap()) << changeBits, Members: c.want, Longest: c.loss.longest}
	for _, m := range was.Members {
		if slices.Contains(c.loss.left, m.StorageID) {
			c.to.Former = append(c.to.Former, m)
		}
	}
	c.to.Lost = others(slices.Concat(was.Members, was.Lost), c.want)
	c.to.Lost = c.to.Lost[:min(len(c.to.Lost), maxLost)]
	if c.to.Former == nil { // nobody knows anything any more
		c.begin(now)
		return
	}
	c.seal(now)
}

// gap has two recoveries at the same time, of which their operators do not know, lead to different sets: the
// later one counts.
func (c *change) gap() uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, c.asker.node, c.number)
	return h.Sum64() % 256
}

// others are those of a list that are not among the voters.
func others(list, voters []Member) (rest []Member) {
	for _, m := range list {
		if !has(voters, m.StorageID) {
			rest = append(rest, m)
		}
	}
	return rest
}
