package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
)

// Entry is one incident, start or command.
type Entry struct {
	// Kind is api.EventFailover, api.EventMove, api.EventOutage, api.EventCrash, api.EventCommand, or Start.
	Kind     string
	Began    time.Time
	Ended    time.Time // zero: an outage whose end is not recorded
	Services []string  // sorted; a command may have none
	From, To string    // nodes; either may be empty
	Cause    string    // or the text of a command
	Phases   string    // how long each took; of the service that ended last
	// Down is how long the services were not served, from when the observer noticed it.
	Down time.Duration

	observer string
	claim    uint64 // of To
	stop     time.Duration
	accounts []string // the nodes that have reported it
}

// Start is the kind of an entry for a service that did not run before.
const Start = "start"

// sameIncident is how far apart the accounts of two nodes may be, by their clocks and their delays. It is also how far
// apart the services of one entry may have begun.
const sameIncident = 10 * time.Second

// sameClaim is how far apart the accounts with one claim may be. Claims repeat after all nodes have restarted.
const sameClaim = 24 * time.Hour

// Merge returns the entries for the events of any number of journals, oldest first.
func Merge(events []api.Event) []Entry {
	events = slices.Clone(events)
	slices.SortStableFunc(events, func(a, b api.Event) int { return a.Time.Compare(b.Time) })
	var all []Entry
	byService := map[string][]api.Event{}
	for _, e := range events {
		switch {
		case e.Is(api.EventCommand):
			all = append(all, Entry{Kind: api.EventCommand, Began: e.Time, Ended: e.Time, From: e.Node, Cause: e.Detail, Services: strings.Fields(e.Service)})
		case e.Kind == api.EventCrash:
			cause := "restarted by systemd on " + e.Node + ": " + e.Detail
			all = append(all, Entry{Kind: e.Kind, Began: e.Time, Ended: e.Time, From: e.Node, Cause: cause, Services: []string{e.Service}})
		case e.IsSummary():
			byService[e.Service] = append(byService[e.Service], e)
		}
	}
	for name, of := range byService {
		all = append(all, entriesOf(name, of)...)
	}
	slices.SortFunc(all, func(a, b Entry) int { return cmp.Or(a.Began.Compare(b.Began), slices.Compare(a.Services, b.Services)) })
	return condense(all)
}

// entriesOf merges the events of one service.
func entriesOf(name string, events []api.Event) (all []Entry) {
	var takeovers []api.Event
	for _, e := range withoutSuperseded(events) {
		if e.Is(api.EventTakeover) {
			takeovers = append(takeovers, e)
			continue
		}
		next := entryOf(name, &e)
		if known := accountOf(all, &next); known != nil {
			known.complete(next)
		} else {
			all = append(all, next)
		}
	}
	for _, e := range takeovers {
		if known := startedBy(all, &e); known != nil {
			known.Phases = e.Detail
		} else {
			all = append(all, Entry{Kind: Start, Began: e.Time, Ended: e.Time, Services: []string{name}, To: e.Node, Phases: e.Detail})
		}
	}
	for i := range all {
		if e := &all[i]; e.stop > 0 {
			e.Phases = strings.TrimSuffix(fmt.Sprintf("%v to stop on %s, %s", e.stop, e.From, e.Phases), ", ")
		}
	}
	return all
}

// withoutSuperseded omits each outage that its own node has ended or withdrawn later, and the withdrawals.
func withoutSuperseded(events []api.Event) (kept []api.Event) {
	following := map[string]*api.Event{} // by node
	for i := range slices.Backward(events) {
		e := &events[i]
		isSuperseded := e.Kind == api.EventOutage && supersedes(following[e.Node], e)
		if !isSuperseded && e.Kind != api.EventOutageWithdrawn {
			kept = append(kept, *e)
		}
		if !e.Is(api.EventTakeover) {
			following[e.Node] = e
		}
	}
	slices.Reverse(kept)
	return kept
}

// supersedes takes an outage and the next event of its node, or nil. After a restart of srrd, that is of another incident.
func supersedes(next, outage *api.Event) bool {
	if next == nil {
		return false
	}
	return next.Kind == api.EventOutageWithdrawn || began(next).Sub(began(outage)).Abs() < time.Second
}

func began(e *api.Event) time.Time { return e.Time.Add(-seconds(e.TookSeconds)) }

func entryOf(name string, e *api.Event) Entry {
	entry := Entry{
		Kind: e.Kind, Began: began(e), Ended: e.Time, Services: []string{name}, From: e.Origin, To: e.Target, Cause: e.Detail,
		Down: seconds(e.TookSeconds), observer: e.Node, claim: e.Claim, stop: seconds(e.StopSeconds), accounts: []string{e.Node},
	}
	switch e.Kind {
	case api.EventOutage:
		entry.Ended = time.Time{}
		entry.Down = 0
	case api.EventOutageOver:
		entry.Kind = api.EventOutage
	}
	return entry
}

func seconds(s float64) time.Duration {
	return time.Duration(s * float64(time.Second)).Round(time.Millisecond)
}

// accountOf returns the entry of which next is the end, or another node's account; nil if there is none.
func accountOf(all []Entry, next *Entry) *Entry {
	for i := range slices.Backward(all) {
		e := &all[i]
		beganTogether := e.Began.Sub(next.Began).Abs() <= sameIncident
		isOpen := e.Ended.IsZero() || next.Ended.IsZero()
		endedTogether := !isOpen && e.To == next.To && e.Ended.Sub(next.Ended).Abs() <= e.tolerance(next)
		isRepeated := !e.Ended.IsZero() && slices.Contains(e.accounts, next.observer)
		if e.From == next.From && !isRepeated && (isOpen && beganTogether || endedTogether) {
			return e
		}
	}
	return nil
}

// tolerance returns how far apart two accounts of one incident may end. With claims, the clocks need not agree.
func (e *Entry) tolerance(other *Entry) time.Duration {
	if e.claim != 0 && e.claim == other.claim {
		return sameClaim
	}
	return sameIncident
}

// complete adds another account. That of the node that has taken over is preferred.
func (e *Entry) complete(next Entry) {
	if next.Ended.IsZero() {
		return
	}
	accounts := []string{next.observer}
	if !e.Ended.IsZero() {
		accounts = append(accounts, e.accounts...)
	}
	stop := max(e.stop, next.stop)
	if e.Ended.IsZero() || next.observer == next.To {
		*e = next
	}
	e.accounts = accounts
	e.stop = stop
}

// startedBy returns the entry that a takeover has ended; nil if there is none.
func startedBy(all []Entry, takeover *api.Event) (nearest *Entry) {
	distance := func(e *Entry) time.Duration { return e.Ended.Sub(takeover.Time).Abs() }
	for i := range all {
		e := &all[i]
		isThere := e.Kind != Start && cmp.Or(e.To, e.From) == takeover.Node && e.Phases == ""
		if isThere && !e.Ended.IsZero() && distance(e) <= sameIncident && (nearest == nil || distance(e) < distance(nearest)) {
			nearest = e
		}
	}
	return nearest
}

// condense makes one entry of the services that had the same fate at the same time.
func condense(entries []Entry) (all []Entry) {
	type fate struct {
		kind, from, to, cause string
		isOpen                bool
	}
	latest := map[fate]int{}
	for _, e := range entries {
		f := fate{e.Kind, e.From, e.To, e.Cause, e.Ended.IsZero()}
		i, isKnown := latest[f]
		if !isKnown || e.Kind == api.EventCommand || e.Began.Sub(all[i].Began) > sameIncident || slices.Contains(all[i].Services, e.Services[0]) {
			latest[f] = len(all)
			all = append(all, e)
			continue
		}
		sum := &all[i]
		sum.Services = append(sum.Services, e.Services[0])
		sum.Down = max(sum.Down, e.Down)
		if e.Ended.After(sum.Ended) {
			sum.Ended = e.Ended
			sum.Phases = e.Phases
		}
	}
	for i := range all {
		slices.Sort(all[i].Services)
	}
	return all
}

// Subject names the services, or the node of a command that has none.
func (e *Entry) Subject() string {
	const shown = 3
	if more := len(e.Services) - shown; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(e.Services[:shown], ", "), more)
	}
	return cmp.Or(strings.Join(e.Services, ", "), e.From)
}

// Summary says in one line what happened to the subject, and why.
func (e *Entry) Summary() string {
	var text string
	switch {
	case e.Kind == api.EventCommand:
		return e.Cause
	case e.Kind == Start:
		return "on " + e.To
	case e.To != "":
		text = "from " + e.From + " to " + e.To + ": " + e.Cause
	default:
		text = e.Cause
	}
	switch {
	case e.Ended.IsZero():
		return text + "; no end is recorded"
	case e.Down > 0 && e.Kind == api.EventFailover:
		return fmt.Sprintf("%s; not served for %v after detection", text, e.Down.Round(10*time.Millisecond))
	case e.Down > 0:
		return fmt.Sprintf("%s; not served for %v", text, e.Down.Round(10*time.Millisecond))
	}
	return text
}

// Repeats reports whether an entry says nothing new after one from an earlier Merge.
func (e *Entry) Repeats(earlier Entry) bool {
	isSameFate := e.Kind == earlier.Kind && e.From == earlier.From && e.To == earlier.To && e.Ended.IsZero() == earlier.Ended.IsZero()
	return isSameFate && e.Began.Sub(earlier.Began).Abs() < time.Second && slices.Equal(e.Services, earlier.Services)
}
