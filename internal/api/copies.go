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

// refuseOld refuses a move to a node whose copy of a disk lacks something, and says how long that
// still takes. The core would refuse it, too, and does not know that.
func (s *Snapshot) refuseOld(c *Command) error {
	to := s.NodeTitle(c.Node)
	switch u := s.Unit(c.Unit); {
	case c.Verb == Start && u != nil && !u.Stopped():
		to = s.Node
	case c.Verb != Move:
		return nil
	}
	svc, old := s.OldCopy(c.Unit, to)
	if old == nil {
		return nil
	}
	r := &Refusal{
		Rule: "out-of-date", Text: fmt.Sprintf("the replica of %s on %s is %s; until it is up to date, %s cannot run there", svc.Name, to, old.Summary(), c.Unit),
		Advice: "srrctl show " + svc.Name + " has the progress",
	}
	switch on := svc.Running(); {
	case len(on) == 0:
		r.Advice = "srrctl explain " + svc.Name + " shows what it waits for"
	case old.State == CopyCatchingUp:
		r.Advice = fmt.Sprintf("srrctl mirror wait %s %s returns when it is", svc.Name, to)
	case !svc.Mirror.Holder && svc.Mirror.ProgressFrom == "":
		r.Advice = fmt.Sprintf("%s is the primary, and only it shows the progress: srrctl show %s", on[0].Title(), svc.Name)
	}
	return r
}

// copyProblems are those of the copies of a disk. One node tells the others of them, and that may be
// one that has no copy: it knows what each node says of its own.
func (v *sight) copyProblems(svc *Service) (p []problem) {
	m := svc.Mirror
	add := func(text string, r remedy) {
		p = append(p, problem{Problem: newProblem(Warning, svc.Name, text, time.Time{}, r)})
	}
	if m == nil || m.Unheard {
		if old := svc.which(func(i *Instance) bool { return v.reached(i) && i.Has(FlagOutOfDate) }); len(old) > 0 {
			add("no up-to-date replica of the disk on "+titles(old, " and "), advise(v.onHaving(svc.Unit(), "srrctl show "+svc.Name)))
		}
		return p
	}
	if len(m.Copies) == 0 {
		if len(svc.Instances) == 1 && !m.Unrecorded {
			add("configured on "+svc.Instances[0].Title()+" only: a mirrored disk needs a second node", advise("configure it there, too; then: srrctl mirror create "+svc.Name))
		}
		return p
	}
	for i := range svc.Instances {
		if inst := &svc.Instances[i]; v.reached(inst) && m.Of(inst.Title()) == nil {
			add("no replica on "+inst.Title()+", so it cannot run there", addReplicaAction(svc.Name, inst.Title()).after(""))
		}
	}
	for i := range m.Copies {
		n := v.named(m.Copies[i].Node)
		if n != nil && n.State == NodeUp && svc.On(n.RouterID) == nil {
			add(n.Title()+" has a replica, but the service is not configured there, so that replica is not kept up to date", advise("configure "+svc.Name+" on "+n.Title()+", as on "+v.Node))
		}
	}
	if old := v.oldCopies(svc); old != nil {
		p = append(p, *old)
	}
	if text := m.Differences(); text != "" && !m.Holder { // The primary has an alarm, of which it notifies itself.
		p = append(p, problem{Problem: newProblem(Warning, svc.Name, text, m.Verification.Ended, advise("srrctl show "+svc.Name))})
	}
	if m.Verification.Active() {
		p = append(p, problem{Problem: newProblem(Notice, svc.Name, "verification "+m.Verification.Words(), m.Verification.Began, advise("srrctl show "+svc.Name))})
	}
	return p
}

func (s *Snapshot) named(name string) *Node {
	if i := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.Name == name }); i >= 0 {
		return &s.Nodes[i]
	}
	return nil
}

// oldCopies says which copies lack something; nil: none does.
func (v *sight) oldCopies(svc *Service) *problem {
	m := svc.Mirror
	var which []string
	var since time.Time
	for i := range m.Copies {
		c := &m.Copies[i]
		if c.UpToDate() || c.Unconfirmed && v.blind { // then this node has just started, or has a problem of its own
			continue
		}
		which = append(which, "that of "+c.Node+" is "+c.Summary())
		if since.IsZero() || !c.Since.IsZero() && c.Since.Before(since) {
			since = c.Since
		}
	}
	if which == nil {
		return nil
	}
	text := fmt.Sprintf("%d of %d replicas are up to date; %s", m.Good(), len(m.Copies), strings.Join(which, ", "))
	if m.Good() == 1 {
		text = "only one replica is up to date; " + strings.Join(which, ", ")
	}
	return &problem{Problem: newProblem(Warning, svc.Name, text, since, advise("srrctl show "+svc.Name)), alarm: alarmKey{"copies", svc.Name}}
}
