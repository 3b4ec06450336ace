package mirror

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// What operators change about a mirror.

// Create is the record of a new mirror: the copy of one node counts, whatever it has, and the others are
// made equal to it. IDs are the mirror's, and one for each copy in the order of the nodes.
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

// Add has a node make a new copy, on a disk that has none. It replaces the one that the node had.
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
	r.forgetDifferences()
	return nil
}

// Accept has the disk go on from a copy that is out of date, because all good ones are lost. These are
// set aside: if one comes back, it has what no other copy has. So are those that are less out of date.
func (r *Record) Accept(node string, now time.Time) error {
	own := r.Of(node)
	switch {
	case own == nil || own.New:
		return fmt.Errorf("%s has no replica", node)
	case own.Good:
		return fmt.Errorf("the replica of %s is up to date: nothing has to be accepted", node)
	}
	for i := range r.Copies {
		// The dirty bitmaps may not cover how they differ from this one. That of a new copy is all set.
		r.Copies[i].Full = !r.Copies[i].New
		if c := &r.Copies[i]; c.Good {
			c.Good, c.Aside, c.Since = false, true, now.Unix()
		} else if c.Since > own.Since {
			c.Aside = true
		}
	}
	own.Good, own.Aside, own.Mixed, r.Clean = true, false, false, false
	own.Generation, own.Full = 0, false
	return nil
}

// Demote marks a good copy as out of date if its header has a stale generation, so that it can be
// accepted. It reports whether it did.
func (r *Record) Demote(node string, header uint64) bool {
	own := r.Of(node)
	if own == nil || !own.Good || !r.Stale(own, header) {
		return false
	}
	own.Good, own.Since = false, 0
	return true
}

// Discard gives up what only a copy has that was set aside. It is made equal then.
func (r *Record) Discard(node string) error {
	c := r.Of(node)
	if c == nil || !c.Aside {
		return fmt.Errorf("the replica of %s is not set aside", node)
	}
	c.Aside = false
	return nil
}

// Remove ends a copy for good. What is on the disk of its node stays there, and is of no use any more.
func (r *Record) Remove(node string) error {
	c := r.Of(node)
	switch {
	case c == nil:
		return fmt.Errorf("%s has no replica", node)
	case c.Good && len(r.good()) == 1:
		return fmt.Errorf("%s has the only up-to-date replica", node)
	}
	r.Copies = slices.DeleteFunc(slices.Clone(r.Copies), func(c Replica) bool { return c.Node == node })
	r.forgetDifferences()
	return nil
}

// Loss says what is lost with Accept.
func (r *Record) Loss(node string) string {
	own, good := r.Of(node), r.good()
	if own == nil {
		return node + " has no replica"
	}
	mixed := ""
	if own.Mixed {
		mixed = ". " + node + " may have been interrupted during a resync: then its replica is an inconsistent mix of old and new blocks. Check the file system and the data"
	}
	if good == nil {
		return "the voters that knew which replica is the newest are lost. If another replica is newer than that of " + node + ", its additional writes are not used; the other replicas are set aside" + mixed
	}
	since := "from an unknown time"
	if own.Since != 0 {
		since = "from " + time.Unix(own.Since, 0).Format(time.DateTime)
	}
	loss := fmt.Sprintf("the replica of %s is %s. Later writes exist only on %s, whose data will be set aside", node, since, strings.Join(good, " and "))
	for _, c := range r.Copies {
		if !c.Good && !c.Aside && c.Since > own.Since {
			loss += fmt.Sprintf(". The replica of %s is newer, from %s, and is also set aside: less is lost if you accept that one", c.Node, time.Unix(c.Since, 0).Format(time.DateTime))
		}
	}
	return loss + mixed
}

// Change is what an operator wants of one copy, or of the whole mirror. Who has the disk makes it while that is in use.
type Change struct {
	Upgrade bool   // as with Record.Upgrade; the other fields are empty
	Node    string // empty: nothing is wanted of a copy
	// ID is that of a new copy, as with Add. Empty: what only the old one has is given up, as with Discard.
	ID        string
	Overwrite bool
	Remove    bool  // the copy ends for good
	Size      int64 // as with Record.Grow; the other fields are empty
	// Verify is the time for Record.StartVerify, in seconds since 1970. It must differ from Verify.Began of
	// the record.
	Verify     int64
	Keep       string
	StopVerify bool
}

// Made reports whether a record has the change.
func (c *Change) Made(r *Record) bool {
	now := r.Of(c.Node)
	switch {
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

// Make changes a record.
func (c *Change) Make(r *Record) error {
	switch {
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
		return r.Add(c.Node, c.ID, c.Overwrite)
	}
	return r.Discard(c.Node)
}
