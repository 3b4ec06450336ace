package mirror

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Record is what the voters keep of a mirror, beside the lease of its service. Only who has that
// lease changes it.
type Record struct {
	Mirror string    `json:"mirror"` // its identity, which each copy has in its header
	Size   int64     `json:"size"`   // of the disk
	Copies []Replica `json:"copies"` // new ones come last
	// Clean: the last holder has given the disk back with nothing open, and all good copies were
	// equal. Otherwise a write may have come to some of them only.
	Clean bool `json:"clean,omitempty"`
	// Make is the file system that the first holder makes.
	Make string `json:"make,omitempty"`
	// Losses is how often most voters had been lost for ever when it was written, see After.
	Losses uint64 `json:"losses,omitempty"`
	// Upgraded is the first generation of format 2; 0: the mirror has format 1.
	Upgraded uint64 `json:"v2,omitempty"`
	// Fresh is where the range begins that the disk has grown by, and that is not equal on all replicas yet; 0:
	// there is none. Only blocks that were never written differ there.
	Fresh int64 `json:"fresh,omitempty"`
	// Resize: the file system has not followed the last growth yet.
	Resize bool   `json:"resize,omitempty"`
	Verify Verify `json:"verify,omitzero"`
}

// MaxRecord is the longest record that the voters take.
const MaxRecord = 1024

var errRecordSize = fmt.Errorf("the record of the mirror would exceed %d bytes, with so many replicas and such long node names: remove a replica", MaxRecord)

// Replica is what is known of one copy.
type Replica struct {
	Node string `json:"node"`
	ID   string `json:"id"` // another one for each disk
	// Good: it has every write that was acknowledged.
	Good bool `json:"good,omitempty"`
	// Since is when it had everything for the last time, in seconds since 1970; 0: never.
	Since int64 `json:"since,omitempty"`
	// New: it is still to be made on the disk of its node, whatever is there with Overwrite.
	New       bool `json:"new,omitempty"`
	Overwrite bool `json:"overwrite,omitempty"`
	// Aside: it has what no other copy has. Nobody writes to it until an operator gives that up.
	Aside bool `json:"aside,omitempty"`
	// Mixed: it may have begun to catch up since it was good. Then it has old and new blocks, as the
	// disk never had them.
	Mixed bool `json:"mixed,omitempty"`
	// Generation is one that its header has reached; 0: unknown.
	Generation uint64 `json:"gen,omitempty"`
	// Full: the dirty bitmaps do not cover what it lacks, so its next resync is a full one.
	Full bool `json:"full,omitempty"`
}

// Stale reports whether a replica whose header has that generation is older than the voters know it, as
// after a restored snapshot. A missing generation proves nothing, unless the replica had format 2.
func (r *Record) Stale(c *Replica, header uint64) bool {
	return header < c.Generation && (header != 0 || r.converted(c))
}

// Parse reads a record. Without any data the mirror was never created.
func Parse(data string) (r Record, err error) {
	if data == "" {
		return Record{}, ErrNotCreated
	}
	if err := json.Unmarshal([]byte(data), &r); err != nil {
		return Record{}, fmt.Errorf("the voters' record of the mirror is invalid: %w", err)
	}
	if len(r.Copies) == 0 || len(r.Copies) > MaxReplicas || r.Mirror == "" {
		return Record{}, fmt.Errorf("the voters' record of the mirror is invalid: %d replicas of %q", len(r.Copies), r.Mirror)
	}
	return r, nil
}

// ErrNotCreated: nobody has created the mirror yet.
var ErrNotCreated = errors.New("the mirror was never created")

// String is what the voters keep. It leaves out a verification that does not fit.
func (r *Record) String() string {
	text := r.encode()
	if len(text) > MaxRecord {
		short := *r
		short.Verify = Verify{}
		return short.encode()
	}
	return text
}

func (r *Record) encode() string {
	b, _ := json.Marshal(r) // strings and numbers always have a form
	return string(b)
}

// After reads the record after so many losses of most voters. What they had written down last is gone
// with them: any copy may be the one that has everything, so none counts as good, and none is written to,
// before an operator has accepted one. It reports whether that is new.
func (r *Record) After(losses uint64) bool {
	if losses <= r.Losses {
		return false
	}
	r.Losses, r.Clean, r.Make = losses, false, ""
	for i := range r.Copies {
		c := &r.Copies[i]
		c.Good, c.Aside, c.Mixed, c.New, c.Overwrite = false, true, true, false, false
	}
	return true
}

// Of returns the copy of a node; nil: it has none.
func (r *Record) Of(node string) *Replica {
	if i := slices.IndexFunc(r.Copies, func(c Replica) bool { return c.Node == node }); i >= 0 {
		return &r.Copies[i]
	}
	return nil
}

// good lists the nodes whose copies are good.
func (r *Record) good() (nodes []string) {
	for _, c := range r.Copies {
		if c.Good {
			nodes = append(nodes, c.Node)
		}
	}
	return nodes
}

// clone returns a record that can be changed.
func (r *Record) clone() Record {
	c := *r
	c.Copies = slices.Clone(r.Copies)
	return c
}

// MayStart is nil if the copy of a node has every acknowledged write. Otherwise it says what that
// node waits for.
func (r *Record) MayStart(node string) error {
	if lacks := r.Lacks(node, time.Time{}); lacks != "" {
		return errors.New("it " + lacks)
	}
	return nil
}

// MayStartFrom is MayStart for a replica whose header has that generation.
func (r *Record) MayStartFrom(node string, generation uint64) error {
	if err := r.MayStart(node); err != nil {
		return err
	}
	if own := r.Of(node); r.Stale(own, generation) {
		return &StaleError{generation, own.Generation}
	}
	return nil
}

// Lacks says what the disk waits for on a node whose copy lacks something, as in "the disk waits for
// n1"; empty: nothing. Now is for people, who need no date for today.
func (r *Record) Lacks(node string, now time.Time) string {
	own, good := r.Of(node), r.good()
	from := "waits for " + strings.Join(good, " or ")
	switch {
	case own == nil:
		return "has no replica on " + node
	case own.Good:
		return ""
	case good == nil:
		return "waits for an operator to accept a replica: the voters that knew which replica is the newest are lost"
	case own.Aside:
		return from + ": the replica of " + node + " is set aside"
	case own.Since == 0:
		return from + ": the replica of " + node + " has never completed a resync"
	}
	since, form := time.Unix(own.Since, 0), "15:04"
	if since.Format(time.DateOnly) != now.Format(time.DateOnly) {
		form = "2006-01-02 15:04"
	}
	return fmt.Sprintf("%s: the replica of %s has been outdated since %s", from, node, since.Format(form))
}
