package availability

import (
	"cmp"
	"slices"
	"time"

	"srr/internal/api"
)

// maxAbsence is how much of the time before the start of srrd is added to the sums of that day.
const maxAbsence = 24 * time.Hour

// countAbsence counts the time since the previous srrd's last sample as unknown.
func (m *Meter) countAbsence(now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var last time.Time
	for _, all := range m.seen.periods {
		if len(all) > 0 && all[len(all)-1].Until.After(last) {
			last = all[len(all)-1].Until
		}
	}
	for name, all := range m.seen.periods {
		if len(all) > 0 && all[len(all)-1].Until.Equal(last) && now.After(last) {
			m.today.of(name)[Unknown] += min(now.Sub(last), maxAbsence).Seconds()
		}
	}
}

// backdate counts each new outage from its beginning, which precedes its detection.
func (m *Meter) backdate(s *api.Snapshot) {
	before := m.backdated
	m.backdated = make(map[string]time.Time, len(before))
	for i := range s.Services {
		name, x := s.Services[i].Name, s.Services[i].Interruption
		if x == nil || x.Planned || x.Uncertain {
			continue
		}
		switch {
		case before[name].Equal(x.Began), m.today.now[name] == Planned:
		case x.Lasts() && (m.today.now[name] != Down || x.Restored): // it may still be withdrawn
			continue
		default:
			m.countAsDown(name, x.Began.UTC(), cmp.Or(x.Ended, s.At).UTC())
		}
		m.backdated[name] = x.Began
	}
}

// countAsDown corrects the sums and the periods.
func (m *Meter) countAsDown(name string, from, until time.Time) {
	all := m.seen.periods[name]
	if !from.Before(until) || all == nil {
		return
	}
	var earlier, later []api.Period
	miscounted := Sum{Unknown: until.Sub(from).Seconds()}
	for _, p := range all {
		within := p
		if p.From.Before(from) {
			within.From = from
			earlier = append(earlier, api.Period{From: p.From, Until: firstOf(p.Until, from), State: p.State, Node: p.Node})
		}
		if p.Until.After(until) || !p.From.Before(until) {
			within.Until = until
			later = append(later, api.Period{From: lastOf(p.From, until), Until: p.Until, State: p.State, Node: p.Node})
		}
		span := max(within.Until.Sub(within.From).Seconds(), 0)
		switch {
		case p.State == api.PeriodUp:
			miscounted[Up] += span
			miscounted[Unknown] -= span
		case p.State != api.PeriodUnknown:
			miscounted[Unknown] -= span
		}
	}
	sum := m.today.of(name)
	for _, k := range []Kind{Up, Unknown} {
		moved := min(max(miscounted[k], 0), sum[k])
		sum[k] -= moved
		sum[Down] += moved
	}
	down := api.Period{From: from, Until: until, State: api.PeriodDown}
	if len(later) > 0 && later[0].State == api.PeriodDown {
		down.Until = later[0].Until
		later = later[1:]
	}
	m.seen.periods[name] = m.seen.newest(slices.Concat(earlier, []api.Period{down}, later))
}

func firstOf(times ...time.Time) time.Time { return slices.MinFunc(times, time.Time.Compare) }

func lastOf(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }
