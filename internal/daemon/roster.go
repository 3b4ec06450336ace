package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"srr/internal/api"
	"srr/internal/base/atomicfile"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/lease"
	"srr/internal/status"
	"srr/internal/status/diagnosis"
)

type savedRoster struct {
	Cluster string          `json:"cluster"`
	Nodes   []status.Member `json:"nodes"`
}

// rosterFile writes the roster without making the loop wait for the disk.
type rosterFile struct {
	atomicfile.Background
	cluster string
}

func newRosterFile(dir, cluster string, log *slog.Logger) *rosterFile {
	return &rosterFile{atomicfile.Background{Path: filepath.Join(dir, config.RosterFile), Log: log}, cluster}
}

func (f *rosterFile) read() ([]status.Member, error) {
	b, err := os.ReadFile(f.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var saved savedRoster
	if err == nil {
		err = json.Unmarshal(b, &saved)
	}
	if err != nil || saved.Cluster != f.cluster {
		return nil, err
	}
	return saved.Nodes, nil
}

// put schedules a write of the members.
func (f *rosterFile) put(members []status.Member) {
	b, _ := json.Marshal(savedRoster{f.cluster, members}) // plain values always encode
	f.Put(append(b, '\n'))
}

func (d *Daemon) openRoster() {
	d.roster = newRosterFile(d.config.Load().Paths.State, d.config.Load().Cluster, d.log)
	saved, err := d.roster.read()
	if err != nil {
		d.log.Error("the list of known nodes cannot be read; it is rebuilt as they are heard", "path", d.roster.Path, "err", err)
	}
	d.view.builder.Restore(saved)
	d.closers.addContext("known nodes", func(ctx context.Context) error {
		if members := d.view.builder.Members(); len(members) > 0 && !d.exit.detach { // leases run out while a restart waits for the disk
			d.roster.put(members)
		}
		return d.roster.Wait(ctx)
	})
}

// saveRoster runs in the loop.
func (d *Daemon) saveRoster() {
	if members, changed := d.view.builder.Unsaved(); changed {
		d.roster.put(members)
	}
}

// expectedNodes are the peers, and the voters that are not known to be witnesses. It runs in the loop.
func (d *Daemon) expectedNodes() (all []status.Expected) {
	for _, p := range d.config.Load().Peers {
		e := status.Expected{Name: p.Name, By: api.ExpectedPeer, RouterID: p.RouterID(), Exact: d.config.Load().Direct}
		if !d.config.Load().Direct {
			if h := d.pki.Store().Named(p.Name); h.Kind == identity.KindNode {
				e.RouterID = h.RouterID
			}
		}
		all = append(all, e)
	}
	if d.config.Load().Direct || !d.quorum.Enabled() { // among peers, every other voter is a witness
		return all
	}
	for _, m := range slices.Concat(lease.NewSet(d.config.Load().Quorum.Members()).Members, d.quorum.Voters()) {
		if slices.ContainsFunc(all, func(e status.Expected) bool { return e.Name == m.Node }) {
			continue
		}
		if h := d.pki.Store().Named(m.Node); h.Kind != identity.KindWitness {
			all = append(all, status.Expected{Name: m.Node, By: api.ExpectedVoter, RouterID: h.RouterID})
		}
	}
	return all
}

// forgetRemoved forgets the nodes that are no longer members of a shared cluster and cannot hold a service, and
// reports whether there were any. It runs in the loop.
func (d *Daemon) forgetRemoved(s *api.Snapshot) (forgot bool) {
	for _, id := range removedNodes(s, d.config.Load().Shared) {
		if !slices.ContainsFunc(d.view.builder.Members(), func(m status.Member) bool { return m.RouterID == id && m.Forgotten }) {
			d.view.builder.Forget(id)
			forgot = true
		}
	}
	return forgot
}

// removedNodes returns the nodes that are not servers of the cluster, and that srrctl forget would accept. Shared may be nil.
func removedNodes(s *api.Snapshot, shared *config.Shared) (ids []routerid.ID) {
	if shared == nil {
		return nil
	}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		member := slices.ContainsFunc(shared.Members, func(m config.Member) bool { return m.Name == n.Name && !m.Witness })
		if n.Name != "" && !member && diagnosis.MayForget(s, n) == nil {
			ids = append(ids, n.RouterID)
		}
	}
	return ids
}

// forget removes a node from the expected members. The core is not told, so this cannot release a hold.
func (d *Daemon) forget(ctx context.Context, c api.Command) (api.Reply, error) {
	var name string
	var refused error
	if err := d.inLoop(ctx, func() {
		d.publish()
		s := d.snapshot.Load()
		var n *api.Node
		n, refused = s.FindNode(c.Node.String())
		if refused != nil {
			return
		}
		name, refused = n.Title(), diagnosis.MayForget(s, n)
		if refused == nil {
			d.view.builder.Forget(c.Node)
			d.publish()
		}
	}); err != nil || refused != nil {
		return api.Reply{}, errors.Join(err, refused)
	}
	reply := api.Reply{Text: name + " is forgotten on this node; repeat the command on each other node that lists it"}
	if err := d.roster.Wait(ctx); err != nil {
		reply.Warnings = []string{"it may be listed again after a restart of srrd: " + err.Error()}
	}
	return reply, nil
}
