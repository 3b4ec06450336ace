package property

import (
	"fmt"

	"srr/internal/service"
	"srr/sim/host"
)

// enforced is a precondition of S1: a strict service starts only when the enforcer knows its lease. S1 itself
// would fail only if srrd also died in the few milliseconds between the two.
type enforced struct{}

func (enforced) see(e *host.Effect) string {
	if e.Kind != host.CallBegan || e.Call.Primitive != service.Start || e.Call.Kill {
		return ""
	}
	if s := e.Host.Spec(e.Service); s != nil && s.Strict && !e.Host.Enforces(s.Unit()) {
		return fmt.Sprintf("%s starts %s before the enforcer is armed", e.Host.Name, e.Service)
	}
	return ""
}
