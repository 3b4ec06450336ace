package property

import (
	"fmt"
	"slices"

	"srr/internal/medium"
	"srr/sim/host"
)

// current is S7: a start is based only on records of their nodes' current incarnations, and on none older than one that
// an earlier decision of the same daemon used.
type current struct {
	seen map[*host.Host]map[medium.Key]medium.Version // by the current srrd process
}

func (p *current) see(e *host.Effect) string {
	if e.Kind == host.DaemonBegan {
		p.seen[e.Host] = map[medium.Key]medium.Version{}
	}
	if startBegins(e) == "" {
		return ""
	}
	var wrong []string
	seen := p.seen[e.Host]
	for node, r := range e.Host.Core().Others().Counted() {
		k := r.Key()
		last := seen[k]
		if r.Version.Incarnation != node.Version.Incarnation {
			wrong = append(wrong, fmt.Sprintf("%s counts %s of incarnation %d on %s, which is at %d",
				e.Host.Name, r.Instance.Service, r.Version.Incarnation, r.Author, node.Version.Incarnation))
		}
		if r.Version.Less(last) {
			wrong = append(wrong, fmt.Sprintf("%s counts %s on %s as of %v, after %v", e.Host.Name, r.Instance.Service, r.Author, r.Version, last))
		}
		if r.Version != last {
			seen[k] = r.Version
		}
	}
	if len(wrong) == 0 {
		return ""
	}
	return slices.Min(wrong) // their order is not deterministic
}
