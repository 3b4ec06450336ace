package server

import (
	"maps"
	"slices"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// checkOwner refuses a device that holds the replica of another mirror of this node, as after two devices have swapped
// their names. No flag overrides that.
func (u *unit) checkOwner(device string) error {
	if u.process == nil {
		return nil
	}
	u.process.mu.Lock()
	units := slices.Collect(maps.Values(u.process.units))
	u.process.mu.Unlock()
	for _, other := range units {
		if other == u {
			continue
		}
		if name, owns := other.owns(device); owns {
			return mirror.FaultForeign.Errorf("%s holds the replica of the disk %s: correct device in the configuration of both, with names that survive a reboot. If that replica is not needed, remove it first with srrctl mirror remove %[2]s NODE",
				device, name)
		}
	}
	return nil
}

// owns reports whether a device has the replica of this unit, which it has not opened: an open one is in use.
func (u *unit) owns(device string) (name string, owns bool) {
	u.mu.Lock()
	w, record, node, open := u.desired, u.record, u.node, u.replica != nil
	u.mu.Unlock()
	if open {
		return "", false
	}
	r, err := mirror.Parse(record)
	unknown := err != nil // the voters may have a record all the same
	listed := func(h mirror.Head) bool { return r.Of(node) != nil && r.Of(node).ID == h.ID }
	if w.Metadata == "" {
		h, err := disk.ReadHead(device)
		return w.name(), err == nil && listed(h)
	}
	h, err := w.location().ReadHead()
	needed := err == nil && (unknown || listed(h))
	return w.name(), needed && w.location().Describes(device)
}
