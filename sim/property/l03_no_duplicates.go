package property

import (
	"fmt"

	"srr/sim/host"
)

// noDuplicates is L3: of hosts that reach each other, only one announces a service, unless it is anycast.
func noDuplicates(c *calm) (bad []string) {
	for _, u := range c.world.Units() {
		for _, s := range c.world.Members(u) {
			if s.Resource() {
				continue
			}
			var on []*host.Host
			for _, h := range c.world.Hosts {
				if h.Spec(s.Name) != nil && h.Announces(s.Name) && !h.Paused() && c.reachesCore(h) {
					on = append(on, h)
				}
			}
			if n := len(on); n > 1 && !onlyAnycast(on, s.Name) {
				bad = append(bad, fmt.Sprintf("%s is announced by %d hosts (%s)", s.Name, n, c.where(s.Name)))
			}
		}
	}
	return bad
}
