package reboots

import (
	"cmp"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/medium"
	"srr/internal/status/diagnosis"
)

// A request draws a ticket above every clock that its server has seen. A record whose clock has reached that ticket also
// lists all earlier requests of its author, and later ones get higher tickets. So of two requests at least one knows that it
// comes second. A server that is not heard confirms nothing, and counts as absent anyway.

const unconfirmed = "the other servers have not confirmed the request yet"

func highestClock(s *api.Snapshot) uint32 {
	highest := uint32(1)
	for k := range s.Nodes {
		highest = max(highest, s.Nodes[k].Evidence.Reboots.Clock)
	}
	return highest
}

// whyWait returns why the host of a request may not reboot now; "": it may.
func whyWait(s *api.Snapshot, q request) string {
	ahead, advice := hostsAhead(s, q)
	if why := diagnosis.WhyNeeded(s, q.Host, nil); why != "" {
		return why
	}
	if why := diagnosis.WhyNeeded(s, q.Host, ahead); why != "" {
		return "it is the turn of " + strings.Join(ahead, " and ") + " to reboot, and " + why + "; " + advice
	}
	if why := diagnosis.AwaitedStandby(s, q.Host); why != "" && !q.Stops {
		return why
	}
	lagsBehind := func(n api.Node) bool {
		clock := n.Evidence.Reboots.Clock
		return n.State == api.NodeUp && clock != 0 && clock < q.Ticket
	}
	if q.Ticket == 0 || slices.ContainsFunc(s.Nodes, lagsBehind) {
		return unconfirmed
	}
	return ""
}

// hostsAhead returns those that may reboot before the host of a request, and how to withdraw one of their requests.
func hostsAhead(s *api.Snapshot, q request) (hosts []string, advice string) {
	for k := range s.Nodes {
		n := &s.Nodes[k]
		for _, other := range n.Evidence.Reboots.Requests {
			order := cmp.Or(cmp.Compare(other.Ticket, q.Ticket), cmp.Compare(n.RouterID, s.RouterID))
			isEarlier := other.Ticket != 0 && order < 0 && !q.Granted
			host := hostOf(s, n, other)
			if host != "" && host != q.Host && (other.Granted || isEarlier) {
				hosts = append(hosts, host)
				advice = "`srrctl undrain " + host + "` on " + n.Title() + " withdraws that request"
			}
		}
	}
	return hosts, advice
}

// hostOf returns "" for a witness that no longer votes.
func hostOf(s *api.Snapshot, author *api.Node, q medium.RebootRequest) string {
	for _, name := range append(s.Witnesses(), author.Name) {
		if medium.NameHash(name) == q.Host {
			return name
		}
	}
	return ""
}
