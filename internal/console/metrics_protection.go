package console

import (
	"math"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// verdictMetrics have no samples if an older srrd has answered.
func verdictMetrics(e *exposition, s *api.Snapshot) {
	verdict := func(name, help string, of func(*api.Service) *api.Verdict) {
		e.family(name, "gauge", help+"; 1 for the answer (yes, no, unknown or not applicable) with its cause.")
		for i := range s.Services {
			if v := of(&s.Services[i]); v != nil {
				e.sample(name, 1, "service", s.Services[i].Name, "answer", string(v.Answer), "cause", string(v.Cause))
			}
		}
	}
	verdict("srr_service_served", "Whether a service runs, passes its check and is announced", func(svc *api.Service) *api.Verdict { return svc.Served })
	verdict("srr_service_protected", "Whether a standby would take over a service", func(svc *api.Service) *api.Verdict { return svc.Protected })
	e.family("srr_service_down", "gauge", "A service is not served, nobody has ordered that, and it is critical; always 1.")
	for _, name := range diagnosis.Down(s) {
		e.sample("srr_service_down", 1, "service", name)
	}
	e.family("srr_service_planned_interruption", "gauge", "A service is interrupted by an order, such as a move; always 1.")
	for i := range s.Services {
		if svc := &s.Services[i]; svc.HasPlannedInterruption() {
			e.sample("srr_service_planned_interruption", 1, "service", svc.Name)
		}
	}
	e.family("srr_service_successor", "gauge", "The node that would take over a protected service; always 1.")
	for i := range s.Services {
		if svc := &s.Services[i]; svc.Protected.Yes() && svc.Anycast == nil {
			e.sample("srr_service_successor", 1, "service", svc.Name, "peer", svc.Protected.Node)
		}
	}
}

func anycastMetrics(e *exposition, s *api.Snapshot) {
	gauge := func(name, help string, value func(*api.Anycast) float64) {
		e.family(name, "gauge", help)
		for i := range s.Services {
			if svc := &s.Services[i]; svc.Anycast != nil {
				e.sample(name, value(svc.Anycast), "service", svc.Name)
			}
		}
	}
	gauge("srr_anycast_serving", "Instances of an anycast service that are announced and not unhealthy; NaN while this node does not see the others.", func(a *api.Anycast) float64 {
		if diagnosis.Blind(s) {
			return math.NaN()
		}
		return float64(a.Serving)
	})
	gauge("srr_anycast_instances", "Nodes on which an anycast service is activated, including those that are down.", func(a *api.Anycast) float64 { return float64(len(a.Nodes)) })
	gauge("srr_anycast_min", "Configured minimum of serving instances.", func(a *api.Anycast) float64 { return float64(a.Min) })
}

func memberMetrics(e *exposition, s *api.Snapshot) {
	missing := 0
	e.family("srr_node_evidence_age_seconds", "gauge", "Time since a node last confirmed its state, which it does once a minute; absent if it has not.")
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if !n.ConfirmedAt.IsZero() {
			e.sample("srr_node_evidence_age_seconds", max(0, s.At.Sub(n.ConfirmedAt).Seconds()), "router_id", n.RouterID.String(), "peer", n.Title())
		}
		if n.State != api.NodeUp {
			missing++
		}
	}
	e.one("srr_nodes_expected", "gauge", "Nodes that belong to the cluster, including this one.", float64(len(s.Nodes)))
	e.one("srr_nodes_missing", "gauge", "Expected nodes that are not up, as seen from this node.", float64(missing))
}

func fencingMetrics(e *exposition, devices []api.FenceDevice) {
	if len(devices) == 0 {
		return
	}
	e.family("srr_fence_device_ready", "gauge", "Whether the fence device of a node is verified, is fast enough for the lease, and has passed its latest test.")
	for i := range devices {
		e.sample("srr_fence_device_ready", boolValue(devices[i].Ready()), "peer", devices[i].Node)
	}
	e.family("srr_fence_device_verified", "gauge", "Whether srrctl fence has shown that the fence device controls its node.")
	for i := range devices {
		e.sample("srr_fence_device_verified", boolValue(devices[i].Verified), "peer", devices[i].Node)
	}
}
