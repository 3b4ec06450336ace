package console

import (
	"encoding/json"
	"errors"
	"fmt"

	"srr/internal/api"
	"srr/internal/console/backend"
)

const (
	// maxElements bounds the array elements of another cluster's snapshot. Two bytes of JSON can decode into a structure
	// of hundreds, so the limit on bytes is not enough.
	maxElements = 50_000
	// maxSubjects bounds each of its nodes, units, services, instances of a service, and alarms. The time of the
	// assessment can be quadratic in them.
	maxSubjects = 2000
	maxNesting  = 32
)

// summarizeForeign assesses the snapshot of another cluster, which is hostile input.
func summarizeForeign(text []byte) (summary *clusterSummary, err error) {
	if len(text) > backend.MaxClusterSnapshot {
		return nil, fmt.Errorf("it has more than %d MiB", backend.MaxClusterSnapshot>>20)
	}
	if err := checkShape(text); err != nil {
		return nil, err
	}
	var s api.Snapshot
	if json.Unmarshal(text, &s) != nil || s.Node == "" || len(s.Nodes) == 0 {
		return nil, errNoSnapshot
	}
	most := max(len(s.Nodes), len(s.Units), len(s.Services), len(s.Alarms))
	for i := range s.Services {
		most = max(most, len(s.Services[i].Instances))
	}
	if most > maxSubjects {
		return nil, fmt.Errorf("it has more than %d nodes, services or alarms", maxSubjects)
	}
	// Package diagnosis relies on the consistency of a snapshot, which only srrd's own is known to have.
	defer func() {
		if recover() != nil {
			summary, err = nil, errors.New("it is inconsistent")
		}
	}()
	return summarize(&s), nil
}

var errNoSnapshot = errors.New("it is not a snapshot of a cluster")

// checkShape bounds the array elements of a JSON text, without decoding or validating it.
func checkShape(text []byte) error {
	var open []byte // the brackets and braces around the position
	elements, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			quoted = !quoted
		case quoted && c == '\\':
			i++
		case quoted:
		case c == '[':
			open = append(open, c)
			elements++
		case c == '{':
			open = append(open, c)
		case len(open) == 0:
		case c == ']', c == '}':
			open = open[:len(open)-1]
		case c == ',' && open[len(open)-1] == '[':
			elements++
		}
		if len(open) > maxNesting {
			return errNoSnapshot
		}
	}
	if elements > maxElements {
		return fmt.Errorf("its lists have more than %d entries", maxElements)
	}
	return nil
}
