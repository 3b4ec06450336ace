package property

import (
	"fmt"
	"math/rand/v2"
	"time"

	"srr/internal/node"
	"srr/internal/service"
	"srr/sim/host"
)

// toleratedStall is S31: in a cluster at rest, a stall below the tolerance stops, starts and withdraws nothing.
type toleratedStall struct {
	core     []*host.Host // nil: no such stall is being watched
	commands []string
}

func (p *toleratedStall) see(e *host.Effect) string {
	moves := e.Kind == host.Said && e.Event.Kind == node.EventState && (e.Event.From == service.Started || e.Event.To == service.Starting)
	ends := e.Kind == host.ProcessEnded || e.Kind == host.AddressWithdrawn || e.Kind == host.DaemonEnded
	for _, h := range p.core {
		if h == e.Host && (moves || ends) {
			return fmt.Sprintf("%s, after %q", e, p.commands)
		}
	}
	return ""
}

// tolerated returns the longest stall that must have no consequence. The routers must not notice it either.
func (w *Watch) tolerated() time.Duration {
	t := w.world.Timers
	return min(w.world.Tolerance(), t.Detect()-min(t.Hello, t.Detect()/4)-time.Millisecond)
}

// StallWithin is how long the consequences of a stall could take to show: until every lease has been renewed again.
func (w *Watch) StallWithin() time.Duration {
	if w.tolerated() == 0 {
		return 0
	}
	return w.tolerated() + w.world.Lease() + 15*time.Second
}

// Stall stalls a random set of hosts, daemons and disks for just under the tolerance. Call check after
// StallWithin.
func (w *Watch) Stall() (check func()) {
	if w.tolerated() == 0 {
		return func() {}
	}
	random := rand.New(rand.NewPCG(uint64(w.world.Queue.Now())^w.Effects, 31))
	length := w.tolerated() - time.Duration(random.Int64N(int64(w.tolerated()/8)))
	*w.stall = toleratedStall{core: w.calm.core}
	do := func(format string, args ...any) {
		command := fmt.Sprintf(format, args...)
		w.stall.commands = append(w.stall.commands, command)
		if err := w.world.Do(command); err != nil {
			w.Fail(w.world.Queue.Now(), "S31 tolerated stall", err.Error())
		}
	}
	common, share := random.IntN(5), 1+random.IntN(2)
	for _, h := range w.calm.core {
		how := random.IntN(5)
		if share == 2 { // all in the same way
			how = common
		} else if random.IntN(2) == 0 {
			continue
		}
		switch how {
		case 0:
			do("pause %s %s", h.Name, length)
		case 1:
			do("suspend %s %s", h.Name, length)
		case 2:
			do("stop %s srrd", h.Name)
			w.world.Queue.After(length, func() { do("cont %s srrd", h.Name) })
		case 3:
			do("stop %s ospfd", h.Name)
			w.world.Queue.After(length, func() { do("cont %s ospfd", h.Name) })
		case 4:
			do("disk %s hangs", h.Name)
			w.world.Queue.After(length, func() { do("disk %s good", h.Name) })
		}
	}
	return func() { w.stall.core = nil }
}
