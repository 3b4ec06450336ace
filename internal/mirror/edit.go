package mirror

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Changes that operators make to the record of a mirror.

// Create returns the record of a new mirror. The replica on node from is up to date, whatever it contains, and the
// others are resynced from it. id is called for the mirror, then for each replica in the order of nodes.
func Create(nodes []string, from string, size int64, make string, overwrite bool, id func() string) (Record, error) {
	if len(nodes) > MaxReplicas {
		return Record{}, fmt.Errorf("%d nodes have the disk configured: the limit is %d replicas", len(nodes), MaxReplicas)
	}
	r := Record{Mirror: id(), Size: size - size%BlockSize, Make: make}
	for _, n := range nodes {
		r.Copies = append(r.Copies, Replica{Node: n, ID: id(), New: true, Overwrite: overwrite, Good: n == from})
	}
	return r, nil
}

// Add makes a node create a new replica on a device that has none. It replaces the node's previous replica.
func (r *Record) Add(node, id string, overwrite bool) error {
	c := r.Of(node)
	switch {
	case c == nil && len(r.Copies) == MaxReplicas:
		return fmt.Errorf("the mirror already has %d replicas, which is the limit", MaxReplicas)
	case c == nil:
		r.Copies = append(r.Copies, Replica{Node: node})
		c = &r.Copies[len(r.Copies)-1]
	case c.Aside:
		return fmt.Errorf("the replica of %s is set aside, and may hold data that no other replica has: discard it first, with srrctl mirror discard SERVICE %[1]s", node)
	case c.Good && len(r.good()) == 1:
		return fmt.Errorf("%s has the only up-to-date replica: accept an older one first", node)
	}
	*c = Replica{Node: node, ID: id, New: true, Overwrite: overwrite}
	if !r.hasRoomForFollower() {
		return errRecordSize
	}
	r.forgetDifferences()
	return nil
}

// Accept promotes an outdated replica because all up-to-date ones are lost. The lost replicas are set aside: if one
// returns, it holds data that no other replica has. Replicas less outdated than the accepted one are set aside too.
func (r *Record) Accept(node string, now time.Time) error {
	own := r.Of(node)
	switch {
	case own == nil || own.New:
		return fmt.Errorf("%s has no replica", node)
	case own.Good:
		return fmt.Errorf("the replica of %s is up to date: nothing has to be accepted", node)
	case r.Restore.Node == node:
		return ErrRestoring
	}
	r.endRestore()
	if r.HasYielded(r.History) { // Otherwise the operator may not know of a promotion, whose request must still apply.
		r.BeginHistory()
	}
	for i := range r.Copies {
		// The dirty bitmaps may not cover the differences from the accepted replica. A new replica's is all set.
		r.Copies[i].Full = !r.Copies[i].New
		if c := &r.Copies[i]; c.Good {
			c.Good, c.Aside, c.Since = false, true, now.Unix()
		} else if c.Since > own.Since {
			c.Aside = true
		}
	}
	own.Good, own.Aside, own.Mixed, r.Clean = true, false, false, false
	own.Generation, own.Full = 0, false
	r.Follower.Point = Point{} // its dirty bitmap does not cover the changes since that
	return nil
}

// Demote marks an up-to-date replica as outdated if its header has a stale generation, so that it can be accepted. It
// reports whether it did.
func (r *Record) Demote(node string, header uint64) bool {
	own := r.Of(node)
	if own == nil || !own.Good || !r.Stale(own, header) {
		return false
	}
	own.Good, own.Since = false, 0
	return true
}

// SetAside protects a replica that has been written to in another history, and prepares the record for the recovery that
// merges the histories. The only up-to-date replica stays so: then this history has no writes that it lacks.
func (r *Record) SetAside(node string, losses uint64) {
	r.Losses = losses
	c := r.Of(node)
	if c == nil || c.New || c.Good && len(r.good()) == 1 {
		return
	}
	c.Good = false
	c.WasGood = false
	c.Held = false
	c.Aside = true
	c.Full = true
}

// Discard gives up the data unique to a replica that was set aside. The replica is then resynced.
func (r *Record) Discard(node string) error {
	c := r.Of(node)
	if c == nil || !c.Aside {
		return fmt.Errorf("the replica of %s is not set aside", node)
	}
	if r.good() == nil {
		return fmt.Errorf("no replica is up to date, so that of %s may be the newest: accept one first, with srrctl mirror accept SERVICE NODE", node)
	}
	c.Aside = false
	return nil
}

// Remove drops a replica permanently. Its data stay on the node's device, but cannot be used any more.
func (r *Record) Remove(node string) error {
	c := r.Of(node)
	switch {
	case c == nil:
		return fmt.Errorf("%s has no replica", node)
	case c.Good && len(r.good()) == 1:
		return fmt.Errorf("%s has the only up-to-date replica", node)
	case len(r.Copies) == 1:
		return fmt.Errorf("%s has the only replica", node)
	}
	r.Copies = slices.DeleteFunc(slices.Clone(r.Copies), func(c Replica) bool { return c.Node == node })
	r.forgetDifferences()
	return nil
}

// Loss describes the data that Accept would lose.
func (r *Record) Loss(node string) string {
	own, good := r.Of(node), r.good()
	if own == nil {
		return node + " has no replica"
	}
	mixed := ""
	if own.Mixed {
		mixed = ". " + node + " may have been interrupted during a resync: then its replica is an inconsistent mix of old and new blocks. Check the file system and the data"
	}
	if r.Superseded {
		loss := "the disk " + SupersededText + ". What was written there is not on this replica, and both sites serve unless you stop the other"
		if last := r.LastGood(); !own.WasGood && last != nil {
			loss += ". The replica of " + node + " was outdated before: prefer that of " + strings.Join(last, " or ")
		}
		return loss + mixed
	}
	if r.Restore.Node != "" {
		return "this gives up the restore to " + r.Restore.Node + ". The disk continues from what " + node + " had before it" + mixed
	}
	if good == nil {
		return "the voters that knew which replica is the newest are lost. If another replica is newer than that of " + node + ", its additional writes are not used; the other replicas are set aside" + mixed
	}
	if own.Aside {
		return fmt.Sprintf("the replica of %s was set aside, and lacks the writes that only %s has received, whose data will be set aside instead%s", node, strings.Join(good, " and "), mixed)
	}
	since := "from an unknown time"
	if own.Since != 0 {
		since = "from " + time.Unix(own.Since, 0).Format(time.DateTime)
	}
	where := "only on"
	if r.Follower.IsEnrolled() {
		where = "on"
	}
	loss := fmt.Sprintf("the replica of %s is %s. Later writes exist %s %s, whose data will be set aside", node, since, where, strings.Join(good, " and "))
	for _, c := range r.Copies {
		if !c.Good && !c.Aside && c.Since > own.Since {
			loss += fmt.Sprintf(". The replica of %s is newer, from %s, and is also set aside: less is lost if you accept that one", c.Node, time.Unix(c.Since, 0).Format(time.DateTime))
		}
	}
	return loss + mixed
}

// Change is an operator's change to one replica or to the whole mirror. While the disk is in use, the primary applies
// it.
type Change struct {
	Upgrade bool   // as with Record.Upgrade; the other fields are empty
	Node    string // empty: no replica is affected
	// ID identifies a new replica, as with Add. If empty, the existing replica's data are discarded, as with Discard.
	ID        string
	Overwrite bool
	DRBD      uint64 // as in Replica
	Remove    bool   // as with Record.Remove
	Size      int64  // as with Record.Grow; the other fields are empty
	// Verify is the time for Record.StartVerify, in seconds since 1970. It must differ from Verify.Began of
	// the record.
	Verify     int64
	Keep       string
	StopVerify bool
	// Losses is the argument of Record.SetAside for Node; 0: this is another change.
	Losses   uint64
	Follower FollowerChange // the other fields are empty
}

// Made reports whether a record has the change.
func (c *Change) Made(r *Record) bool {
	now := r.Of(c.Node)
	switch {
	case c.Follower != FollowerChange{}:
		return c.Follower.made(&r.Follower)
	case c.Losses != 0:
		return r.Losses >= c.Losses
	case c.Upgrade:
		return r.Format() == LatestFormat
	case c.Size != 0:
		return r.Size > c.Size-BlockSize
	case c.Verify != 0:
		return r.Verify.Began == c.Verify
	case c.StopVerify:
		return !r.Verify.Running()
	case c.Remove:
		return now == nil
	case c.ID != "":
		return now != nil && now.ID == c.ID
	}
	return now == nil || !now.Aside
}

// Make applies the change to a record.
func (c *Change) Make(r *Record) error {
	switch {
	case c.Follower != FollowerChange{}:
		return c.Follower.apply(r)
	case c.Losses != 0:
		r.SetAside(c.Node, c.Losses)
		return nil
	case c.Upgrade:
		r.Upgrade()
		return nil
	case c.Size != 0:
		return r.Grow(c.Size)
	case c.Verify != 0:
		return r.StartVerify(time.Unix(c.Verify, 0), c.Keep)
	case c.StopVerify:
		r.StopVerify()
		return nil
	case c.Remove:
		return r.Remove(c.Node)
	case c.ID != "":
		if err := r.Add(c.Node, c.ID, c.Overwrite); err != nil {
			return err
		}
		r.Of(c.Node).DRBD = c.DRBD
		return nil
	}
	return r.Discard(c.Node)
}
