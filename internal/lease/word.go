package lease

import (
	"slices"
	"time"
)

// Outcome is the result of a StopConfirmation.
type Outcome uint8

// The outcomes.
const (
	Pending         Outcome = iota // no result yet
	Freed // the node's lease has ended, and a successor may acquire it at once
	NotHeld // no node held the lease
	HeldElsewhere // another node holds it: see Holder
	NoQuorum // no majority of the voters has responded
	VotersRestarted // the voters responded, but are in their quiet period
)

// confirmTimeout bounds a StopConfirmation and an Amendment.
const wordTime = 3 * time.Second

// StopConfirmation ends the lease of a node early, after an operator has verified that the node has stopped the
// service.
type StopConfirmation struct {
	Holder string // the actual holder, after HeldElsewhere
	Left   []string // other services of the unit that the node still holds, after Freed

	holdings      *Manager
	service, node string
	giveUp        time.Duration
	outcome       Outcome
	own           *holding // set if this node wants the unit itself; nil: it only frees the lease
	claim         *Claim
	said          bool
	known         bool // a majority has responded
}

// ConfirmStop reports to the voters that a node has stopped a service. If this node waits for the unit, its claim
// proceeds at once. Otherwise this node acquires the lease and releases it.
func (h *Manager) ConfirmStop(now time.Duration, service, node string) *StopConfirmation {
	return &StopConfirmation{holdings: h, service: service, node: node, giveUp: now + wordTime}
}

// claimant returns the unit that waits for the service or holds it.
func (h *Manager) claimant(service string) *holding {
	for _, u := range h.units {
		if u.wanted && u.claim != nil && slices.Contains(u.claim.wish.Services, service) {
			return u
		}
	}
	return nil
}

// Poll advances the confirmation and returns its outcome. Call it after each step of the Manager until the outcome is
// no longer Pending.
func (w *StopConfirmation) Poll(now time.Duration) Outcome {
	if w.outcome != Pending {
		return w.outcome
	}
	h := w.holdings
	if own := h.claimant(w.service); w.claim == nil || own != w.own || own != nil && own.claim != w.claim {
		w.drop(now) // it would compete with the unit's claim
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

// Outcome returns the last result of Poll.
func (w *StopConfirmation) Outcome() Outcome { return w.outcome }

// drop releases a claim that was made only for the confirmation.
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
		c.Release(now) // the outcome follows once the release is committed
		return Pending
	case c.Held(now):
		return Freed
	case c.End() != NotOver && w.said: // also if another node was faster
		return Freed
	case c.End() != NotOver:
		return NotHeld
	case !known || wait == 0:
		return Pending
	}
	return w.weigh(now)
}

// evaluateHolder handles a service, or another member of its unit, that is still reserved for some node.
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
