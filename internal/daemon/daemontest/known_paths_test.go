package daemontest

import "time"

// knownInPaths are the known faults in which a guess about the network causes or prolongs an outage.
var knownInPaths = []knownFault{
	{
		name:  "a default route that the standby once had keeps the address with a dead proxy",
		rules: []Rule{Unserved},
		cause: func(j *judge, o *observed) bool {
			return o.isProxy() && j.hadAnywhere(o, "wrong") && j.anyServer(j.missesFormerRoute)
		},
		shown: drawn(func(f Features) bool { return isPair(f) && f.Preferred }, "temporary-route !proxy", "wrong @proxy proxy"),
	},
	{
		name:  "the loss of the management network withdraws host routes whose session is up",
		rules: []Rule{Interrupted, Unserved},
		cause: func(j *judge, o *observed) bool {
			return j.site.ManagementPeers && j.anyServer(func(m *member) bool {
				hasWithdrawn := o.ran.of(m).holds && !m.Host.Announces(o.address)
				return hasWithdrawn && j.had(o, m, pathRepair, "management-off", "management-down")
			})
		},
		shown: drawn(func(f Features) bool { return f.ManagementPeers }, "management-off @web"),
	},
	{
		name:  "a ping filter moves a virtual IP on a LAN without the default route",
		rules: []Rule{Interrupted},
		cause: func(j *judge, o *observed) bool {
			return !j.site.Routed && j.site.hasRouteToClient() && !o.strict && j.hadAnywhere(o, "filter-pings")
		},
		shown: drawn(func(f Features) bool { return f.ManagementGateway && !f.Routed }, "filter-pings @web"),
	},
	{
		name:  "the loss of a default route that no client needs moves a service",
		rules: []Rule{Interrupted},
		cause: func(j *judge, o *observed) bool {
			return o.holder != nil && j.missesFormerRoute(o.holder)
		},
		shown: written(Features{NoGateway: true, Proxy: true}, "temporary-route @proxy; wait 10s"),
	},
	{
		name:  "each retry of a failed standby interrupts a holder that only lacks its gateway",
		rules: []Rule{Interrupted, Unserved},
		cause: func(j *judge, o *observed) bool {
			hasFailed := func(m *member) bool { return j.awaitsRetry(o, m) }
			return !o.isProxy() && j.anyServer(func(m *member) bool {
				isDoubted := j.hosts[m].worseOff.holds || j.missesFormerRoute(m)
				return isDoubted && j.clientsOf(m) > 0 && o.hasHeld(m) && j.anyOther(m, hasFailed)
			})
		},
		shown: written(Features{}, "break !web web; no-default-route @web; wait 40s"),
	},
	{
		name:  "status misses a former default route for ever",
		rules: []Rule{AdviceFails},
		text:  "default route",
		cause: func(j *judge, _ *observed) bool {
			return j.anyServer(j.missesFormerRoute)
		},
		shown: written(Features{NoGateway: true}, "temporary-route !web; wait 10s"),
	},
	{
		name:  "a standby without its default route is late or fails to relieve a holder that fewer clients reach",
		rules: []Rule{Unserved},
		cause: func(j *judge, o *observed) bool {
			lacksRoute := func(m *member) bool {
				return j.missesFormerRoute(m) || !j.site.hasRouteToClient() && j.hasFault(m, "no-default-route")
			}
			return j.anyServer(func(holder *member) bool {
				return o.runsOn(holder.Host) && j.hosts[holder].worseOff.holds && j.anyOther(holder, lacksRoute)
			})
		},
		shown: written(Features{Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true},
			"no-default-route !web; wait 10s; link-down @web; wait 20s"),
	},
	{
		name:  "a new srrd that is alone reports no silent gateway",
		rules: []Rule{Green},
		text:  "[awaited]",
		cause: func(j *judge, o *observed) bool {
			return o.holder != nil && j.hosts[o.holder].isolated.holds && j.hosts[o.holder].down.heldWithin(j.site.SettleTime())
		},
		shown: written(Features{}, "power-off !web; wait 10s; upgrade @web; wait 2.6s; gateway-down @web; wait 20s"),
	},
	{
		name:  "a former default route prevents the failback",
		rules: []Rule{NoFailback},
		cause: func(j *judge, _ *observed) bool {
			return j.missesFormerRoute(j.site.servers[0])
		},
		shown: written(Features{Routed: true, ManagementGateway: true, ManagementPeers: true, Preferred: true},
			"no-default-route n1; wait 30s"),
	},
	{
		name:  "a failed trial keeps the address with a dead proxy",
		rules: []Rule{Unserved},
		cause: func(j *judge, o *observed) bool {
			hadTrial := j.site.hasRouteToClient() && j.had(o, j.site.servers[0], time.Since(j.recoveredAt), "filter-pings")
			return o.isProxy() && hadTrial && j.hadAnywhere(o, "wrong")
		},
		shown: written(Features{NoGateway: true, Proxy: true},
			"filter-pings n1; wait 45s; repair filter-pings; wait 10s; wrong @proxy proxy; wait 20s"),
	},
}

// missesFormerRoute reports whether a server has lost a default route that no client needs.
func (j *judge) missesFormerRoute(m *member) bool {
	hadOne := j.anyStep(func(s *step) bool { return s.is("temporary-route") && s.node == m })
	return hadOne || j.site.ManagementPeers && j.anyStep(func(s *step) bool {
		return s.is("no-default-route") && s.node == m && s.lastedWithin(failbackDelay)
	})
}
