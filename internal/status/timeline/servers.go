package timeline

import (
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/status/diagnosis"
)

// Servers derives from the snapshots of one node when servers stop and start. The zero value is ready to use.
type Servers struct {
	known map[routerid.ID]presence
}

type presence struct {
	absence     string // "": it is up
	incarnation uint64
}

// Observe returns the events for the journal.
func (r *Servers) Observe(s *api.Snapshot) (events []api.Event) {
	before := r.known
	r.known = make(map[routerid.ID]presence, len(s.Nodes))
	for i := range s.Nodes {
		n := &s.Nodes[i]
		was, isKnown := before[n.RouterID]
		isUnseen := !n.Self && (diagnosis.Blind(s) || n.Incarnation == 0)
		if isUnseen {
			continue
		}
		now := presence{absenceOf(n), n.Incarnation}
		r.known[n.RouterID] = now
		text := now.absence
		switch {
		case !isKnown && n.Self:
			text = hasStarted
		case !isKnown, (was.absence == "") == (now.absence == ""):
			continue
		case now.absence == "" && now.incarnation == was.incarnation:
			text = "is reachable again"
		case now.absence == "":
			text = hasStarted
		}
		events = append(events, api.Event{
			Time: s.At, Node: s.Node, Kind: api.EventServer, Reason: "server " + n.Title(), Origin: n.Title(), Detail: text,
		})
	}
	return events
}

const hasStarted = "has started srrd"

func absenceOf(n *api.Node) string {
	switch {
	case n.Has(api.FlagLeaving):
		return "has shut down"
	case n.Has(api.FlagDetached):
		return "has stopped srrd, and leaves its services running"
	case n.State == api.NodeDown:
		return "cannot be reached"
	case n.State == api.NodeSilent:
		return "is reachable, but its srrd is silent"
	}
	return ""
}

// serverEntries keeps the first account of each change.
func serverEntries(events []api.Event) (all []Entry) {
	type change struct{ server, text string }
	latest := map[change]int{}
	for _, e := range events {
		if e.Kind != api.EventServer {
			continue
		}
		c := change{e.Origin, e.Detail}
		if i, isKnown := latest[c]; isKnown && e.Time.Sub(all[i].Began) <= sameChange && !slices.Contains(all[i].accounts, e.Node) {
			all[i].accounts = append(all[i].accounts, e.Node)
			continue
		}
		latest[c] = len(all)
		all = append(all, Entry{Kind: e.Kind, Began: e.Time, Ended: e.Time, From: e.Origin, Cause: e.Detail, accounts: []string{e.Node}})
	}
	return all
}

// sameChange is how much later another node may learn that a server has started, as with OSPF's default timers.
const sameChange = time.Minute
