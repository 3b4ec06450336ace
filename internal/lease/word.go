package lease

import (
	"slices"
	"time"
)

// Outcome is what became of a Word.
type Outcome uint8

// The outcomes.
const (
	Pending         Outcome = iota // the voters are being asked
	Freed                          // the lease of the node has ended: the next one may have it at once
	NotHeld                        // nobody had it
	HeldElsewhere                  // another node has it: see Holder
	NoQuorum                       // no majority of the voters has answered
	VotersRestarted                // voters that have just started have to wait for what they may have promised
)

// wordTime is how long the voters have to answer.
const wordTime = 3 * time.Second

// StopConfirmation is that of somebody who has made sure that a node has stopped a service. The voters end
// its lease by that, and nobody waits for the end of it.
type StopConfirmation struct {
	Holder string   // who has the lease, after Elsewhere
	Left   []string // other services of the unit that the node still has, after Freed

	holdings      *Manager
	service, node string
	giveUp        time.Duration
	outcome       Outcome
	own           *holding // this node wants the unit itself; nil: it only frees it
	claim         *Claim
	said          bool
	known         bool // the voters have answered
}

// ConfirmStop has the voters told that a node has stopped a service. If this node waits for the
// unit, its claim goes on at once. Otherwise this node takes the service and gives it back.
func (h *Manager) ConfirmStop(now time.Duration, service, node string) *StopConfirmation {
	return &StopConfirmation{holdings: h, service: service, node: node, giveUp: now + wordTime}
}

// claimant is the holding that waits for the service or has it.
func (h *Manager) claimant(service string) *holding {
	for _, u := range h.units {
		if u.wanted && u.claim != nil && slices.Contains(u.claim.wish.Services, service) {
			return u
		}
	}
	return nil
}

// Poll goes on with what the voters have said, and tells what came of it. It is called after each
// step of Holdings until the outcome is another one than Asking.
func (w *StopConfirmation) Poll(now time.Duration) Outcome {
	if w.outcome != Pending {
		return w.outcome
	}
	h := w.holdings
	if own := h.claimant(w.service); w.claim == nil || own != w.own || own != nil && own.claim != w.claim {
		w.drop(now) // it would be in the way of the other claim
		w.own, w.said = own, false
		if own != nil {
			w.claim = own.claim
		} else {
			w.claim = h.asker.Claim(now, ClaimSpec{Services: []string{w.service}, Length: h.length})
		}
	}
	w.outcome = w.look(now)
	if w.outcome == Pending && now >= w.giveUp {
		if w.outcome = NoQuorum; w.known {
			w.outcome = VotersRestarted
		}
	}
	if w.outcome != Pending {
		w.drop(now)
	}
	return w.outcome
}

// Outcome is what Go has returned last.
func (w *StopConfirmation) Outcome() Outcome { return w.outcome }

// drop ends a claim that was made only for the word.
func (w *StopConfirmation) drop(now time.Duration) {
	if w.claim != nil && w.own == nil {
		w.claim.Release(now)
	}
}

func (w *StopConfirmation) look(now time.Duration) Outcome {
	c := w.claim
	wait, known := c.Wait(now)
	w.known = w.known || known
	switch {
	case c.Held(now) && w.own != nil && !w.said:
		w.Holder = w.holdings.asker.node
		return HeldElsewhere
	case c.Held(now) && w.own == nil:
		c.Release(now) // and when that is known, it is over
		return Pending
	case c.Held(now):
		return Freed
	case c.End() != NotOver && w.said: // also if somebody else was faster
		return Freed
	case c.End() != NotOver:
		return NotHeld
	case !known || wait == 0:
		return Pending
	}
	return w.weigh(now)
}

// weigh: somebody is promised the service, or another one of its unit.
func (w *StopConfirmation) weigh(now time.Duration) Outcome {
	c := w.claim
	i := slices.Index(c.wish.Services, w.service)
	entries := c.Entries()
	w.Left = nil
	for k := range entries {
		if k != i && entries[k].Record.Holder == w.node {
			w.Left = append(w.Left, entries[k].Service)
		}
	}
	switch r := &entries[i].Record; {
	case w.said && w.Left != nil:
		return Freed
	case w.said || r.Holder == "":
		return Pending
	case r.Holder != w.node:
		w.Holder = r.Holder
		return HeldElsewhere
	default:
		stopped := slices.Clone(c.wish.Stopped)
		if stopped == nil {
			stopped = make([]uint64, len(entries))
		}
		stopped[i], w.said = r.Epoch, true
		c.Refresh(now, stopped)
	}
	return Pending
}
