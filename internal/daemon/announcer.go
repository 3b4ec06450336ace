package daemon

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/frr/doctor"
	"srr/internal/frr/vty"
	"srr/internal/journal"
	"srr/internal/node"
	"srr/internal/routing"
	"srr/internal/routing/address"
	"srr/internal/routing/frr"
	"srr/internal/routing/hostroute"
	"srr/internal/routing/lan"
)

// openAnnouncer makes who announces our addresses: each hands on what is not its own.
func (d *Daemon) openAnnouncer(addresses *address.Driver) {
	var next routing.Announcer = addresses
	if !d.cfg.Direct {
		d.ospf = frr.New(frr.Options{
			RouterID: d.cfg.RouterID, VTY: d.vty, Addresses: addresses, LSDB: d.lsdb.LSDB, Log: d.log, Operator: operator{d},
		}, announcing(d.cfg))
		next = d.ospf
	}
	d.hostRoutes = hostroute.New(next, d.vty, d.cfg.Routing.BGP, d.log)
	d.lan = lan.New(addresses.Routes(d.hostRoutes))
	d.routes = d.lan
}

// announcing is what the configuration says to the announcer, beside the addresses.
func announcing(c *config.Config) frr.Config {
	return frr.Config{MinArrival: c.Routing.MinArrival, Scopes: scoped(c)}
}

func scoped(c *config.Config) []doctor.Scoped {
	all := make([]doctor.Scoped, len(c.Services))
	for i := range c.Services {
		s := &c.Services[i]
		all[i] = doctor.Scoped{Name: s.Name, Scope: s.Scope, Address: len(c.ByOSPFd(s)) > 0}
	}
	return all
}

// CheckRouter says what this host's ospfd has to say against a configuration
// that is right by itself; nil also where none can be asked.
func CheckRouter(ctx context.Context, path string) error {
	c, err := config.Load(path, nil)
	if err != nil {
		return err
	}
	if c.Witness() || c.Direct {
		return nil // whatever runs there is nobody's business
	}
	arrival, err := frr.Check(ctx, vty.New(vty.Options{RunDir: c.Routing.VTY}), announcing(c))
	if arrival > 0 {
		err = errors.Join(err, fmt.Errorf("routing.frr.min-arrival is %s, but ospfd on this host has %s", c.Routing.MinArrival, arrival))
	}
	return err
}

// wants translates the core's routes for the announcer, which also has to know of the addresses
// that may come.
func (d *Daemon) wants(o *node.Output) (ws []routing.Want) {
	for name, r := range o.Routes {
		for _, a := range r.Addresses {
			w := d.address(name, a)
			if w.Announce = r.Announce && !slices.Contains(r.Withheld, a); w.Announce {
				w.Inherited, w.Newest, w.Claim = r.Inherited, d.core.NewestClaim(name), d.core.Claim(name)
				w.Successor = r.Successor
			} else {
				w.Succeeded = d.core.Succeeded(name)
			}
			ws = append(ws, w)
		}
	}
	for _, s := range d.inOrder {
		if _, owned := o.Routes[s.Name]; owned {
			continue
		}
		for _, a := range s.Addresses {
			w := d.cfg.Address(s, a)
			w.Prepare = true
			ws = append(ws, w)
		}
	}
	return ws
}

// address says how an address of a service is announced. Of a service that is configured no more, it
// is taken for a host route.
func (d *Daemon) address(name string, a netip.Addr) routing.Want {
	if s := d.byName[name]; s != nil {
		return d.cfg.Address(s, a)
	}
	return routing.Want{Addr: a, Service: name, BGP: d.cfg.Routing.BGP}
}

// readiness is what the core was last told of whether addresses can be announced.
type readiness struct {
	asking bool
	fault  string
	lost   bool
}

// tellReady sums up what the announcer says of each address, and reports whether that was news to the
// core. Nothing at all starts where ospfd fails. What the others fail at concerns only the services of
// those addresses (routeOf), and is one alarm however many they are.
func (d *Daemon) tellReady(states map[netip.Addr]routing.State) (news bool) {
	asking, fault := d.ospf.Ready()
	var ospfd, others reasons
	lost := false
	for _, a := range slices.SortedFunc(maps.Keys(states), netip.Addr.Compare) {
		s := states[a]
		if s.By != routing.OSPF {
			others.add(s.Unable)
			continue
		}
		asking, lost = asking || s.Asking, lost || s.Lost
		if s.Unable != fault {
			ospfd.add(s.Unable)
		}
	}
	d.alarm(string(alarm.Unreached), api.NewAlarm(alarm.Unreached, api.Alarm{RouterID: d.cfg.RouterID, Text: others.String()}))
	err := errors.Join(append(ospfd, fault)...)
	now := readiness{asking: asking}
	if !asking && err != nil {
		now.fault, now.lost = err.Error(), lost
	}
	if now == d.applied.ready {
		return false
	}
	d.applied.ready = now
	if asking {
		err = nil
	}
	d.core.Step(d.now(), node.Ready{Err: err, Pending: asking, Lost: now.lost})
	return true
}

// reasons are errors, each text once.
type reasons []error

func (rs *reasons) add(err error) {
	if err != nil && !slices.ContainsFunc(*rs, func(e error) bool { return e.Error() == err.Error() }) {
		*rs = append(*rs, err)
	}
}

// reasonsShown bounds an alarm: each of a thousand addresses may have its own.
const reasonsShown = 4

func (rs reasons) String() string {
	var texts []string
	for _, err := range rs[:min(len(rs), reasonsShown)] {
		texts = append(texts, err.Error())
	}
	if more := len(rs) - reasonsShown; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, "; ")
}

// operator hands what the announcer finds wrong to the loop.
type operator struct{ d *Daemon }

// Alarm implements frr.Operator.
func (o operator) Alarm(code alarm.Code, about routerid.ID, text string) {
	o.d.inLoopSoon(func() {
		if about == o.d.cfg.RouterID {
			o.d.alarm(string(code), api.NewAlarm(code, api.Alarm{Text: text}))
			return
		}
		a := api.Alarm{RouterID: about, Text: text, Advice: "run srrctl status and srrctl doctor on that node"}
		o.d.alarm(string(code)+" "+about.String(), api.NewAlarm(code, a))
	})
}

// takenAway is when somebody was last found to have taken our lines out of ospfd.
type takenAway struct {
	at    time.Time
	lines int
}

// TakenAway implements frr.Operator.
func (o operator) TakenAway(lines int) {
	o.d.inLoopSoon(func() {
		t := takenAway{time.Now(), lines}
		o.d.taken = t
		o.d.log.Warn("redistribution was removed from ospfd; restored", "why", t.String())
		o.d.events.Append(journal.Event{Time: t.at, Node: o.d.cfg.Name, Reason: "redistribution made again", Detail: t.String()})
	})
}

func (t takenAway) String() string {
	return fmt.Sprintf("srrd's lines were removed from ospfd, as systemctl reload frr does; srrd restored them (%d lines). Until then routers may have lost the addresses of this node", t.lines)
}

// takenAwayFor is how long one is told of that: it may happen once more.
const takenAwayFor = 10 * time.Minute

func (d *Daemon) redistributionAlarms(now time.Time) []api.Alarm {
	if d.taken.at.IsZero() || now.Sub(d.taken.at) > takenAwayFor {
		return nil
	}
	return []api.Alarm{api.NewAlarm(alarm.Redistribution, api.Alarm{Since: d.taken.at, Text: d.taken.String()})}
}
