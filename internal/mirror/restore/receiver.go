// Package restore sends a point of a follower back to one replica of its stopped source. Job is the follower's side, and Receiver
// the source's. Both do their I/O through interfaces.
//
// Invariants, which hold after a crash of either side at any step:
//   - Nothing changes at the source before the state that is replaced is a pinned point, unless the operator has waived that.
//   - The replica is written only while the voters' record lets the disk start nowhere, and while its own header says that it
//     is incomplete.
//   - It counts as up to date again only when it durably has the whole point.
package restore

import (
	"errors"

	"srr/internal/mirror"
)

// Replica is the replica that is restored. Its gate has admitted the restore like a primary, so a later primary ends that.
type Replica interface {
	Head() mirror.Head
	Bitmap() mirror.DirtyBitmap
	// Do applies an op. It fails if the gate has admitted another connection.
	Do(op mirror.Op, data []byte) error
}

// Voters change the record of a disk whose lease nobody holds. After an error the change may have been made.
type Voters interface {
	Begin(mirror.Restore) error
	Complete(mirror.Restore, mirror.Restored) error
}

// Offer describes the replica to the follower. Its JSON is a wire format.
type Offer struct {
	Shape mirror.Head `json:"shape"` // the mirror, its geometry and its sector size
	// Since is a point from which the replica differs only in the regions of Changed; empty: none is known.
	Since   string             `json:"since,omitempty"`
	Changed mirror.DirtyBitmap `json:"-"`
	// IsVoid: the replica has no state worth saving, because it was never used, or holds a part of an interrupted restore.
	IsVoid bool `json:"void,omitempty"`
}

// Receiver serves one connection of a follower that has the source's consent. Only Write may be called concurrently.
type Receiver struct {
	Replica Replica
	Voters  Voters
	Record  mirror.Record // when the consent was given
	Attempt mirror.Restore
	Key     string // of the follower

	isWritable bool
}

// Offer refuses a replica that was restored from a snapshot: the newest state is on another one.
func (r *Receiver) Offer() (Offer, error) {
	h := r.Replica.Head()
	own := r.Record.Of(r.Attempt.Node)
	if r.Record.Stale(own, h.Generation) && !h.Restoring {
		return Offer{}, &mirror.StaleError{Header: h.Generation, Recorded: own.Generation, External: h.External()}
	}
	isUnused := own.New && r.Record.Adopted == ""
	o := Offer{
		Shape: mirror.Head{Mirror: h.Mirror, Geometry: h.Geometry, Sector: h.Sector}, Changed: r.Replica.Bitmap(),
		IsVoid: isUnused || h.Restoring,
	}
	if point := r.Record.Follower.Point; point.Fresh == 0 && h.Suspect == "" && r.Record.HasNewest(own.Node) {
		o.Since = point.ID
	}
	return o, nil
}

// Begin makes the replica writable.
func (r *Receiver) Begin() error {
	if err := r.Replica.Do(mirror.Op{Kind: mirror.Flush}, nil); err != nil { // The disk may have run since the offer.
		return err
	}
	if err := r.Voters.Begin(r.Attempt); err != nil {
		return err
	}
	err := r.advance(mirror.Op{Kind: mirror.Checkpoint, Restores: true})
	r.isWritable = err == nil
	return err
}

// advance flushes the replica, and stores its header with a generation that it has never had.
func (r *Receiver) advance(op mirror.Op) error {
	op.Generation = max(r.Replica.Head().Generation, r.Record.Of(r.Attempt.Node).Generation) + 1
	op.Format = r.Record.HeadFormat()
	return r.Replica.Do(op, nil)
}

var errNotBegun = errors.New("the restore has not begun")

// Write writes whole blocks. After an error the caller ends the connection.
func (r *Receiver) Write(data []byte, off int64) error {
	if !r.isWritable {
		return errNotBegun
	}
	return r.Replica.Do(mirror.Op{Kind: mirror.Resync, Off: off, Length: int64(len(data))}, data)
}

// Complete lets the disk start from the replica, which has the content of a point of that size.
func (r *Receiver) Complete(point mirror.Point, size int64) error {
	if !r.isWritable {
		return errNotBegun
	}
	r.isWritable = false
	if err := r.advance(mirror.Op{Kind: mirror.ResyncDone}); err != nil {
		return err
	}
	h := r.Replica.Head()
	return r.Voters.Complete(r.Attempt, mirror.Restored{Generation: h.Generation, Key: r.Key, Point: point, IsSmaller: size < h.Size})
}
