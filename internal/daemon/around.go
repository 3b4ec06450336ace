package daemon

import (
	"net/netip"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/routing"
	"srr/internal/routing/frr"
	"srr/internal/service"
)

// around is what the other nodes serve, and which routes there are. It is worked out anew only after
// a change: for a thousand services that takes as long as all else that srrd does at rest.
type around struct {
	heard  uint64 // how often the medium has said something
	of     sources
	at     time.Duration
	others *frr.RemoteState
	untold bool // the announcer has not heard of them since the last beat
}

// sources are the versions of all that around follows from.
type sources struct {
	output, medium, lsdb uint64
	noZebra              bool
}

// aroundEvery is when it is done all the same: LSAs grow old without a word.
const aroundEvery = time.Minute

// lookAround is called each second.
func (d *Daemon) lookAround(now time.Duration) {
	a := &d.around
	_, noZebra := d.alarms[string(alarm.Zebra)]
	if is := (sources{d.core.Output().Version, a.heard, d.lsdb.Version(), noZebra}); is != a.of || now-a.at >= aroundEvery {
		a.of, a.at = is, now
		there, served := d.lsdb.HostRoutes(), d.servedElsewhere()
		a.others = d.others(there, served)
		if noZebra { // this host has lost its own routes, so no answer means nothing
			d.pings.follow(nil)
		} else {
			d.pings.follow(d.toPing(there, served))
		}
		d.applier.RouteAgain() // whose claim is the newest is in no output
	}
	a.untold = true
}

// tellAround follows the Set that lookAround has asked for: the announcer compares the two.
func (d *Daemon) tellAround() {
	if d.around.untold {
		d.around.untold = false
		d.ospf.SetRemote(d.around.others)
	}
}

// served is an address of a service that runs on another node, which can be reached.
type served struct {
	hostRoute
	by                              routing.Protocol
	announced, unreached, handsOver bool // as that node says
}

func (d *Daemon) servedElsewhere() (all []served) {
	known := d.core.Others()
	for _, r := range known.Counted() {
		i := r.Instance
		if i.State != service.Started || !known.Up(r.Author) {
			continue
		}
		for _, a := range i.Addresses {
			all = append(all, served{
				hostRoute{r.Author, a},
				d.protocolOf(i, a),
				i.Flags.Has(discovery.Announced), i.Flags.Has(discovery.Unreached), i.Flags.Has(discovery.HandsOver),
			})
		}
	}
	return all
}

// others is that for the announcer.
func (d *Daemon) others(there map[netip.Addr][]frr.HostRoute, all []served) *frr.RemoteState {
	known := d.core.Others()
	o := &frr.RemoteState{Routes: there, Up: map[routerid.ID]bool{}, Serving: make([]frr.Serving, 0, len(all))}
	for _, routes := range there {
		for _, r := range routes {
			o.Up[r.Router] = known.Up(r.Router)
		}
	}
	for _, s := range all {
		if s.by == routing.OSPF {
			o.Serving = append(o.Serving, frr.Serving{Router: s.router, Node: known.NameOf(s.router), Addr: s.addr, Announced: s.announced, HandsOver: s.handsOver})
		}
	}
	return o
}

// protocolOf says who announces another node's address; "": that is not known. Which addresses of a service
// are on a LAN, only its configuration says.
func (d *Daemon) protocolOf(i *discovery.Instance, a netip.Addr) routing.Protocol {
	if !i.Flags.Has(discovery.OnLAN) {
		return routing.Want{Addr: a, BGP: d.cfg.Routing.BGP}.By()
	}
	if s := d.byName[i.Service]; s != nil && s.Digest == i.Digest {
		return d.cfg.Address(s, a).By()
	}
	return ""
}
