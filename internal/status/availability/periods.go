package availability

import (
	"maps"
	"slices"
	"time"

	"srr/internal/api"
)

const (
	// maxPeriods bounds the periods of one service, and maxAllPeriods those of all. The oldest are dropped.
	maxPeriods    = 1000
	maxAllPeriods = 50_000
	// maxNodeName bounds a name that comes from another node.
	maxNodeName = 64
	// forgetAfter is how long the periods of a removed service are kept.
	forgetAfter = 31 * 24 * time.Hour
)

var periodStates = [numKinds]string{Unknown: api.PeriodUnknown, Up: api.PeriodUp, Down: api.PeriodDown, Planned: api.PeriodPlanned}

// chronicle holds the periods of each service, oldest first. It reads no clock.
type chronicle struct {
	periods map[string][]api.Period
	last    time.Time // of the latest sample of this process
}

// sample extends the latest period of each service to the time of the snapshot, and begins another where the service
// has changed. A gap between two samples stays a gap.
func (c *chronicle) sample(s *api.Snapshot, kinds map[string]Kind) {
	at := s.At.UTC()
	continuous := !at.Before(c.last) && at.Sub(c.last) <= maxGap
	for i := range s.Services {
		svc := &s.Services[i]
		kind, counted := kinds[svc.Name]
		all, known := c.periods[svc.Name]
		if !counted || !known && len(c.periods) >= 2*maxServices {
			continue
		}
		if kind == Down && svc.HasPlannedInterruption() { // the sums do not make this distinction
			kind = Planned
		}
		next := api.Period{From: at, Until: at, State: periodStates[kind]}
		if kind == Up && svc.Anycast == nil {
			next.Node = api.Truncate(svc.Served.Node, maxNodeName)
		}
		if n := len(all); continuous && n > 0 && !all[n-1].Until.Before(c.last) {
			latest := &all[n-1]
			latest.Until = at
			if latest.State == next.State && latest.Node == next.Node {
				continue
			}
		}
		c.periods[svc.Name] = c.newest(append(all, next))
	}
	c.last = at
}

// newest returns as many periods as one service may keep.
func (c *chronicle) newest(all []api.Period) []api.Period {
	share := min(maxPeriods, maxAllPeriods/max(len(c.periods), 1))
	return slices.Delete(all, 0, max(len(all)-share, 0))
}

// prune forgets the services that were removed long ago, and returns a copy of the rest.
func (c *chronicle) prune() map[string][]api.Period {
	maps.DeleteFunc(c.periods, func(_ string, all []api.Period) bool {
		return len(all) == 0 || c.last.Sub(all[len(all)-1].Until) > forgetAfter
	})
	out := make(map[string][]api.Period, len(c.periods))
	for name, all := range c.periods {
		c.periods[name] = c.newest(all)
		out[name] = slices.Clone(c.periods[name])
	}
	return out
}
