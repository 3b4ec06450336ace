package config

import (
	"fmt"
	"hash/crc32"
	"net/netip"
	"regexp"
	"slices"
)

// checkDigest lets nodes detect that their health checks of a service differ; 0: no check. It omits IP addresses,
// except for whether a target is a service address: each node may check itself or its gateway.
func checkDigest(s *Service) uint32 {
	c := s.Check
	if c.Kind == CheckNone {
		return 0
	}
	var targets []string
	for _, t := range c.Targets {
		targets = append(targets, fmt.Sprint(slices.Contains(s.Addresses, t.Addr()), t.Port()))
	}
	slices.Sort(targets)
	c.Targets = nil
	text := fmt.Sprintln(withoutAddresses(checkText(&c)), slices.Compact(targets), c.Interval, c.Timeout, c.Fall, c.Rise, c.Leader, s.Ranked, s.Required)
	return max(crc32.ChecksumIEEE([]byte(text)), 1)
}

// addressLike matches IPv4 and IPv6 addresses, and more.
var addressLike = regexp.MustCompile(`\d+(\.\d+){3}|[[:xdigit:]]*(:[[:xdigit:]]*){2,}`)

func withoutAddresses(text string) string {
	return addressLike.ReplaceAllStringFunc(text, func(word string) string {
		if _, err := netip.ParseAddr(word); err != nil {
			return word
		}
		return placeholder
	})
}
