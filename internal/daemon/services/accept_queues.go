package services

import (
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/subnet"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/routing/connections"
	"srr/internal/service"
)

// The kernel completes the handshake of a tcp check for a program that hangs, so each check lengthens its accept queue.
// That only raises a warning, because a proxy at its connection limit looks the same.

// A queue is stuck if it has not become shorter for stuckAfter, and has grown by stuckGrowth. That of a busy program may
// keep its length, apart from the connection of one check.
const (
	stuckAfter  = alarm.NotAcceptingAfter
	stuckGrowth = 2
)

// acceptQueues watches the local listeners of tcp checks.
type acceptQueues struct {
	checked atomic.Bool // a check has ended since the last reading
	waiting map[target]acceptQueue
	alarms  subsystem.AlarmSet
}

// acceptQueue is a queue that is not empty, since it last became shorter.
type acceptQueue struct {
	since       time.Duration
	first, last int // lengths
}

func (q acceptQueue) with(length int, now time.Duration) acceptQueue {
	if q.last == 0 || length < q.last {
		return acceptQueue{since: now, first: length, last: length}
	}
	q.last = length
	return q
}

func (q acceptQueue) isStuck(now, tolerance time.Duration) bool {
	return now >= q.since+stuckAfter+tolerance && q.last >= q.first+stuckGrowth
}

// watchAcceptQueues is called each second. While all queues are empty, it reads them only after a check.
func (sv *Services) watchAcceptQueues(now time.Duration) {
	w := &sv.queues
	before := w.waiting
	if !w.checked.Swap(false) && len(before) == 0 {
		return
	}
	w.waiting = map[target]acceptQueue{}
	w.alarms = subsystem.AlarmSet{}
	listeners := sync.OnceValue(sv.host.Listeners)
	for _, s := range sv.host.Config().ByPriority {
		if !sv.runsWithTCPCheck(s) {
			continue
		}
		for _, at := range s.Check.Targets {
			length := connections.Queued(listeners(), at)
			if length == 0 {
				continue
			}
			t := target{s.Name, at}
			w.waiting[t] = before[t].with(length, now)
			if w.waiting[t].isStuck(now, sv.tolerance) && sv.isLocal(s, at.Addr()) {
				a := api.Alarm{Service: s.Name, Text: "the program accepts no connections at " + at.String()}
				w.alarms.Set(string(alarm.NotAccepting)+" "+s.Name, api.NewAlarm(alarm.NotAccepting, a))
			}
		}
	}
}

func (sv *Services) runsWithTCPCheck(s *config.Service) bool {
	if s.Check.Kind != config.CheckTCP {
		return false
	}
	state, _ := sv.host.Core().State(s.Name)
	return state == service.Started
}

func (sv *Services) isLocal(s *config.Service, a netip.Addr) bool {
	return slices.Contains(s.Addresses, a) || subnet.HasAny(sv.host.Interfaces, []netip.Addr{a})
}
