package comparison

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/drift"
)

const (
	// maxManifests bounds the encoded manifests of a node, and maxReport leaves room for the faults of the others.
	maxManifests = 8 << 20
	maxReport    = 2 * maxManifests
)

// report is what a node sends. It replaces the previous one.
type report struct {
	Incarnation uint64 `json:"incarnation"`
	// Services has nil for a service that is not scanned yet. Its previous manifest then stands.
	Services map[string]*drift.Manifest `json:"services"`
}

// encode replaces the manifests beyond the limit with a fault.
func (r report) encode() []byte {
	r.Services = maps.Clone(r.Services)
	room := maxManifests
	for _, name := range slices.Sorted(maps.Keys(r.Services)) {
		m := r.Services[name]
		encoded, _ := json.Marshal(m) // plain values always encode
		if m == nil || len(encoded) <= room {
			room -= len(encoded)
			continue
		}
		fault := fmt.Sprintf("the list of the files of all services exceeds %d MiB", maxManifests>>20)
		r.Services[name] = &drift.Manifest{Include: m.Include, Exclude: m.Exclude, Fault: fault}
	}
	body, _ := json.Marshal(r)
	return body
}

// reports has the latest report of each node, including this one. It is safe in any goroutine.
type reports struct {
	mu     sync.Mutex
	byNode map[string]*received
}

type received struct {
	report
	confirmed time.Duration // when the node was last not known to run another srrd
}

func (rs *reports) store(now time.Duration, node string, body []byte) error {
	var r report
	if err := json.Unmarshal(body, &r); err != nil {
		return err
	}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	before := cmp.Or(rs.byNode[node], &received{})
	for name, m := range r.Services {
		if m == nil {
			r.Services[name] = before.Services[name]
		} else if !m.IsBounded() {
			return errors.New("a manifest exceeds the limits")
		}
	}
	rs.byNode[node] = &received{r, now}
	return nil
}

// current returns the reports by node. One outlasts a reboot of its node, which resolves no difference, but not a
// removal, or an srrd that sends none.
func (rs *reports) current(now time.Duration, s *api.Snapshot) map[string]report {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	all := map[string]report{}
	for name, r := range rs.byNode {
		n := s.NodeNamed(name)
		switch {
		case n == nil:
		case n.State != api.NodeUp, n.Incarnation == r.Incarnation:
			r.confirmed = now
		}
		if now-r.confirmed > drift.ReportTime {
			delete(rs.byNode, name)
		} else if n != nil {
			all[name] = r.report
		}
	}
	return all
}
