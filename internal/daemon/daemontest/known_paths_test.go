package daemontest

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
			return j.site.ManagementPeers && j.hadAnywhere(o, "management-off", "management-down")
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
		cause: func(j *judge, _ *observed) bool {
			return j.anyServer(j.missesFormerRoute)
		},
		shown: written(Features{NoGateway: true}, "temporary-route !web; wait 10s"),
	},
	{
		name:  "a standby without a default route that no client needs relieves no holder",
		rules: []Rule{Unserved},
		cause: func(j *judge, o *observed) bool {
			return j.anyServer(func(holder *member) bool {
				return o.runsOn(holder.Host) && j.hosts[holder].worseOff.holds && j.anyOther(holder, j.missesFormerRoute)
			})
		},
		shown: written(Features{Routed: true, RoutingCheck: true, ManagementGateway: true, ManagementPeers: true},
			"no-default-route !web; wait 10s; link-down @web; wait 20s"),
	},
	{
		name:  "a new srrd that is alone reports no silent gateway",
		rules: []Rule{Green},
		cause: func(j *judge, o *observed) bool {
			return o.holder != nil && j.hosts[o.holder].isolated.holds && j.hosts[o.holder].down.heldWithin(j.site.SettleTime())
		},
		shown: written(Features{}, "power-off !web; wait 10s; upgrade @web; wait 2.6s; gateway-down @web; wait 20s"),
	},
	// PATH
}

// missesFormerRoute reports whether a server has lost a default route that no client needs.
func (j *judge) missesFormerRoute(m *member) bool {
	hadOne := j.anyStep(func(s *step) bool { return s.is("temporary-route") && s.node == m })
	return hadOne || j.site.ManagementPeers && j.anyStep(func(s *step) bool {
		return s.is("no-default-route") && s.node == m && s.lastedWithin(failbackDelay)
	})
}
