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

// zebraInterval is how often zebra is asked, and the time that it has for its answer.
const zebraInterval = time.Second

// replayEvery: so many looks later ospfd is asked again for what zebra still lacks.
const replayEvery = 10

// What is wrong with zebra.
const (
	zebraSilent       = "zebra does not answer: this node can neither announce nor withdraw an address, and its own routes stay as they were"
	zebraAbsent       = zebraSilent + "; its vty socket is not there"
	zebraDisconnected = "zebra was restarted, and ospfd has not reconnected yet: until then this host has no routes, and its services can reach only directly connected networks"
	zebraNoRoutes     = "zebra was restarted, and ospfd has given it no routes: the services of this host can reach only directly connected networks"
)

var errNoZebra = errors.New("ospfd receives nothing from zebra")

// zebraState are the looks at zebra.
type zebraState struct {
	fault      string // of the last look
	since      int    // so many looks ago it began
	routes     int    // routes that ospfd has told it; one that is started anew counts from 0
	works      bool   // it answers, and ospfd is its client
	found      bool   // its socket is where it is looked for, or has been
	subscribed bool   // ospfd's subscription was seen to since it works, or is being seen to
}

// watchZebra sees to it that somebody is told when zebra is away. ospfd and all routers go on
// as if nothing had happened, but no address comes or goes any more. A zebra that was started
// alone first removes all routes that ospfd had it make, and ospfd comes back to it only after
// ten seconds to a minute, and then tells it only what changes: the rest has to be asked for.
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

// updateZebra takes what is wrong with it, and reports whether ospfd has to tell it all routes
// again: a zebra that is only slow to answer has them. When ospfd is away, too, that is the
// alarm, and the next one tells all by itself.
func (a *Announcer) updateZebra(fault string, told int) (replay bool) {
	z := &a.zebra
	if !a.sync.done {
		*z, fault, told = zebraState{found: z.found}, "", 0
	}
	z.found = z.found || a.sync.done && fault != zebraAbsent
	was := z.fault
	if z.since++; fault != was {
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
	if z.works || z.found && fault != "" { // other looks say nothing of it
		a.withoutZebra(!z.works)
	}
	return replay
}

// withoutZebra has the next Set say whether no address can be announced, so that nothing starts here.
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

// resubscribe sees to ospfd's subscription whenever zebra begins to work: it may be a new one, also where
// nobody saw the old one end. What fails is tried again with the next look.
func (a *Announcer) resubscribe() {
	z := &a.zebra
	due := z.works && !z.subscribed
	if z.subscribed = z.works; !due {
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

// ospfClient is ospfd among the clients of zebra, and of how many routes it has told.
var ospfClient = regexp.MustCompile(`(?m)^ospf\b.*?(\d+)/\d+`)

// zebraFault judges zebra by its list of clients.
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
	if told, _ = strconv.Atoi(string(m[1])); told == 0 {
		return zebraNoRoutes, 0
	}
	return "", told
}

var ospfRoute = regexp.MustCompile(`(?m)^N `)

// hasRoutes reports whether ospfd has any route that it would tell zebra.
func hasRoutes(table []byte, err error) bool { return err == nil && ospfRoute.Match(table) }
