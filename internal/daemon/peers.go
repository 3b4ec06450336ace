package daemon

import (
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/console"
	"srr/internal/discovery/direct"
	"srr/internal/frr/doctor"
	"srr/internal/identity"
	"srr/internal/identity/ca"
	"srr/internal/identity/enrol"
	"srr/internal/routing"
	"srr/internal/routing/lan"
	"srr/internal/routing/subnet"
	"srr/internal/service"
)

// openPeers makes the links to the other nodes: the medium, or beside OSPF the way for certificates.
func (d *Daemon) openPeers() *direct.Medium {
	authority := filepath.Join(d.cfg.Paths.PKI, identity.DirCA)
	o := direct.Options{
		Cluster: d.cfg.Cluster, Heartbeat: d.cfg.Heartbeat, Identity: d.identity, Fault: d.peerFault, Log: d.log,
		PKIHandler: d.papers(authority), Guests: func() bool { return ca.Expects(authority, time.Now()) },
		LAN: func() bool { return d.lan.Carrier() },
	}
	for _, p := range d.peers {
		if peer := (direct.Peer{Name: p.Name, ID: p.RouterID(), Address: p.Address}); p.Name == d.cfg.Name {
			o.Self = peer
		} else {
			o.Others = append(o.Others, peer)
		}
	}
	own := &subnet.Own{Addr: o.Self.Address.Addr()}
	o.Addressed, o.Unplugged = own.Present, own.Unplugged
	routed := d.cfg.Routing.BGP
	o.Gateway = func(answered func(netip.Addr)) (direct.Gateway, error) {
		return lan.OpenGateway(o.Self.Address.Addr(), routed, d.lan.IsServiceAddr, answered)
	}
	return direct.New(o)
}

// papers serves on the peer port what nodes otherwise request from each other's consoles.
func (d *Daemon) papers(authority string) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+identity.CRLPath, d.identity.ServeCRLs)
	mux.HandleFunc("POST "+identity.CRLPath, func(w http.ResponseWriter, r *http.Request) {
		if _, node := d.identity.Node(*r.TLS); node {
			d.hearOfList(w, r)
		}
	})
	mux.HandleFunc("POST "+console.SessionsPath, func(w http.ResponseWriter, r *http.Request) {
		if d.console == nil {
			http.NotFound(w, r)
			return
		}
		d.console.ReceiveSessions(w, r)
	})
	mux.Handle(identity.RenewPath, &enrol.Renewer{Dir: authority, Node: d.identity.Node, Log: d.log})
	mux.Handle(identity.ConsolePath, d.consoleIssuer(authority))
	mux.Handle(enrol.Path, &enrol.Handler{Dir: authority, Log: d.log})
	return mux
}

func (d *Daemon) peerFault(node, text string) {
	d.inLoopSoon(func() { d.alarm(string(alarm.PeerLink)+" "+node, api.NewAlarm(alarm.PeerLink, api.Alarm{Text: text})) })
}

// peerFindings say whom this node hears.
func peerFindings(s *api.Snapshot, c *config.Config) (all []doctor.Finding) {
	others := len(s.Medium.Neighbors)
	needed := len(c.Services) == 0 || slices.ContainsFunc(c.Services, func(s config.Service) bool {
		return !s.OnLAN || s.Release == service.ReleaseVerified && !s.Strict
	})
	for _, p := range c.Peers {
		if p.Name == c.Name {
			continue
		}
		answers := slices.Contains(s.Medium.Neighbors, p.RouterID())
		if answers {
			others--
		}
		talks := slices.ContainsFunc(s.Nodes, func(n api.Node) bool {
			return n.RouterID == p.RouterID() && (n.State == api.NodeUp || n.State == api.NodeSuspect)
		})
		all = append(all, peerFinding(p, answers, talks))
	}
	f := doctor.Finding{Name: "gateway", Level: doctor.OK, Is: "it responds, or the carrier of a link is used instead"}
	if others == 0 && !needed {
		f.Is = "it does not respond, or is a peer or a service address; virtual IPs on a LAN need only the carrier"
	} else if others == 0 && !c.Join.StartWhenCutOff && (len(c.Peers) < 3 || len(s.Medium.Neighbors) == 0) {
		f.Level, f.Is, f.Want = doctor.Warn, "it does not respond, or is a peer or a service address", "a default gateway that answers ARP (ip route); or join: {when-cut-off: start}"
		f.Gain = "this node keeps working when it loses its peers, and does not consider itself cut off"
	} else if others == 0 {
		f.Is = "it does not respond, or is a peer or a service address; two peers that reach each other need no gateway"
	}
	return append(all, f)
}

// lanFindings say why addresses of a LAN cannot be taken over here.
func lanFindings(states map[netip.Addr]routing.State) []doctor.Finding {
	var why reasons
	for _, a := range slices.SortedFunc(maps.Keys(states), netip.Addr.Compare) {
		if s := states[a]; s.By == routing.ARP || s.By == routing.NDP {
			why.add(s.Unable)
		}
	}
	if len(why) == 0 {
		return nil
	}
	return []doctor.Finding{{
		Name: "interface", Level: doctor.Fail, Is: why.String(), Want: "a carrier, and an address of this host in the subnet of each service (ip addr)",
		Gain: "clients reach these services on this node, too",
	}}
}

func peerFinding(p config.Peer, answers, talks bool) doctor.Finding {
	f := doctor.Finding{Name: "peer", On: p.Name, Level: doctor.Warn, Gain: "the two nodes can fail over to each other, and do not both run a service"}
	port := fmt.Sprintf("port %d open between the two nodes, TCP and UDP", p.Address.Port())
	switch {
	case answers && talks:
		return doctor.Finding{Name: "peer", On: p.Name, Level: doctor.OK, Is: "heard at " + p.Address.String()}
	case answers:
		f.Is, f.Want = p.Address.Addr().String()+" responds, but its srrd is silent", "srrd running on that node, with a certificate of this cluster; "+port
	case talks:
		f.Is, f.Want = "reachable only through another peer", port
	default:
		f.Is, f.Want = p.Address.String()+" does not respond", "that host powered on; "+port
	}
	return f
}
