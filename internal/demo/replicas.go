package demo

import (
	"time"

	"srr/internal/mirror"
	"srr/internal/status"
	"srr/sim/host"
)

const (
	diskSize   = 20 << 30
	resyncSize = 800 << 20
	resyncTime = 8 * time.Second
)

// replicas models the mirrored disk, which holds no data. Its primary always writes, so a replica that the primary cannot
// reach is out of date until a resync has completed. The cores learn of that as they do in srrd.
type replicas struct {
	record  mirror.Record
	primary *host.Host           // nil: the disk does not run
	resyncs map[string]time.Time // by node: when its resync began
}

func newReplicas() replicas {
	r := replicas{record: mirror.Record{Mirror: disk, Size: diskSize, Upgraded: 1}, resyncs: map[string]time.Time{}}
	for _, name := range servers {
		r.record.Copies = append(r.record.Copies, mirror.Replica{Node: name, ID: name, Good: true})
	}
	return r
}

// step follows the state of the servers and the network.
func (r *replicas) step(members []*member) {
	r.primary = nil
	for _, m := range members {
		// Only with a majority of the voters can a primary change the record.
		if h := m.host; h.Runs(disk) && r.record.Of(h.Name).Good && len(h.UsableVoters()) > 1 {
			r.primary = h
		}
	}
	if r.primary == nil {
		clear(r.resyncs)
		return
	}
	now := r.primary.Wall()
	for _, m := range members {
		h, c := m.host, r.record.Of(m.host.Name)
		began, resyncing := r.resyncs[h.Name]
		switch {
		case h == r.primary:
		case !h.On() || !r.primary.Router.Joined(h.Router):
			delete(r.resyncs, h.Name)
			if c.Good {
				c.Good, c.Since = false, now.Unix()
			}
		case c.Good:
		case !resyncing:
			r.resyncs[h.Name] = now
		case now.Sub(began) >= resyncTime:
			delete(r.resyncs, h.Name)
			c.Good, c.Since = true, 0
		}
	}
}

// view returns the state of a service's disk as a server sees it, or nil if the service is not the disk.
func (r *replicas) view(service string, at *host.Host) *status.Disk {
	if service != disk {
		return nil
	}
	d := &status.Disk{Heard: true, Data: r.record.String()}
	if r.primary == nil || r.primary != at && !at.Router.Joined(r.primary.Router) {
		return d
	}
	if r.primary != at {
		d.Primary = r.primary.Name
	}
	for _, c := range r.record.Copies {
		s := mirror.ReplicaState{Copy: c, Connected: c.Good}
		if began, resyncing := r.resyncs[c.Node]; resyncing {
			s.Left = resyncTime - r.primary.Wall().Sub(began)
			s.Connected, s.Joining, s.Total = true, true, resyncSize
			s.Done = int64(resyncSize * (1 - s.Left.Seconds()/resyncTime.Seconds()))
		}
		d.Copies = append(d.Copies, s)
	}
	return d
}
