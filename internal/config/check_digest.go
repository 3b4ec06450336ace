package config

import (
	"cmp"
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
	text := fmt.Sprintln(withoutAddresses(checkDigestText(&c)), slices.Compact(targets), c.Interval, c.Timeout, c.Fall, c.Rise, c.Leader, s.Ranked, s.Required)
	return max(crc32.ChecksumIEEE([]byte(text)), 1)
}

// checkDigestText is part of the protocol, because nodes of different versions compare their digests. Unlike checkText,
// it must not change.
func checkDigestText(c *CheckSpec) string {
	switch h := c.HTTP; c.Kind {
	case CheckHTTP:
		body := optional(h.Body != "", " body %q", h.Body)
		return fmt.Sprintf("%s %s of %s status %d-%d%s tls %t insecure %t follow %t",
			c.Kind, h.Path, cmp.Or(h.Host, "target"), h.StatusMin, h.StatusMax, body, h.TLS, h.SkipVerify, h.Follow)
	case CheckDNS:
		return fmt.Sprintf("%s %s %s %s", c.Kind, c.DNS.Name, c.DNS.Type, quoted(c.DNS.Expect))
	case CheckCommand:
		return fmt.Sprintf("%s %s", c.Kind, quoted(c.Command))
	}
	return string(c.Kind)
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
