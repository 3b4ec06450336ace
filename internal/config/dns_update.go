package config

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/ocf"
	"srr/internal/routing/dnsupdate"
)

// DNSUpdateSection is the section dns-update of a service. Keys with need:"merged" are required once per-node has been
// applied, so checkPublishing demands them, not the decoder.
type DNSUpdateSection struct {
	// The name whose A and AAAA records point to the active node, such as `www.example.org`.
	Name string `yaml:"name" need:"merged"`
	// The zone's primary server: an address or a host name, with an optional port (`192.0.2.53`, `"[2001:db8::53]:5353"`).
	Server string `yaml:"server" need:"merged"`
	// Absolute path of the file with the TSIG key, as `tsig-keygen` writes it. It is read for each update.
	KeyFile string `yaml:"key-file" need:"merged"`
	// The IPv4 and IPv6 addresses at which clients reach this node, at most 16. They replace all A and AAAA records of the name. Set them here or in `per-node`.
	Addresses []netip.Addr `yaml:"addresses" need:"merged"`
	// How long resolvers may cache the records, and thus use the previous node after a failover.
	TTL time.Duration `yaml:"ttl" min:"0s" max:"24h"`
	// The zone that contains the name. Default: the one that the server reports.
	Zone string `yaml:"zone"`
}

const maxDNSAddresses = 16

// String describes the record for operators.
func (d DNSUpdateSection) String() string {
	return fmt.Sprintf("%s at %s; %v while this node is active", domain(d.Name), dnsServer(d.Server), d.Addresses)
}

// Publishes reports whether the service has a publish action.
func (s *Service) Publishes() bool { return len(s.Publish) > 0 || s.DNSUpdate != nil }

func (v *validator) publishes(s *ServiceSection) bool {
	return len(s.Publish) > 0 || v.has(&s.DNSUpdate)
}

// checkPublishing validates dns-update and publish-every.
func (v *validator) checkPublishing(name string, s *ServiceSection) {
	switch at := v.where(&s.PublishEvery); {
	case s.PublishEvery == 0:
	case s.PublishEvery < time.Second:
		v.failAt(at, "at least 1s, or 0 for no periodic calls", "publish-every %s is too short", s.PublishEvery)
	case !v.publishes(s) && !v.partial[&s.Publish] && len(s.PerNode) == 0:
		v.warnAt(at, "add publish or dns-update, or remove the key", "publish-every has no effect")
	}
	for _, node := range slices.Sorted(maps.Keys(s.PerNode)) {
		if node != v.node {
			v.checkDNSValues(&s.PerNode[node].section.DNSUpdate)
		}
	}
	d := &s.DNSUpdate
	if !v.has(d) {
		return
	}
	v.checkDNSValues(d)
	if !s.runsOn(v.node) {
		return
	}
	for _, key := range []string{"name", "server", "key-file"} {
		if !v.has(field(d, key)) {
			v.missing(v.where(d), key)
		}
	}
	if len(d.Addresses) == 0 && !v.partial[&d.Addresses] {
		v.failAt(v.where(&d.Addresses, d), "add addresses: [ADDRESS], or per-node: {"+v.node+": {dns-update: {addresses: [ADDRESS]}}}",
			"dns-update has no address for this node")
	}
	if len(s.Publish) > 0 {
		v.failAt(v.where(d), "move dns-update to a service of its own in the same group", "a service has either publish or dns-update")
	}
	if v.documentOf(v.where(s)) != "" && len(s.Addresses) == 0 && len(s.Nodes) != 1 && len(d.Addresses) > 0 && !v.hasDNSAddressesPerNode(s) {
		v.warnAt(v.where(&d.Addresses), "set each node's own addresses in per-node", "all nodes publish the same addresses, so a failover does not change the record")
	}
	for _, other := range v.names[:slices.Index(v.names, name)] {
		o := v.file.Services[other]
		if d.Name != "" && o.runsOn(v.node) && domain(o.DNSUpdate.Name) == domain(d.Name) && o.DNSUpdate.Server == d.Server && o.DNSUpdate.KeyFile == d.KeyFile {
			v.failAt(v.where(&d.Name), "keep it in one service", "service %s updates %s, too, and each would overwrite the other", other, domain(d.Name))
		}
	}
}

func (v *validator) hasDNSAddressesPerNode(s *ServiceSection) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(s.PerNode)), func(o *ServiceOverride) bool { return v.has(&o.section.DNSUpdate.Addresses) })
}

var (
	domainLabels = regexp.MustCompile(`^([a-z0-9_-]{1,63}\.)*[a-z0-9_-]{1,63}$`)
	numeric      = regexp.MustCompile(`^[0-9.]+$`)
)

// domain returns the canonical form of a name.
func domain(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }

func validDomain(name string) bool {
	return len(name) <= 253 && domainLabels.MatchString(name) && !numeric.MatchString(name)
}

// checkDNSValues validates the keys that are set.
func (v *validator) checkDNSValues(d *DNSUpdateSection) {
	const hint = "such as www.example.org; write an international name in its xn-- form"
	name, zone := domain(d.Name), domain(d.Zone)
	switch {
	case d.Name != "" && !validDomain(strings.TrimPrefix(name, "*.")):
		v.failAt(v.where(&d.Name), hint, "%q is not a domain name", Clip(d.Name))
	case d.Zone != "" && !validDomain(zone):
		v.failAt(v.where(&d.Zone), hint, "%q is not a domain name", Clip(d.Zone))
	case name != "" && zone != "" && !strings.HasSuffix("."+name, "."+zone):
		v.failAt(v.where(&d.Name), "write the full name, such as "+name+"."+zone, "%s is not in the zone %s", name, zone)
	case name != "" && zone == "" && !strings.Contains(name, "."):
		v.failAt(v.where(&d.Name), "write the full name, such as "+name+".example.org", "%s has no domain", name)
	}
	if d.Server != "" && dnsServer(d.Server) == "" {
		v.failAt(v.where(&d.Server), `such as 192.0.2.53, "[2001:db8::53]:5353" or ns1.example.org`, "%q is not an address or host name with an optional port", Clip(d.Server))
	}
	if d.KeyFile != "" && (!filepath.IsAbs(d.KeyFile) || strings.HasSuffix(d.KeyFile, "=")) { // it may be the key itself
		at := v.where(&d.KeyFile)
		v.concealed[Position{File: at.File, Line: at.Line}] = true
		v.failAt(at, "save the output of tsig-keygen in a file, such as /etc/srr/tsig.key, and name that", "key-file is not an absolute path")
	}
	if d.TTL%time.Second != 0 {
		v.failAt(v.where(&d.TTL), "such as 30s", "a TTL is a whole number of seconds")
	}
	if len(d.Addresses) > maxDNSAddresses {
		v.failAt(v.where(&d.Addresses), "", "%d addresses are more than %d", len(d.Addresses), maxDNSAddresses)
	}
	for i, a := range d.Addresses {
		if at := v.where(&d.Addresses[i], &d.Addresses); a.IsUnspecified() || a.IsMulticast() || a.Is4In6() || a.Zone() != "" {
			v.failAt(at, "write the address at which clients reach the node", "%s cannot be the address of a name", a)
		} else if slices.Index(d.Addresses, a) < i {
			v.failAt(at, "remove one of them", "%s is listed twice", a)
		}
	}
}

// dnsServer returns HOST:PORT, or "" if the text is invalid.
func dnsServer(text string) string {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = strings.TrimSuffix(strings.TrimPrefix(text, "["), "]"), "53"
	}
	_, notAddress := netip.ParseAddr(host)
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || notAddress != nil && !validDomain(domain(host)) {
		return ""
	}
	return net.JoinHostPort(host, port)
}

// publishing translates dns-update and publish-every.
func (v *validator) publishing(s *ServiceSection, out *Service) {
	out.PublishEvery = s.PublishEvery
	d := &s.DNSUpdate
	if !v.has(d) {
		return
	}
	out.DNSUpdate = &dnsupdate.Record{
		Name: domain(d.Name), Zone: domain(d.Zone), Server: dnsServer(d.Server), KeyFile: d.KeyFile, Addresses: d.Addresses, TTL: d.TTL,
	}
	if !v.has(&s.PublishEvery) {
		out.PublishEvery = defaultDNSUpdateEvery
	}
}

// movesByDNS reports whether a DNS record takes the place of a service's addresses, and nothing else forbids a second
// instance. Such a service is a resource, but has the dead-after of a service with addresses.
func (v *validator) movesByDNS(s *ServiceSection) bool {
	return v.has(&s.DNSUpdate) && len(s.Addresses) == 0 && s.Release == "" && !v.leased(s) && !s.Promotable && !v.byEngine(s) &&
		!ocf.Name(s.OCF).Storage() && !slices.ContainsFunc(s.DependsOn, func(d string) bool { return v.resourceOf(d) != "" })
}

func (s *Service) dnsUpdateText() string {
	r := s.DNSUpdate
	if r == nil {
		return ""
	}
	text := fmt.Sprintf("%s to %s at %s, ttl %s, key-file %s", r.Name, list(r.Addresses), r.Server, DurationText(r.TTL), r.KeyFile)
	if r.Zone != "" {
		text += ", zone " + r.Zone
	}
	return text
}

// keyFileChecks returns the host checks for the key files. They only warn: a service runs without its record.
func (l *loader) keyFileChecks(c *Config, f *File) (out []hostCheck) {
	for i := range c.Services {
		r, section := c.Services[i].DNSUpdate, f.Services[c.Services[i].Name]
		if r == nil || l.broken[section] {
			continue
		}
		out = append(out, hostCheck{at: l.where(&section.DNSUpdate.KeyFile, section), policy: advisory, run: func(context.Context) error {
			public, err := dnsupdate.CheckKeyFile(r.KeyFile)
			if public {
				return &agent.Warning{Why: "every user can read " + r.KeyFile + ", and so change the record", Hint: "chmod o-r " + r.KeyFile}
			}
			return err
		}})
	}
	return out
}
