package status

import (
	"cmp"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/medium"
)

// severities are in the order of medium.AlarmSeverity.
var severities = []api.Severity{api.Critical, api.Warning, api.Notice}

// publishAfter is how long an alarm must have lasted to be published, which keeps its record out of the way of the
// failover that has the same cause. It is also the least time between two such records, since each stays in OSPF for 45 s.
const publishAfter = 2 * time.Second

// AlarmPublisher selects what this node's record says about its alarms. The zero value is ready to use.
type AlarmPublisher struct {
	published []medium.Alarm
	at        time.Time
}

// Update returns the alarms to publish, if they have to change. Texts and counts may change all the time, and are
// refreshed only every medium.ReportEvery.
func (p *AlarmPublisher) Update(alarms []api.Alarm, now time.Time) (next []medium.Alarm, changed bool) {
	age := now.Sub(p.at).Abs()
	if age < publishAfter {
		return nil, false
	}
	next = summarize(alarms, now)
	sameAlarm := func(a, b medium.Alarm) bool {
		return a.Code == b.Code && a.Severity == b.Severity && a.Service == b.Service && a.Node == b.Node
	}
	isRecent := age < medium.ReportEvery
	if slices.Equal(next, p.published) || isRecent && slices.EqualFunc(next, p.published, sameAlarm) {
		return nil, false
	}
	p.published = next
	p.at = now
	return next, true
}

// summarize returns one entry for each code, the worst first. The oldest of its worst alarms represents it.
func summarize(alarms []api.Alarm, now time.Time) (all []medium.Alarm) {
	rank := func(a api.Alarm) int { return slices.Index(severities, a.Severity) }
	lasting := slices.DeleteFunc(slices.Clone(alarms), func(a api.Alarm) bool { return now.Sub(a.Since).Abs() < publishAfter })
	slices.SortStableFunc(lasting, func(a, b api.Alarm) int { return cmp.Or(rank(a)-rank(b), a.Since.Compare(b.Since)) })
	for _, a := range lasting {
		if i := slices.IndexFunc(all, func(m medium.Alarm) bool { return m.Code == a.Code }); i >= 0 {
			all[i].Count++
			continue
		}
		kind := alarm.Of(alarm.Code(a.Code))
		all = append(all, medium.Alarm{
			Code: a.Code, Severity: medium.AlarmSeverity(rank(a)), Count: 1, Service: a.Service, Node: a.RouterID,
			Text: cmp.Or(kind.PublicText, abridge(a.Text)), OwnAdvice: a.Advice != kind.AdviceFor(a.Service, a.RouterID.String()),
		})
	}
	return all[:min(len(all), medium.MaxAlarms)]
}

func abridge(text string) string {
	const ellipsis = "…"
	if len(text) <= medium.MaxAlarmText {
		return text
	}
	return api.Truncate(text, medium.MaxAlarmText-len(ellipsis)) + ellipsis
}

// alarmViews converts the alarms that a peer publishes. Each dates from when this node first saw its code.
func (h *peer) alarmViews(now time.Time) (all []api.MemberAlarm) {
	before := h.alarmsSince
	h.alarmsSince = nil
	if !h.alive() || len(h.Node.Node.Evidence.Alarms) == 0 {
		return nil
	}
	h.alarmsSince = map[string]time.Time{}
	for _, m := range h.Node.Node.Evidence.Alarms {
		h.alarmsSince[m.Code] = cmp.Or(before[m.Code], now)
		a := api.Alarm{Since: h.alarmsSince[m.Code], Service: m.Service, RouterID: m.Node, Text: cmp.Or(m.Text, "has the alarm "+m.Code)}
		if int(m.Severity) < len(severities) {
			a.Severity = severities[m.Severity]
		}
		if m.OwnAdvice {
			a.Advice = "srrctl status"
		}
		all = append(all, api.MemberAlarm{
			Member: cmp.Or(h.name(), h.ID.String()), MemberID: h.ID, Alarm: api.NewAlarm(alarm.Code(m.Code), a), More: max(m.Count-1, 0),
		})
	}
	return all
}
