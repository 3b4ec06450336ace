package property

import (
	"fmt"

	"srr/internal/medium"
)

// bounded is the part of S20 that is visible in the network: in the calm, a host of the core floods one LSA per record.
// Older versions, and those of earlier processes, have been flushed.
func bounded(c *calm) (bad []string) {
	for _, h := range c.core {
		copies := map[medium.Key]int{}
		for e, r := range c.world.Records(h, h.ID) {
			k := r.Key()
			if e.MaxAge(c.world.Queue.Now()) || r.Node != nil && awaitsFlush(r.Node, h.Core().Self().Evidence) {
				continue
			}
			copies[k]++
			if copies[k] == 2 {
				bad = append(bad, fmt.Sprintf("%s floods more than one record of %q", h.Name, k.Service))
			}
		}
	}
	return bad
}

// awaitsFlush reports whether a node record is the predecessor that is kept beside the latest report.
func awaitsFlush(n *medium.Node, latest medium.NodeEvidence) bool {
	return n.Evidence.Report+1 == latest.Report
}
