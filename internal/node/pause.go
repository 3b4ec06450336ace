package node

import (
	"math"
	"strings"

	"srr/internal/medium"
	"srr/internal/service"
)

// stopMember stops one member of a group, and those that depend on it, on whichever node runs the group.
func (n *Node) stopMember(i *instance, c Command) (string, error) {
	name := i.spec.Name
	switch {
	case !i.unit.Key.Group:
		return "", refuse("%s is not a member of a group; use `srrctl stop %[1]s`", name)
	case !n.flooded(i) && !i.want.active:
		return "", refuse("%s is not active on this node; run the command on a node where it is active", name)
	case i.paused >= math.MaxUint32-1:
		return "", refuse("the stop recorded for %s has reached the highest possible version number; to reset it, "+
			"stop srrd and remove its state on every node that has it", name)
	}
	if !i.paused.Stopped() {
		n.setPause(i, i.paused+1, intentAuthor(&medium.Intent{Author: c.Author, Reason: c.Reason}))
	}
	var stopped []string
	for _, m := range i.unit.members {
		if m == i || m.requires(i) {
			stopped = append(stopped, m.spec.Name)
		}
	}
	return i.unit.Key.String() + " keeps running without " + strings.Join(stopped, ", ") + ", until `srrctl run " + name + "`", nil
}

// resumeMembers ends the stops of single members: of the subject and its dependencies, or without a subject of all. It
// returns their names.
func (n *Node) resumeMembers(u *unit, c Command) (names []string) {
	subject := n.instances[c.Subject]
	for _, i := range u.members {
		wanted := subject == nil || subject == i || subject.requires(i)
		if wanted && i.paused.Stopped() && i.paused < math.MaxUint32 {
			n.setPause(i, i.paused+1, c.Author)
			names = append(names, i.spec.Name)
		}
	}
	return names
}

// memberStopped keeps a member from running that an operator has stopped, or that depends on such a member.
func memberStopped(_ *Node, i *instance) objection {
	if by := i.pausedBy(); by != nil {
		return objection{reason: service.MemberStopped, detail: "until srrctl run " + by.spec.Name}
	}
	return objection{}
}
