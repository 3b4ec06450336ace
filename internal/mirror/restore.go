package mirror

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file has the changes of the record in a restore from the follower; package restore has their order.

// Restore is the record's entry for a restore that has begun and is not complete. Its zero value means that there is none.
type Restore struct {
	Node    string `json:"node"` // whose replica is written
	Attempt uint64 `json:"try"`  // the connection that has begun it last; no other may complete it
}

// ErrRestoring reports a replica that holds only a part of a follower's point.
var ErrRestoring = errors.New("its restore from the follower is not complete")

// MayRestore returns why the replica of a node cannot receive a point, or nil. It must have the newest state, because that is
// the one which the follower saves.
func (r *Record) MayRestore(node string) error {
	own := r.Of(node)
	newest := r.LastGood()
	switch {
	case own == nil:
		return fmt.Errorf("%s has no replica: give the command on a node that has one", node)
	case own.Follows():
		return fmt.Errorf("the device of %s follows another site", node)
	case r.Restore.Node == node, own.Good, own.WasGood:
		return nil
	case r.Restore.Node != "":
		return fmt.Errorf("a restore to %s has begun: repeat it there. If %[1]s is lost, first run srrctl mirror accept SERVICE %s", r.Restore.Node, node)
	case newest != nil:
		return fmt.Errorf("the replica of %s is outdated: give the command on %s. If that is lost, first run srrctl mirror accept SERVICE %[1]s",
			node, strings.Join(newest, " or "))
	}
	return nil
}

// HasNewest reports whether a node's replica has the newest state, or had it before its restore began. Only then does
// its dirty bitmap cover its differences from the follower's point, and from the other replicas.
func (r *Record) HasNewest(node string) bool {
	own := r.Of(node)
	if r.Restore.Node == node {
		return own != nil && own.Held
	}
	return slices.Contains(r.LastGood(), node)
}

// BeginRestore sets all replicas aside, so that the disk starts nowhere. The others keep the state from before the restore.
func (r *Record) BeginRestore(attempt Restore, now time.Time) error {
	if err := r.MayRestore(attempt.Node); err != nil {
		return err
	}
	hasNewest := r.HasNewest(attempt.Node)
	for i := range r.Copies {
		c := &r.Copies[i]
		if c.Good {
			c.Since = now.Unix()
		}
		c.Held = c.Held || !c.Aside || c.WasGood
		c.WasGood = false
		c.Good = false
		c.Aside = true
	}
	own := r.Of(attempt.Node)
	own.Mixed = true
	own.Held = hasNewest
	r.Restore = attempt
	r.Clean = false
	return nil
}

// Restored describes a replica that has the whole point.
type Restored struct {
	Generation uint64 // of its header
	Key        string // of the follower, which is admitted
	Point      Point  // has the content of the replica
	IsSmaller  bool   // the point is smaller than the disk
}

// CompleteRestore continues from the restored replica. Those that only the restore has set aside are resynced from it.
func (r *Record) CompleteRestore(attempt Restore, result Restored) error {
	own := r.Of(attempt.Node)
	if own == nil || r.Restore != attempt {
		return errors.New("another replica was accepted meanwhile, or another restore has begun")
	}
	wasNewest := r.HasNewest(attempt.Node)
	for i := range r.Copies {
		c := &r.Copies[i]
		c.Aside = c.Aside && !c.Held
		c.Full = c.Full || !wasNewest
	}
	r.endRestore()
	r.BeginHistory()
	*own = Replica{Node: own.Node, ID: own.ID, Good: true, Generation: result.Generation}
	r.Make = ""
	r.Resize = r.Resize || result.IsSmaller
	r.Follower.Key = result.Key
	r.Follower.Expires = 0
	r.Follower.Point = result.Point
	r.Follower.Point.Fresh = r.Fresh
	return nil
}

// endRestore leaves the replicas set aside until an operator discards them.
func (r *Record) endRestore() {
	r.Restore = Restore{}
	for i := range r.Copies {
		r.Copies[i].Held = false
	}
}
