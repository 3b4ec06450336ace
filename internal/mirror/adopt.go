package mirror

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
)

// Adoption rebuilds a record from the headers of replicas, after all voters lost their state or the
// service was renamed. These headers carry epochs of leases that the voters do not know, and the gate would
// refuse every new lease as superseded. Lowering an epoch in place would readmit former primaries, so the
// mirror and its replicas get new identities, under which epochs start again. No former primary and no
// former record matches them.
//
// The record needs no field for that, which an older primary would drop: the new ID of a replica is a hash
// of the new mirror and its old header, so each node recognizes by itself that its header is to be relabeled.

// originLength is how much of its identity a mirror keeps through adoptions.
const originLength = 8

func origin(mirror string) string { return mirror[:min(len(mirror), originLength)] }

// Related reports whether two headers belong to the same disk, before or after any adoption or growth.
func (h *Head) Related(other *Head) bool {
	return origin(h.Mirror) == origin(other.Mirror)
}

func adoptedID(mirror string, h *Head) string {
	sum := sha256.Sum256([]byte(mirror + " " + h.Mirror + " " + h.ID))
	return hex.EncodeToString(sum[:8])
}

// Adopt returns a record in which the replica of one node is up to date, and those related to it are set
// aside. Heads are by node, and have that one; fresh is a random identity.
func Adopt(node string, heads map[string]Head, fresh string) (Record, error) {
	own := heads[node]
	r := Record{Mirror: origin(own.Mirror) + fresh[len(origin(fresh)):], Size: own.Size, Pad: own.Pad, Sector: own.Sector}
	if own.Format == LatestFormat {
		r.Upgrade()
	}
	for _, n := range slices.Sorted(maps.Keys(heads)) {
		if h := heads[n]; h.Related(&own) {
			other := n != node
			r.Copies = append(r.Copies, Replica{Node: n, ID: adoptedID(r.Mirror, &h), Good: !other, Aside: other, Mixed: other, Full: other})
		}
	}
	if len(r.Copies) > MaxReplicas {
		return Record{}, fmt.Errorf("%d nodes have a replica, and the limit is %d: remove the service from the configuration of the others", len(r.Copies), MaxReplicas)
	}
	return r, nil
}

// Relabel returns the header that a replica is to have, if this record has adopted it as that of the node.
func (r *Record) Relabel(node string, h Head) (Head, bool) {
	own := r.Of(node)
	if own == nil || own.ID != adoptedID(r.Mirror, &h) {
		return h, false
	}
	h.Mirror, h.ID, h.Epoch, h.Synced = r.Mirror, own.ID, 0, Position{}
	return h, true
}

// Lists reports whether a header is that of the replica which the record has for the node.
func (r *Record) Lists(node string, h Head) bool {
	h, _ = r.Relabel(node, h)
	own := r.Of(node)
	return own != nil && h.Mirror == r.Mirror && h.ID == own.ID
}
