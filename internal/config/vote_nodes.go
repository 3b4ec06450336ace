package config

import "slices"

// VoteNodes returns the nodes that have a VoteAddress and a MirrorAddress, sorted.
func (c *Config) VoteNodes() (names []string) {
	for _, v := range c.Quorum.Voters {
		names = append(names, v.Name)
	}
	if c.Shared != nil {
		for _, m := range c.Shared.Members {
			if m.Vote.IsValid() {
				names = append(names, m.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
