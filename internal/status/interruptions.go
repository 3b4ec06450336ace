package status

import (
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
	"srr/internal/status/interruption"
)

// foreignMoveTimeout stands in for the timeouts of a service that this node does not have. It is the sum of the defaults.
const foreignMoveTimeout = 90 * time.Second

// Events returns what the last snapshot adds to the journal.
func (v *View) Events() []api.Event { return v.events }

// SaveInterruptions returns what the next srrd needs to continue the records. It takes the last snapshot.
func (v *View) SaveInterruptions(s *api.Snapshot) interruption.Saved { return v.interruptions.Save(s) }

// RestoreInterruptions continues the records of the previous srrd. It is called before the first snapshot.
func (v *View) RestoreInterruptions(saved interruption.Saved, now time.Time) {
	v.interruptions.Restore(saved, now)
}

// markWanted finds the services that no node offers although no command or key has stopped them.
func (v *View) markWanted(s *api.Snapshot, c *catalog) {
	for k := range s.Services {
		svc := &s.Services[k]
		own := c.local[svc.Name]
		if own == nil || offered(own.State) || len(svc.Select((*api.Instance).Offered)) > 0 {
			continue
		}
		last := v.interruptions.LastHolder(svc.Name)
		h := v.peers[last]
		holderHasLeft := h != nil && (!h.alive() || h.Flags.Has(medium.Drained))
		// A service that has never been served may wait while its former name still serves.
		isHeldUp := own.Activation.IsHeldUp && (last != 0 || c.src.Incomplete[svc.Name])
		svc.Wanted = isHeldUp || own.Reason == service.DaemonStops || holderHasLeft
	}
}

// MoveTimeout implements interruption.Facts.
func (c *catalog) MoveTimeout(name string) time.Duration {
	i := c.local[name]
	if i == nil {
		return foreignMoveTimeout
	}
	return max(i.Spec.Timeout[service.Stop]+i.Spec.Timeout[service.Start], i.Spec.Timeout[service.Restart])
}

// LastResponse implements interruption.Facts.
func (c *catalog) LastResponse(name string, holder routerid.ID) time.Time {
	if c.src.LastResponse == nil || holder == 0 {
		return time.Time{}
	}
	at := c.src.LastResponse(name, holder)
	if at == 0 {
		return time.Time{}
	}
	return c.src.Now.Add(at - c.src.Boot)
}

// Stall is a period in which srrd or its host has not run, on the core's clock.
type Stall struct{ Began, Ended time.Duration }

// LastStall implements interruption.Facts.
func (c *catalog) LastStall() (began, ended time.Time) {
	s := c.src.LastStall
	if s == (Stall{}) {
		return time.Time{}, time.Time{}
	}
	return c.src.Now.Add(s.Began - c.src.Boot), c.src.Now.Add(s.Ended - c.src.Boot)
}
