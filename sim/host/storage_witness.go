package host

import (
	"slices"
	"time"

	"srr/internal/lease"
)

// witnessID is the header of the storage witness, which is never blank or replaced.
var witnessID = lease.StorageID{3}

func (q *Quorum) hasStorage() bool { return slices.ContainsFunc(q.Voters, lease.Member.IsStorage) }

// continuePair admits the storage witness to a set, if it has one, and applies the result of an earlier race.
func (q *Quorum) continuePair(set *lease.Set) {
	if !set.Storage.IsStorage() {
		return
	}
	set.Storage.StorageID = witnessID
	if i := slices.IndexFunc(set.Members, func(m lease.Member) bool { return m.Node == q.Alone }); i >= 0 {
		set.Absent = set.Members[1-i]
		set.Members = []lease.Member{set.Members[i]}
	}
}

// access performs a request to the storage witness.
func (q *Quorum) access(req *lease.StorageRequest) *lease.StorageResponse {
	if q.StorageFault != "" {
		return &lease.StorageResponse{Number: req.Number, Fault: q.StorageFault}
	}
	if req.Write != nil {
		q.blocks[req.WriteAt] = req.Write
	}
	resp := &lease.StorageResponse{Number: req.Number, StorageID: witnessID}
	for _, at := range req.Read {
		resp.Blocks = append(resp.Blocks, q.blocks[at])
	}
	return resp
}

// accessStorage serves the pending requests. Their path does not use the simulated network.
func (l *leases) accessStorage() {
	env := l.d.host.env
	for _, req := range l.manager.StorageRequests() {
		l.d.after(env.between(500*time.Microsecond, 5*time.Millisecond), func() {
			resp := env.Quorum.access(&req)
			l.d.unfrozen(func() {
				l.manager.HandleStorage(l.d.now().Boot, resp)
				l.turn()
			})
		})
	}
}
