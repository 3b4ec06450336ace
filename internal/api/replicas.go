package api

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"srr/internal/service"
)

// Mirror is a disk that follows its service, and of which several nodes have a copy.
type Mirror struct {
	// Holder: the answering node has the disk, and says how each copy is now. Another one
	// knows from the voters which copies are good, and since when others are not.
	Holder bool `json:"holder"`
	// ProgressFrom is the primary from which another node has polled the progress; missing: it has none.
	ProgressFrom string `json:"progress_from,omitempty"`
	SizeBytes    int64  `json:"size_bytes,omitempty"`
	// Format is the on-disk format: 1, or 2 after srrctl mirror upgrade; missing: there is no record.
	Format int `json:"format,omitempty"`
	// Unheard: the voters have not told the answering node anything about it yet.
	Unheard bool `json:"unheard,omitempty"`
	// Unrecorded: the voters have no record of it, but the device of the answering node holds a replica.
	Unrecorded bool         `json:"unrecorded,omitempty"`
	Copies     []MirrorCopy `json:"copies"` // none, and neither Unheard nor Unrecorded: the mirror was never created
	// Verification is the running or the last one; missing: there was none.
	Verification *Verification `json:"verification,omitempty"`
	// NextVerification is when the next one is due, by the interval of the answering node; missing: none is scheduled.
	NextVerification time.Time `json:"next_verification,omitzero"`
}

// MirrorCopy is the copy of one node.
type MirrorCopy struct {
	Node  string `json:"node"`
	State string `json:"state"` // good, catching up, out of date, incomplete, set aside
	// Since is when a copy that is not good had everything for the last time; missing: never.
	Since   time.Time `json:"since,omitzero"`
	Problem string    `json:"problem,omitempty"` // why it is not good
	// CopiedBytes of ToCopyBytes have been compared or copied by the running or the last resync, which has
	// sent SentBytes for that. MissedBytes were written while the replica was away. Nodes other than the
	// primary have them only while the replica is not good.
	CopiedBytes int64 `json:"copied_bytes,omitempty"`
	ToCopyBytes int64 `json:"to_copy_bytes,omitempty"`
	SentBytes   int64 `json:"sent_bytes,omitempty"`
	MissedBytes int64 `json:"missed_bytes,omitempty"`
	// LeftSeconds is how long it still takes, at the recent rate; missing: nobody knows.
	LeftSeconds float64 `json:"left_seconds,omitempty"`
	// SlowSeconds is how much later than the others it answers, if writes keep waiting for it. Only the primary knows.
	SlowSeconds float64 `json:"slow_seconds,omitempty"`
	// Unconfirmed: it has missed no write, so its state is good, but its node is not heard. It is no redundancy.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

// UpToDate reports whether the replica has every write, and its node is heard.
func (c *MirrorCopy) UpToDate() bool { return c.State == CopyGood && !c.Unconfirmed }

// The states of a copy.
const (
	CopyGood       = "good"        // it has every acknowledged write
	CopyCatchingUp = "catching up" // it gets what it lacks
	CopyOutOfDate  = "out of date"
	CopyIncomplete = "incomplete" // it never had everything
	CopySetAside   = "set aside"  // it has what no other copy has, and nobody writes to it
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

// Marks has a letter for each copy, such as [U?_]: up to date, unconfirmed, neither.
func (m *Mirror) Marks() string {
	var b strings.Builder
	for i := range m.Copies {
		switch c := &m.Copies[i]; {
		case c.UpToDate():
			b.WriteByte('U')
		case c.Unconfirmed:
			b.WriteByte('?')
		default:
			b.WriteByte('_')
		}
	}
	return "[" + b.String() + "]"
}

// Of is the copy of a node; nil: it has none.
func (m *Mirror) Of(node string) *MirrorCopy {
	if i := slices.IndexFunc(m.Copies, func(c MirrorCopy) bool { return c.Node == node }); i >= 0 {
		return &m.Copies[i]
	}
	return nil
}

// Summary are its state, and how far it is.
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

// Estimate words a time that was only estimated.
func Estimate(seconds float64) string {
	switch {
	case seconds <= 59:
		return fmt.Sprintf("%.0f s", math.Ceil(seconds))
	case seconds <= 119*60:
		return fmt.Sprintf("%.0f min", math.Ceil(seconds/60))
	}
	return fmt.Sprintf("%.0f h", math.Ceil(seconds/3600))
}

// Lacks says what a mirrored disk of the unit waits for on the answering node; empty: nothing.
func (s *Snapshot) Lacks(u service.Unit) string {
	for i := range s.Services {
		svc := &s.Services[i]
		if own := svc.On(s.RouterID); svc.Unit() == u && own != nil && own.Lacks != "" {
			return svc.Name + " " + own.Lacks
		}
	}
	return ""
}

// OldCopy is the copy on a node without which the unit cannot run there, and whose disk that is; nil:
// as far as the answering node knows, none lacks anything.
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
