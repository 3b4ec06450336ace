package mirror

import (
	"slices"
	"time"
)

// A disk is superseded when its follower's site has taken over. The request for that names a history, so that it cannot
// hit a disk that an operator has since accepted or restored.

// SupersededText is the condition of such a disk, as in Record.Lacks.
const SupersededText = "is superseded: its follower's site has taken over"

// Supersede sets all replicas aside, unless the disk has continued with a later history. It reports whether the request
// applies. No replica is written to from then on, so the follower's point stays valid for those with WasGood.
func (r *Record) Supersede(history uint32, now time.Time) bool {
	if history < r.History {
		return false
	}
	r.History = history // A primary of 1.1.0 drops the field.
	r.Superseded = true
	r.Clean = false
	r.Make = ""
	for i := range r.Copies {
		c := &r.Copies[i]
		if c.Good {
			*c = Replica{Node: c.Node, ID: c.ID, Since: now.Unix(), Generation: c.Generation, WasGood: true}
		}
		c.Aside = !c.New
	}
	return true
}

// HasYielded reports whether a history can start nowhere, because it is superseded or this site follows another.
func (r *Record) HasYielded(history uint32) bool {
	isSuperseded := r.Superseded && r.History >= history
	return isSuperseded || r.followsSite()
}

func (r *Record) followsSite() bool {
	return r.good() == nil && slices.ContainsFunc(r.Copies, func(c Replica) bool { return c.Follows() })
}

// BeginHistory ends being superseded, and makes all earlier requests void. It makes no replica up to date.
func (r *Record) BeginHistory() {
	r.History++
	r.Superseded = false
	for i := range r.Copies {
		r.Copies[i].WasGood = false
	}
}

// LastGood lists the nodes whose replicas are up to date, or were so when the disk was superseded.
func (r *Record) LastGood() (nodes []string) {
	for _, c := range r.Copies {
		if c.Good || c.WasGood {
			nodes = append(nodes, c.Node)
		}
	}
	return nodes
}
