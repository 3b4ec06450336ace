package quorum

import (
	"context"
	"time"

	"srr/internal/base/subprocess"
	"srr/internal/config"
	"srr/internal/lease"
	"srr/internal/lease/storagewitness"
)

// startStorageWorker is the storagewitness.Starter. A helper needs a scope of its own, because srrd's unit may not open
// devices.
func (q *Quorum) startStorageWorker(ctx context.Context, device string) (storagewitness.Worker, error) {
	place := subprocess.Resident{Group: q.host.Config().Paths.Cgroup, Log: q.host.Log}
	if bus := q.host.Systemd.Optional(); bus != nil {
		place.Enclose = bus.Enclose
	}
	return q.host.StorageWorkers(place)(ctx, device)
}

// CheckStorage returns why a path cannot be the storage witness of this server, with the remedy. It writes nothing, needs
// no voters, and may wait for hung storage, so it is not for the loop.
func (q *Quorum) CheckStorage(ctx context.Context, path string) error {
	return q.storage.Check(ctx, StorageCluster(q.host.Config().Config), path)
}

// StorageCluster describes the cluster for the checks of a storage witness.
func StorageCluster(c *config.Config) storagewitness.Cluster {
	return storagewitness.Cluster{Name: c.Cluster, Addresses: c.OwnAddresses(), Devices: c.OwnDevices()}
}

// storageAccess is the lease goroutine's state of the storage witness.
type storageAccess struct {
	pool    *storagewitness.Pool
	cluster storagewitness.Cluster

	// As last logged.
	faults   map[string]string // by device
	alone    string
	history  lease.History
	suspects bool // as last reported to testPath
	testPath func()
}

// accessStorage starts the requests that are due. There is at most one for each device.
func (l *leases) accessStorage(ctx context.Context) {
	s := &l.storage
	for _, req := range l.manager.StorageRequests() {
		cluster := s.cluster
		go func() {
			resp := s.pool.Perform(ctx, cluster, req)
			if ctx.Err() != nil {
				return
			}
			_ = l.do(ctx, func(now time.Duration) { // It fails only when srrd exits.
				l.logStorageFault(req.Device, resp.Fault)
				l.manager.HandleStorage(now, &resp)
			})
		}()
	}
}

func (l *leases) logStorageFault(device, fault string) {
	switch {
	case fault == l.storage.faults[device]:
	case fault == "":
		l.host.Log.Info("the storage witness is accessible", "device", device)
	default:
		l.host.Log.Warn("the storage witness is not usable", "why", fault)
	}
	l.storage.faults[device] = fault
}

// logPair reports when a server begins or ceases to vote alone, and a second history.
func (l *leases) logPair(set *lease.Set, h lease.History) {
	if h.Rival != "" && h != l.storage.history {
		l.host.Log.Error("both servers have continued alone", "other", h.Rival, "survives", h.Survives)
		l.storage.history = h
	}
	switch alone := set.Alone(); {
	case alone == l.storage.alone:
	case alone != "":
		if len(set.Former) == 2 {
			l.host.Log.Info("one server has handed its vote over, and the other continues alone", "alone", alone, "absent", set.Absent.Node, "set", set.Version)
			break
		}
		l.host.Log.Warn("one server has won the race on the storage witness, and continues alone", "winner", alone, "absent", set.Absent.Node, "set", set.Version)
	case set.Storage.IsStorage():
		l.host.Log.Info("both servers vote again", "set", set.Version)
	}
	l.storage.alone = set.Alone()
}
