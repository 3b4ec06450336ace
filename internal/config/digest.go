package config

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"srr/internal/service"
)

// property is one part of a service's definition in a canonical text form.
type property struct{ name, value string }

// shared are the properties that must be equal on every node. The digest covers them,
// in this order.
func shared(s *Service) []property {
	all := slices.Concat([]property{{"name", s.Name}}, addresses(s), fixed(s))
	if s.id() != s.Name { // versions without IDs must compute the same digest
		all = append(all, serviceID(s)...)
	}
	if s.Anycast > 0 { // the same; a node without the key then ranks below those that run the service
		all = append(all, property{"anycast", "true"})
	}
	return all
}

func (s *Service) id() string { return cmp.Or(s.ID, s.Name) }

func serviceID(s *Service) []property { return []property{{"id", s.id()}} }

// addresses may change while an instance runs, as long as there are any.
func addresses(s *Service) []property {
	return []property{{"addresses", list(s.configuredAddresses())}}
}

// fixed are the shared properties that a running instance cannot change.
func fixed(s *Service) []property {
	scope := s.Scope
	scope.Link = "" // interface names differ between nodes
	return []property{
		{"agent", s.Agent.String()},
		{"group", s.Group},
		{"depends-on", list(s.DependsOn)},
		{"critical", fmt.Sprint(s.Critical)},
		{"scope", scopeText(scope)},
		{"exclusion", map[bool]string{false: "convergent", true: "strict"}[s.Strict]},
		{"release", map[service.Release]string{service.ReleaseAddress: "address", service.ReleaseVerified: "verified"}[s.Release]},
	}
}

// digest is the first 8 bytes of the SHA-256 of the shared properties, each
// name and value preceded by its length.
func digest(s *Service) (d [8]byte) {
	h := sha256.New()
	for _, p := range shared(s) {
		for _, text := range []string{p.name, p.value} {
			var n [4]byte
			binary.BigEndian.PutUint32(n[:], uint32(len(text)))
			h.Write(n[:])
			h.Write([]byte(text))
		}
	}
	copy(d[:], h.Sum(nil))
	return d
}

// local are the properties that a running instance cannot change, but that may differ between nodes.
func local(s *Service) []property {
	return []property{
		{"scope.link", s.Scope.Link},
		{"mirror.device", s.Agent.Mirror.Device},
		{"mirror.metadata", s.Agent.Mirror.Metadata},
		{"per-node.parameters", s.Agent.NodeText()},
	}
}

// live are the properties that a reload changes at once, besides those of plainKeys.
func live(s *Service) []property {
	c := &s.Check
	out := []property{
		{"preference", fmt.Sprint(s.Preference)},
		{"priority", fmt.Sprint(s.Priority)},
		{"avoid", list(s.Avoid)},
		{"anycast.min", fmt.Sprint(s.Anycast)},
		{"check", checkText(c)},
		{"check.interval", DurationText(c.Interval)},
		{"check.timeout", DurationText(c.Timeout)},
		{"check.fall", fmt.Sprint(c.Fall)},
		{"check.rise", fmt.Sprint(c.Rise)},
		{"check.leader", fmt.Sprint(c.Leader)},
		{"check.standby", fmt.Sprint(s.Ranked)},
		{"check.required", fmt.Sprint(s.Required)},
		{"check.unknown-timeout", DurationText(s.UnknownTimeout)},
		{"restarts.max", fmt.Sprint(s.Restarts)},
		{"restarts.within", DurationText(s.RestartWindow)},
		{"restarts.kill", fmt.Sprint(s.RestartKills)},
		{"failure-timeout-max", DurationText(s.FailureMax)},
		{"dead-after", DurationText(s.DeadAfter)},
		{"on-medium-loss", mediumLossText(&s.Recovery)},
		{"overlap", fmt.Sprint(s.Overlap)},
		{"drain-for", DurationText(max(s.DrainFor, s.StayFor))},
		{"publish-every", DurationText(s.PublishEvery)},
		{"dns-update", s.dnsUpdateText()},
		{"interfaces", list(s.interfaces())},
		{"creates-interface", list(s.createdInterfaces())},
		{"announce-every", DurationText(s.announceEvery())},
		{"hooks", entries(s.Hooks)},
		{"weights", entries(s.Weights)},
		{"routes", entries(s.Routes)},
		{"mirror.timeout", DurationText(s.Agent.Mirror.Timeout)},
		{"mirror.verify-every", DurationText(s.Agent.Mirror.VerifyEvery)},
		{"mirror.drbd-metadata", s.Agent.Mirror.DRBDMetadata},
		{"mirror.mkfs-options", quoted(s.Agent.Mirror.MkfsOptions)},
	}
	for p := range service.NumPrimitives {
		if p != service.Check {
			out = append(out, property{"timeouts." + p.String(), DurationText(s.Timeout[p])})
		}
	}
	return out
}

// checkText describes a health check for a reload.
func checkText(c *CheckSpec) string {
	text := string(c.Kind)
	switch c.Kind {
	case CheckHTTP:
		h := c.HTTP
		text += fmt.Sprintf(" %s of %s status %d-%d", h.Path, cmp.Or(h.Host, "target"), h.StatusMin, h.StatusMax)
		if h.Body != "" {
			text += fmt.Sprintf(" body %q", h.Body)
		}
		text += optional(h.TLS, " tls") + optional(h.SkipVerify, " insecure") + optional(h.Follow, " follow")
	case CheckDNS:
		text += fmt.Sprintf(" %s %s", c.DNS.Name, c.DNS.Type)
		for _, answer := range c.DNS.Expect {
			text += fmt.Sprintf(" expect %q", answer)
		}
	case CheckCommand:
		text += " " + quoted(c.Command)
	}
	if len(c.Targets) > 0 {
		text += " at " + list(c.Targets)
	}
	return text
}

func list[T any](items []T) string { return joinItems(items, ", ") }

// entries lists items that may contain commas.
func entries[T fmt.Stringer](items []T) string { return joinItems(items, "; ") }

func joinItems[T any](items []T, separator string) string {
	texts := make([]string, len(items))
	for i, x := range items {
		texts[i] = fmt.Sprint(x)
	}
	return strings.Join(texts, separator)
}

func mediumLossText(r *service.Recovery) string {
	switch {
	case !r.NeedsMedium:
		return ""
	case r.OnMediumLoss == 0:
		return "stop"
	}
	return "keep " + DurationText(r.OnMediumLoss)
}

// quoted quotes each argument, to preserve their boundaries.
func quoted(words []string) string {
	texts := make([]string, len(words))
	for i, w := range words {
		texts[i] = fmt.Sprintf("%q", w)
	}
	return strings.Join(texts, " ")
}

func scopeText(s service.Scope) string {
	switch s.Kind {
	case service.ScopeAS:
		return "as"
	case service.ScopeArea:
		return "area " + AreaID(s.Area).String()
	case service.ScopeLink:
		return "link"
	}
	return "default"
}
