package node

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"srr/internal/base/timerheap"
)

// schedule says which units are to be evaluated, and when one, or this node itself, is to be looked
// at without any fact.
type schedule struct {
	due    []*unit
	taken  []*unit                               // by the last take: their memory is used again
	timers *timerheap.Heap[*unit, time.Duration] // nil: this node itself
	// unsettled names the units that are left alone until a time, as they did not settle.
	unsettled      string
	unsettledUntil time.Duration
	// disputed is what the function of that name has found when the Namings of the others were
	// disputedAt; nil: it has to look again, as after a reload.
	disputed   []*instance
	disputedAt uint64
}

func newSchedule() schedule {
	return schedule{timers: timerheap.New[*unit](cmp.Compare[time.Duration])}
}

// take returns the units that are due, by priority, then name.
func (s *schedule) take() []*unit {
	s.due, s.taken = s.taken[:0], s.due
	for _, u := range s.taken {
		u.due = false
	}
	sortUnits(s.taken)
	return s.taken
}

// drop forgets a unit that is no more.
func (s *schedule) drop(u *unit) {
	s.timers.Clear(u)
	s.due = slices.DeleteFunc(s.due, func(x *unit) bool { return x == u })
}

// mark has a unit evaluated; nil: none.
func (n *Node) mark(u *unit) {
	if u != nil && !u.due {
		u.due = true
		n.schedule.due = append(n.schedule.due, u)
	}
}

// markAll has every unit evaluated.
func (n *Node) markAll() {
	for _, u := range n.units {
		n.mark(u)
	}
}

// disputed are the instances of which an address is withheld, or may have to be, in their order. As
// a rule there are none. It is asked in each step, and to look up every address each time would make
// the takeover of many services quadratic.
func (n *Node) disputed() []*instance {
	s := &n.schedule
	if s.disputed != nil && s.disputedAt == n.others.Namings() {
		return s.disputed
	}
	s.disputed, s.disputedAt = []*instance{}, n.others.Namings()
	for _, i := range n.order {
		if len(i.address.withheld) > 0 || i.faults.clash != "" || n.others.Shares(i.spec.Name, i.spec.Addresses) {
			s.disputed = append(s.disputed, i)
		}
	}
	return s.disputed
}

// wakeAt has a unit, or this node itself (nil), looked at again at t, if that is still to come.
func (n *Node) wakeAt(u *unit, t time.Duration) {
	if n.now.Boot < t && t < never {
		n.schedule.timers.SetIfEarlier(u, t)
	}
}

// Deadline is when Step must be called again, even without any fact, as
// boot time; never if nothing is due.
func (n *Node) Deadline() time.Duration {
	if _, at, some := n.schedule.timers.Next(); some {
		return min(at, n.others.Deadline())
	}
	return n.others.Deadline()
}

// runTimers marks the units whose time has come. This node itself is looked at in each step.
func (n *Node) runTimers() {
	for u, some := n.schedule.timers.Take(n.now.Boot); some; u, some = n.schedule.timers.Take(n.now.Boot) {
		n.mark(u)
	}
	n.schedule.timers.Clear(nil)
}

// maxRounds is far more than a chain of dependencies needs.
const maxRounds = 1000

// giveUp leaves alone, for a minute or until something concerns them, the units that do not
// settle: all others need a daemon that lives.
func (n *Node) giveUp() {
	s := &n.schedule
	s.unsettledUntil = n.now.Boot + time.Minute
	var names []string
	for _, u := range s.take() {
		names = append(names, u.Key.String())
		n.wakeAt(u, s.unsettledUntil)
	}
	s.unsettled = strings.Join(names, ", ")
}

// sortUnits puts units into the order of rankUnits.
func sortUnits(us []*unit) {
	slices.SortFunc(us, func(a, b *unit) int { return cmp.Compare(a.place, b.place) })
}

// noteSince keeps since when something is so; 0 while it is not.
func (n *Node) noteSince(since *time.Duration, so bool) {
	if !so {
		*since = 0
	} else if *since == 0 {
		*since = max(n.now.Boot, 1)
	}
}
