package node

// ReplicaStatus is a level: whether this node has everything of a mirrored disk. It does until it is told that
// it does not.
type ReplicaStatus struct {
	Service string
	Lacks   string // what its copy waits for; empty: nothing
}

func (ReplicaStatus) isInput() {}

func (n *Node) stepCopy(in ReplicaStatus) {
	i := n.instances[in.Service]
	if i == nil || i.lacks == in.Lacks {
		return
	}
	i.lacks, i.changed, i.unit.rankMoved = in.Lacks, true, n.now.Boot
	n.mark(i.unit)
}

// copyOutOfDate: who starts from an old copy loses what was written since.
func copyOutOfDate(_ *Node, u *unit) objection {
	for _, i := range u.members {
		if i.lacks != "" {
			return objection{detail: i.spec.Name + " " + i.lacks}
		}
	}
	return objection{}
}
