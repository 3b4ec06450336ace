package drift

import (
	"maps"
	"time"
)

const (
	// RolloutTime is how long a difference may be part of a rollout that has not reached all nodes.
	RolloutTime = 15 * time.Minute
	// PatchRunTime bounds the extension of that time by nodes that are being serviced.
	PatchRunTime = 6 * time.Hour
	// ReportTime is how long a node that is up may take to send a manifest.
	ReportTime = 2 * time.Minute
)

// unreported stands for the manifest that a node does not send.
var unreported = &Manifest{Fault: "no report has arrived; each node needs the key files, and a reachable peer port"}

// Observation is what is known of a service at one time.
type Observation struct {
	Manifests Manifests
	// Silent are the nodes that are up and have the service, but no manifest.
	Silent []string
	// IsServiced: one of the service's nodes is down, drained or in maintenance.
	IsServiced bool
}

// Tracker follows the findings of one service. Its times are those of any monotonic clock, and not 0.
type Tracker struct {
	Findings []Finding
	// IsDeclared: the service has the key files.
	IsDeclared bool
	// IsLasting: the findings have outlasted a rollout or a patch run. It is reset only when they end.
	IsLasting bool

	compared    Manifests
	began       time.Duration // of the findings; 0: there are none
	serviced    time.Duration // when a node was last being serviced
	silentSince time.Duration // 0: no manifest is awaited
}

// Observe updates the exported fields. It compares again only if a manifest has been replaced.
func (t *Tracker) Observe(now time.Duration, o Observation) {
	t.IsDeclared = o.Manifests.IsDeclared()
	t.silentSince = since(t.silentSince, now, t.IsDeclared && len(o.Silent) > 0)
	manifests := maps.Clone(o.Manifests)
	if t.silentSince != 0 && now-t.silentSince >= ReportTime {
		for _, node := range o.Silent {
			manifests[node] = unreported
		}
	}
	if !maps.Equal(manifests, t.compared) {
		t.compared = manifests
		t.Findings = Compare(manifests)
	}
	if o.IsServiced {
		t.serviced = now
	}
	t.began = since(t.began, now, len(t.Findings) > 0)
	switch {
	case t.began == 0:
		t.IsLasting = false
	case now-max(t.began, t.serviced) >= RolloutTime, now-t.began >= PatchRunTime:
		t.IsLasting = true
	}
}

// since returns from when a condition has held; 0: it does not.
func since(before, now time.Duration, holds bool) time.Duration {
	switch {
	case !holds:
		return 0
	case before == 0:
		return now
	}
	return before
}
