package leases

import (
	"maps"
	"slices"
	"time"

	"srr/internal/lease"
)

// witnessWorld is the ground truth of the schedules with a storage witness.
type witnessWorld struct {
	devices  map[string]*witnessDevice
	clone    *witnessDevice          // the second host uses this copy instead; nil: it does not
	faults   int                     // per cent of the accesses that are slow, fail, or whose write lands again
	down     [5]time.Duration        // the host's accesses fail until then
	hung     [5]time.Duration        // they do not complete until then
	bid      [5]uint64               // the newest set for which the host may have written a bid
	lastBid  [5]lease.StorageRequest // the host's last write of a race
	delay    time.Duration           // of each way of an access; 0: it is drawn
	lies     bool                    // the hosts report any fitness
	earlier  [5]bool                 // the host has the rules of a version without standings
	restored bool                    // two servers may win
	rivals   [5]lease.History        // the last one that the host has found
	winners  map[uint64]string
	conceded map[seat]bool
	sets     map[uint64][]lease.Member // the members of each decided set
}

// witnessDevice is shared storage that only keeps blocks.
type witnessDevice struct {
	id     lease.StorageID // zero: blank
	blocks map[int][]byte
	// shown has writes that have failed, and are visible for a while although they are not durable.
	shown map[int][]byte
}

// witnessDevices are the paths of the storage.
var witnessDevices = []string{"/dev/lun0", "/dev/lun1"}

// useWitness makes the first two hosts and a storage witness the configured voters.
func (w *world) useWitness() {
	w.witness = &witnessWorld{devices: map[string]*witnessDevice{}, faults: w.random.IntN(50) * w.random.IntN(2)}
	w.witness.winners, w.witness.conceded, w.witness.sets = map[uint64]string{}, map[seat]bool{}, map[uint64][]lease.Member{}
	for _, path := range witnessDevices {
		w.witness.devices[path] = &witnessDevice{blocks: map[int][]byte{}, shown: map[int][]byte{}}
	}
	for _, h := range w.hosts {
		h.file = w.pairOf(0, 1, witnessDevices[0])
	}
}

func (w *world) pairOf(a, b int, device string) []lease.Member {
	return []lease.Member{w.hosts[a].member(), w.hosts[b].member(), {Node: "lun", Device: device}}
}

func (h *host) member() lease.Member { return lease.Member{Node: h.name, Address: h.address} }

// storageFault draws whether something goes wrong with an access.
func (w *world) storageFault() bool { return !w.calm && w.random.IntN(100) < w.witness.faults }

// storageDelay draws the time for one way of an access.
func (w *world) storageDelay() time.Duration {
	if w.witness.delay > 0 {
		return w.witness.delay
	}
	if w.storageFault() {
		return w.between(0, w.between(0, 2*length))
	}
	return w.between(0, length/100)
}

// accessWitness carries out a request, also if srrd exits meanwhile.
func (h *host) accessWitness(req lease.StorageRequest) {
	w, life := h.world, h.life
	d := w.witness.devices[req.Device]
	if h.index == 1 && w.witness.clone != nil {
		d = w.witness.clone
	}
	if req.Write != nil && len(req.Read) > 4 && req.WriteAt >= req.Read[4] {
		w.logf("%s writes row %d for set %d", h.name, req.WriteAt-req.Read[4], h.proposer.Set().Version)
		w.witness.bid[h.index] = h.proposer.Set().Version
		w.repeatLastBid(h, d, req)
	}
	if w.witness.earlier[h.index] {
		req.Write = withoutStanding(req.StorageID, req.WriteAt, req.Write)
	}
	respond := func(resp lease.StorageResponse) {
		for i := range resp.Blocks {
			if w.witness.earlier[h.index] {
				resp.Blocks[i] = withoutStanding(resp.StorageID, req.Read[i], resp.Blocks[i])
			}
		}
		resp.Number = req.Number
		w.at(w.now()+w.storageDelay(), func() {
			h.process(life, func() { h.proposer.HandleStorage(h.clock(), &resp) })
		})
	}
	w.at(max(w.now()+w.storageDelay(), w.witness.hung[h.index]), func() {
		if fault := d.write(w, h, &req); fault != "" {
			respond(lease.StorageResponse{Fault: fault})
			return
		}
		w.at(w.now()+w.storageDelay(), func() { respond(d.read(w, h, &req)) })
	})
}

// repeatLastBid lets a duplicate of a host's previous bid land just after its next one.
func (w *world) repeatLastBid(h *host, d *witnessDevice, next lease.StorageRequest) {
	last := w.witness.lastBid[h.index]
	w.witness.lastBid[h.index] = next
	if last.StorageID == d.id && last.Write != nil && !w.calm {
		w.at(w.now()+length/50, func() { d.blocks[last.WriteAt] = last.Write })
	}
}

// write performs the first two steps of a request. Whatever it reports, a duplicate may land later, whole or torn.
func (d *witnessDevice) write(w *world, h *host, req *lease.StorageRequest) (fault string) {
	down := w.now() < w.witness.down[h.index]
	if req.Create && !down && d.id == (lease.StorageID{}) {
		d.id = w.newStorageID()
	}
	switch {
	case down:
		return "I/O error"
	case req.Write == nil:
		return ""
	case req.StorageID != d.id:
		return "another header"
	}
	if w.storageFault() {
		data := req.Write
		if w.random.IntN(3) == 0 {
			data = data[:len(data)/2]
		}
		w.at(min(w.now()+w.between(0, w.between(0, 8*length)), w.mended), func() { d.blocks[req.WriteAt] = data })
	}
	if !w.storageFault() {
		d.blocks[req.WriteAt] = req.Write
		return ""
	}
	if w.random.IntN(3) == 0 {
		d.shown[req.WriteAt] = req.Write
		w.at(w.now()+w.between(0, length), func() { delete(d.shown, req.WriteAt) })
	}
	return "I/O error"
}

func (d *witnessDevice) read(w *world, h *host, req *lease.StorageRequest) lease.StorageResponse {
	switch {
	case w.now() < w.witness.down[h.index] || w.storageFault() && w.random.IntN(4) == 0:
		return lease.StorageResponse{Fault: "I/O error"}
	case d.id == lease.StorageID{}:
		return lease.StorageResponse{Fault: "not initialised"}
	}
	visible := maps.Clone(d.blocks)
	maps.Copy(visible, d.shown)
	resp := lease.StorageResponse{StorageID: d.id}
	for _, at := range req.Read {
		resp.Blocks = append(resp.Blocks, visible[at])
	}
	return resp
}

// breakWitness makes the storage fail or hang for one or two hosts.
func (w *world) breakWitness() {
	until, state, what := min(w.now()+w.between(0, 3*length), w.mended), &w.witness.down, "fails"
	if w.random.IntN(2) == 0 {
		state, what = &w.witness.hung, "hangs"
	}
	for _, h := range []*host{w.any(), w.any()} {
		w.logf("%s: the storage %s until %v", h.name, what, until)
		state[h.index] = until
	}
}

// checkOneSuccessor checks that a race and a change never decide different sets of one version.
func (w *world) checkOneSuccessor(h *host) {
	set := h.disk.head.Set
	if h.disk.head.Sealed {
		set = h.disk.head.Next
	}
	if known, decided := w.witness.sets[set.Version]; decided && !w.witness.restored && !slices.Equal(known, set.Members) {
		w.fail("two-sets", "set %d has the members %v, and at %s %v", set.Version, names(known), h.name, names(set.Members))
	}
	w.witness.sets[set.Version] = set.Members
}

// checkRace checks a request that a voter has carried out.
func (w *world) checkRace(h *host, q *lease.Request, a *lease.Response) {
	w.checkOneSuccessor(h)
	if stored := max(h.disk.head.Set.Version, h.disk.head.Next.Version); q.Kind == lease.Win && a.Set.Version > stored {
		w.fail("win-not-stored", "the voter of %s reports set %d, and has stored %d", h.name, a.Set.Version, stored)
	}
	switch {
	case q.Kind == lease.Concede && a.Verdict == lease.Yes:
		w.witness.conceded[seat{voter: a.StorageID, set: q.Set}] = true
	case q.Kind == lease.Bid && a.Verdict == lease.Yes && w.witness.conceded[seat{voter: a.StorageID, set: q.Set}]:
		w.fail("broken-promise", "%s bids in a race that it has conceded", h.name)
	case q.Kind == lease.Choose && a.Verdict == lease.Yes && !w.calm && (w.kind == changing || w.kind == faulty) && w.random.IntN(8) == 0:
		w.at(w.now(), func() { w.isolateFor(h, min(2*length, w.mended-w.now())) }) // after its response, and before the Seal
	case q.Kind == lease.Win && a.Verdict == lease.Moved && w.witness.winners[q.Set] == "":
		w.logf("%s wins the race for set %d", h.name, q.Set)
		w.witness.winners[q.Set] = h.name
		if w.tolerance > 0 {
			w.fail("raced-in-a-stall", "%s continues alone, with a tolerance of %v", h.name, w.tolerance)
		}
	}
}
