package node_test

import (
	"srr/internal/medium"
	"srr/internal/node"
)

// rollCall sets how a host regards those that it does not see: as called, as lost by a roll call, or as lost by the
// routers (over). It could divert the given services.
func (h *host) rollCall(stage string, services []string) {
	h.unseen = map[string]medium.Reach{
		"called": {State: medium.ReachUp, Silence: medium.Called},
		"lost":   {State: medium.ReachDown, Silence: medium.Lost},
	}[stage]
	divertible := node.Divertible{}
	for _, name := range services {
		divertible[name] = true
	}
	h.step(divertible)
	h.w.levels(h)
}
