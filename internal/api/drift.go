package api

import "time"

// Drift lists the files of a service that differ between its nodes, or could not be compared.
type Drift struct {
	Service string `json:"service"`
	// Declared: the service has the key files, so this is also a problem.
	Declared bool `json:"declared"`
	// Since is when the responding node began to have findings.
	Since time.Time `json:"since"`
	// Lasting: they have outlasted a rollout or a patch run.
	Lasting bool `json:"lasting"`
	// Findings has at most 20 of Total, the differences first.
	Findings []DriftFinding `json:"findings"`
	Total    int            `json:"total"`
}

// DriftFinding is one file or account.
type DriftFinding struct {
	Kind string `json:"kind"` // "content", "attributes", "missing" or "unchecked"
	// Path is a path, "user NAME" or "group NAME"; missing: all files of the service.
	Path string `json:"path,omitempty"`
	// Nodes are those that lack it, those that could not check it, or those between which it differs.
	Nodes []string `json:"nodes"`
	// Newer is a node that has the newest content, by the modification times.
	Newer string `json:"newer,omitempty"`
	Text  string `json:"text"`
}

// DriftOf returns the findings about the files of a service; nil: there are none.
func (s *Snapshot) DriftOf(service string) *Drift {
	for i := range s.Drift {
		if s.Drift[i].Service == service {
			return &s.Drift[i]
		}
	}
	return nil
}
