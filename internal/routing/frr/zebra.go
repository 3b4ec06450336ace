package frr

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"net/netip"
	"regexp"
	"strconv"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/clock"
	"srr/internal/frr/redistribution"
	"srr/internal/frr/vty"
)

// zebraInterval is the polling interval for zebra, and the timeout of each query.
const zebraInterval = time.Second

// replayEvery is the number of checks between replays while zebra still lacks routes.
const replayEvery = 10

// The faults of zebra.
const (
	zebraSilent       = "zebra does not answer: this node can neither announce nor withdraw an address, and its own routes stay as they were"
	zebraAbsent       = zebraSilent + "; its vty socket is not there"
	zebraDisconnected = "zebra was restarted, and ospfd has not reconnected yet: until then this host has no routes, and its services can reach only directly connected networks"
	zebraNoRoutes     = "zebra was restarted, and ospfd has given it no routes: the services of this host can reach only directly connected networks"
)

var errNoZebra = errors.New("ospfd receives nothing from zebra")

// zebraState is the result of polling zebra.
type zebraState struct {
	fault      string // of the last check
	since      int    // checks since the fault began
	routes     int    // routes received from ospfd; a restarted zebra counts from 0
	works      bool   // it answers, and ospfd is its client
	found      bool   // its socket exists, or has existed
	subscribed bool   // ospfd's subscription was checked, or is being checked, since zebra works
}

// watchZebra raises an alarm when zebra is down: ospfd and all routers carry on, but address changes no longer
// propagate. A zebra that restarts alone first removes all routes of ospfd. ospfd reconnects only after ten seconds to
// a minute and then sends only changes, so the rest must be replayed.
func (a *Announcer) watchZebra(ctx context.Context) {
	for range clock.Every(ctx, zebraInterval) {
		asking, cancel := context.WithTimeout(ctx, zebraInterval)
		fault, told := zebraFault(a.VTY.Show(asking, vty.Zebra, "show zebra client summary"))
		if fault == zebraNoRoutes && !hasRoutes(a.VTY.Show(asking, vty.OSPFd, "show ip ospf route")) {
			fault = ""
		}
		cancel()
		a.jobs.add(func() {
			if a.updateZebra(fault, told) {
				go a.replayRoutes()
			}
			a.resubscribe()
		})
	}
}

// updateZebra records the result of a poll, and reports whether ospfd must replay its routes: a zebra that is merely
// slow still has them. If ospfd is down too, its alarm takes precedence, and the next ospfd sends all routes anyway.
func (a *Announcer) updateZebra(fault string, told int) (replay bool) {
	z := &a.zebra
	if !a.sync.done {
		*z, fault, told = zebraState{found: z.found}, "", 0
	}
	z.found = z.found || a.sync.done && fault != zebraAbsent
	was := z.fault
	z.since++
	if fault != was {
		z.fault, z.since = fault, 0
	}
	z.works = a.sync.done && (fault == "" || fault == zebraNoRoutes)
	if z.works {
		replay = told < z.routes || fault == zebraNoRoutes && z.since%replayEvery == 1
		z.routes = told
		a.mu.Lock()
		clear(a.recent)
		a.mu.Unlock()
	}
	if was == "" {
		fault = "" // it may just be starting
	}
	a.Operator.Alarm(alarm.Zebra, a.RouterID, fault)
	if z.works || z.found && fault != "" { // other results are inconclusive
		a.withoutZebra(!z.works)
	}
	return replay
}

// withoutZebra sets whether the next Set reports all addresses as Unable, so that no service starts here.
func (a *Announcer) withoutZebra(so bool) {
	a.mu.Lock()
	was := a.noZebra
	a.noZebra = so
	a.mu.Unlock()
	if was != so {
		a.changed()
	}
}

// unrouted takes the addresses that were announced just now, and returns those that came too late for a
// zebra that has been lost since. Older ones are never among them: routers keep their routes, also
// where the database shows an aggregate in their place.
func (a *Announcer) unrouted(added []netip.Addr) map[netip.Addr]bool {
	a.mu.Lock()
	for _, addr := range added {
		a.recent[addr] = true
	}
	var late map[netip.Addr]bool
	if a.noZebra {
		late = maps.Clone(a.recent)
	}
	a.mu.Unlock()
	if len(late) > 0 {
		routes := a.LSDB.HostRoutes()
		maps.DeleteFunc(late, func(addr netip.Addr, _ bool) bool { return hostRoute{a.RouterID, addr}.in(routes) })
	}
	return late
}

func (a *Announcer) replayRoutes() {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	if err := a.redist.Replay(ctx); err != nil {
		a.Log.Warn("zebra was down, and ospfd could not be made to resend its routes", "err", err)
		return
	}
	a.Log.Info("zebra was away, and ospfd tells it all routes again")
}

// resubscribe checks ospfd's subscription whenever zebra starts working: it may have restarted unnoticed. A failure is
// retried at the next poll.
func (a *Announcer) resubscribe() {
	z := &a.zebra
	due := z.works && !z.subscribed
	z.subscribed = z.works
	if !due {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
		defer cancel()
		needed, err := a.redist.Resubscribe(ctx)
		a.jobs.add(func() {
			if err != nil {
				a.Log.Warn("zebra may not be reporting addresses to ospfd: systemctl restart frr", "err", err)
				z.subscribed = z.subscribed && errors.Is(err, redistribution.ErrForeign)
			} else if needed {
				a.Log.Info("zebra was away, and tells ospfd of the addresses again")
			}
		})
	}()
}

// ospfClient matches ospfd among zebra's clients, and its route count.
var ospfClient = regexp.MustCompile(`(?m)^ospf\b.*?(\d+)/\d+`)

// zebraFault derives zebra's fault from its list of clients.
func zebraFault(clients []byte, err error) (fault string, told int) {
	if errors.Is(err, fs.ErrNotExist) {
		return zebraAbsent, 0
	}
	if err != nil {
		return zebraSilent, 0
	}
	m := ospfClient.FindSubmatch(clients)
	if m == nil {
		return zebraDisconnected, 0
	}
	told, _ = strconv.Atoi(string(m[1]))
	if told == 0 {
		return zebraNoRoutes, 0
	}
	return "", told
}

var ospfRoute = regexp.MustCompile(`(?m)^N `)

// hasRoutes reports whether ospfd has any route that it would send to zebra.
func hasRoutes(table []byte, err error) bool { return err == nil && ospfRoute.Match(table) }
