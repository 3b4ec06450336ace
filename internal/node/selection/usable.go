package selection

import (
	"srr/internal/medium"
)

// usable reports whether any member of the unit runs, or could be started with all that it
// depends on.
func (f *Facts) usable() bool {
	d := dependencies{members: f.Members}
	for k := range f.Members {
		if d.met(k) {
			return true
		}
	}
	return false
}

// dependencies memoizes the dependency walk, since a peer's group may have thousands of members.
type dependencies struct {
	members []*medium.Instance
	index   map[string]int
	seen    []outcome
}

type outcome uint8

const (
	unseen outcome = iota
	met            // also while it is being visited; the configuration rejects cycles
	unmet
)

// met reports whether a member runs, or could be started.
func (d *dependencies) met(k int) bool {
	m := d.members[k]
	switch {
	case !m.Usable():
		return false
	case m.State.Held() || len(m.DependsOn) == 0:
		return true
	case d.index == nil:
		d.index, d.seen = make(map[string]int, len(d.members)), make([]outcome, len(d.members))
		for i, o := range d.members {
			d.index[o.Service] = i
		}
	}
	if d.seen[k] != unseen {
		return d.seen[k] == met
	}
	d.seen[k] = met
	for _, name := range m.DependsOn {
		if i, here := d.index[name]; !here || !d.met(i) {
			d.seen[k] = unmet
			return false
		}
	}
	return true
}
