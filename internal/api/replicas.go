package api

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"srr/internal/service"
)

// Mirror is a disk that is replicated on several nodes and moves with its service.
type Mirror struct {
	// Holder: the responding node is the primary and reports the current state of each replica. Other nodes know from
	// the voters which replicas are good, and since when the others are not.
	Holder bool `json:"holder"`
	// ProgressFrom is the primary from which a non-primary has polled the progress; missing: it has no progress data.
	ProgressFrom string `json:"progress_from,omitempty"`
	SizeBytes    int64  `json:"size_bytes,omitempty"`
	// Format is the on-disk format: 1, or 2 after srrctl mirror upgrade; missing: there is no record.
	Format int `json:"format,omitempty"`
	// ExternalMetadata: the replicas have their metadata in a file or on another device, so that a device can be adopted.
	ExternalMetadata bool `json:"external_metadata,omitempty"`
	// Unheard: the responding node has no information about the mirror from the voters yet.
	Unheard bool `json:"unheard,omitempty"`
	// Unrecorded: the voters have no record of the mirror, but the responding node's device holds a replica.
	Unrecorded bool         `json:"unrecorded,omitempty"`
	Copies     []MirrorCopy `json:"copies"` // the replicas; empty without Unheard or Unrecorded: the mirror was never created
	// Device and Metadata are as configured on the responding node.
	Device   string `json:"device,omitempty"`
	Metadata string `json:"metadata,omitempty"`
	// Follower is the host that keeps a distant copy; missing: there is none.
	Follower *Follower `json:"follower,omitempty"`
	// Following: the responding node's device follows another site.
	Following bool `json:"following,omitempty"`
	// FollowingNode is set at a recovery site: the device of that node follows another site, and the disk starts only
	// after srrctl follow promote there.
	FollowingNode string `json:"following_node,omitempty"`
	// Superseded: the site of the follower has taken over, and the replicas are set aside until one is accepted or restored.
	Superseded bool `json:"superseded,omitempty"`
	// RestoringNode has the replica to which a restore from the follower has begun; missing: none has.
	RestoringNode string `json:"restoring_node,omitempty"`
	// Reconnects counts how often the kernel's device has lost its connection since the primary opened it. Only with Holder.
	Reconnects uint64 `json:"reconnects,omitempty"`
	// Verification is the running or the last verification; missing: there was none.
	Verification *Verification `json:"verification,omitempty"`
	// NextVerification is when the next verification is due, by the responding node's interval; missing: none is
	// scheduled.
	NextVerification time.Time `json:"next_verification,omitzero"`
}

// MirrorCopy is the replica of one node.
type MirrorCopy struct {
	Node  string `json:"node"`
	State string `json:"state"` // good, catching up, out of date, incomplete, set aside
	// Since is when a replica that is not good was last up to date; missing: never.
	Since   time.Time `json:"since,omitzero"`
	Problem string    `json:"problem,omitempty"` // why it is not good
	// CopiedBytes of ToCopyBytes have been compared or copied by the running or the last resync, which has
	// sent SentBytes for that. MissedBytes were written while the replica was away. Nodes other than the
	// primary have them only while the replica is not good.
	CopiedBytes int64 `json:"copied_bytes,omitempty"`
	ToCopyBytes int64 `json:"to_copy_bytes,omitempty"`
	SentBytes   int64 `json:"sent_bytes,omitempty"`
	MissedBytes int64 `json:"missed_bytes,omitempty"`
	// LeftSeconds is the remaining time at the recent rate; missing: unknown.
	LeftSeconds float64 `json:"left_seconds,omitempty"`
	// SlowSeconds is how far the replica's responses lag behind the others, if writes keep waiting for it. Only the
	// primary reports it.
	SlowSeconds float64 `json:"slow_seconds,omitempty"`
	// Unconfirmed: the replica has missed no write, so its state is good, but its node is not heard, or cannot start
	// from it. It provides no redundancy.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

// UpToDate reports whether the replica has every write, and its node is heard.
func (c *MirrorCopy) UpToDate() bool { return c.State == CopyGood && !c.Unconfirmed }

// The states of a replica.
const (
	CopyGood       = "good"        // it has every acknowledged write
	CopyCatchingUp = "catching up" // a resync is running
	CopyOutOfDate  = "out of date"
	CopyIncomplete = "incomplete" // its initial resync never completed
	CopySetAside   = "set aside"  // it has writes that no other replica has, and receives no more
)

// Good counts the replicas that are up to date.
func (m *Mirror) Good() (n int) {
	for i := range m.Copies {
		if m.Copies[i].UpToDate() {
			n++
		}
	}
	return n
}

// Marks returns one character per replica, such as [U?_]: up to date, unconfirmed, neither. Replicas that differ are all
// unconfirmed, since it is not known which is right.
func (m *Mirror) Marks() string {
	var b strings.Builder
	for i := range m.Copies {
		switch c := &m.Copies[i]; {
		case c.UpToDate() && m.Differences() == "":
			b.WriteByte('U')
		case c.Unconfirmed, c.UpToDate():
			b.WriteByte('?')
		default:
			b.WriteByte('_')
		}
	}
	return "[" + b.String() + "]"
}

// Of returns the replica of a node, or nil.
func (m *Mirror) Of(node string) *MirrorCopy {
	if i := slices.IndexFunc(m.Copies, func(c MirrorCopy) bool { return c.Node == node }); i >= 0 {
		return &m.Copies[i]
	}
	return nil
}

// Summary returns the replica's state with the progress of its resync.
func (c *MirrorCopy) Summary() string {
	if c.Unconfirmed {
		return "unconfirmed"
	}
	words := c.State
	if c.State == CopyCatchingUp && c.ToCopyBytes > 0 {
		words += fmt.Sprintf(" %d %%", Percent(c.CopiedBytes, c.ToCopyBytes))
	}
	if c.State == CopyCatchingUp && c.LeftSeconds > 0 {
		words += ", " + Estimate(c.LeftSeconds) + " left"
	}
	return words
}

// Estimate formats an approximate duration, rounded up.
func Estimate(seconds float64) string {
	switch {
	case seconds <= 59:
		return fmt.Sprintf("%.0f s", math.Ceil(seconds))
	case seconds <= 119*60:
		return fmt.Sprintf("%.0f min", math.Ceil(seconds/60))
	}
	return fmt.Sprintf("%.0f h", math.Ceil(seconds/3600))
}

// Lacks returns the condition that a mirrored disk of the unit waits for on the responding node, or "".
func (s *Snapshot) Lacks(u service.Unit) string {
	for i := range s.Services {
		svc := &s.Services[i]
		if own := svc.On(s.RouterID); svc.Unit() == u && own != nil && own.Lacks != "" {
			return svc.Name + " " + own.Lacks
		}
	}
	return ""
}

// OldCopy returns a stale replica that keeps the unit from running on a node, and the service it belongs to. Both are
// nil if the responding node knows of none.
func (s *Snapshot) OldCopy(u service.Unit, node string) (*Service, *MirrorCopy) {
	for i := range s.Services {
		if svc := &s.Services[i]; svc.Mirror != nil && svc.Unit() == u {
			if c := svc.Mirror.Of(node); c != nil && c.State != CopyGood {
				return svc, c
			}
		}
	}
	return nil, nil
}

func (s *Snapshot) NodeNamed(name string) *Node {
	if i := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.Name == name }); i >= 0 {
		return &s.Nodes[i]
	}
	return nil
}
