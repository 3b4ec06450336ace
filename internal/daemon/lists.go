package daemon

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/identity/certsync"
)

// tellTimeout bounds one notification of another node.
const tellTimeout = 5 * time.Second

// newCertSync prepares the exchange of CRLs and the renewal of certificates.
func (d *Daemon) newCertSync() *certsync.Syncer {
	return certsync.New(certsync.Options{
		Identity: d.identity, Dir: d.cfg.Paths.PKI, Node: d.cfg.Name, Directory: d.endpoints, Log: d.log,
		Alarm: func(subject, text string) {
			d.inLoopSoon(func() { d.alarm(string(alarm.Renewal)+" "+subject, api.NewAlarm(alarm.Renewal, api.Alarm{Text: text})) })
		},
	})
}

// hearOfList answers POST identity.CRLPath of an authenticated node.
func (d *Daemon) hearOfList(w http.ResponseWriter, r *http.Request) {
	name, _ := d.identity.Node(*r.TLS)
	d.certs.Receive(w, r, name)
}

// endpoints lists where members answer HTTP, whatever their state: a revoked node counts as absent,
// and must still get the CRL.
func (d *Daemon) endpoints() (all []certsync.Endpoint) {
	for _, p := range d.peers {
		all = append(all, certsync.Endpoint{Node: p.Name, RouterID: p.RouterID(), Address: p.Address.String()})
	}
	isPeer := func(name string) bool {
		return slices.ContainsFunc(d.peers, func(p config.Peer) bool { return p.Name == name })
	}
	if d.leases != nil {
		if seen := d.leases.council.seen.Load(); seen != nil {
			for _, m := range seen.set.Members {
				if !isPeer(m.Node) {
					all = append(all, certsync.Endpoint{Node: m.Node, Address: m.Address.String()})
				}
			}
		}
	}
	if s := d.snapshot.Load(); s != nil {
		for _, n := range s.Nodes {
			// A firewall may close consoles to other nodes. A node that can poll the voters does not rely on its own.
			if n.Name != "" && n.Console != "" && !isPeer(n.Name) && (!n.Self || d.leases == nil) {
				all = append(all, certsync.Endpoint{Node: n.Name, RouterID: n.RouterID, Address: n.Console})
			}
		}
	}
	return all
}

// consoles are those of all nodes that can be asked, in a random order.
func (d *Daemon) consoles() (all []*api.Node) {
	s := d.snapshot.Load()
	if s == nil {
		return nil
	}
	for i := range s.Nodes {
		n := s.Nodes[i]
		if k := slices.IndexFunc(d.peers, func(p config.Peer) bool { return p.Name == n.Name }); k >= 0 {
			n.Console = d.peers[k].Address.String() // where it answers the same, with or without a console
		}
		if n.Name != "" && n.Console != "" && (n.Self || n.State == api.NodeUp) {
			all = append(all, &n)
		}
	}
	rand.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	return all
}
