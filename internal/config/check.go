package config

import (
	"cmp"
	"net/netip"
	"regexp"
	"slices"
	"time"

	"srr/internal/agent/kinds"
	"srr/internal/service"
)

// CheckKind is the type of a health check.
type CheckKind string

// The kinds.
const (
	CheckNone      CheckKind = ""
	CheckTCP       CheckKind = "tcp"
	CheckHTTP      CheckKind = "http"
	CheckDNS       CheckKind = "dns"
	CheckICMP      CheckKind = "icmp"
	CheckCommand   CheckKind = "command"
	CheckPrimitive CheckKind = "primitive"
)

// CheckSpec is how a service is checked. Targets hold one entry for each
// address of the service if {address} was written, else one; the service is up
// if all of them are.
type CheckSpec struct {
	Kind     CheckKind
	Targets  []netip.AddrPort // of tcp, http, dns; of icmp with port 0
	HTTP     HTTPSpec
	DNS      DNSSpec
	Command  []string
	Interval time.Duration // from the end of one to the beginning of the next
	Timeout  time.Duration
	Fall     int  // consecutive failures that mean down, ≥ 1
	Rise     int  // consecutive successes that mean up, ≥ 1
	Leader   bool // the check tests whether this node has been elected
}

// HTTPSpec is the request and expected response of an HTTP check.
type HTTPSpec struct {
	TLS                  bool
	SkipVerify           bool
	Follow               bool
	Host                 string // header and TLS server name; empty: the target
	Path                 string // with the query; never empty
	StatusMin, StatusMax int
	Body                 string // a regular expression that compiles; empty: anything
}

// DNSSpec is the query and expected response of a DNS check.
type DNSSpec struct {
	Name   string   // in full; the final dot may be missing
	Type   string   // "A", "AAAA", …
	Expect []string // empty: at least one answer
}

// check translates and validates the section check.
func (v *validator) check(s *ServiceSection, a kinds.Spec) CheckSpec {
	c := CheckSpec{
		Kind:     v.checkKind(s, a),
		Interval: s.Check.Interval, Timeout: s.Check.Timeout,
		Fall: s.Check.Fall, Rise: s.Check.Rise, Leader: s.Check.Leader,
	}
	k := &s.Check
	if s.isAnycast() && !v.has(&k.Rise) {
		c.Rise = anycastRise
	}
	switch c.Kind {
	case CheckTCP:
		c.Targets = v.targets(s, &k.TCP, string(k.TCP), 0)
		v.warnOfBlockedHost(k, a.Unit, c.Targets)
	case CheckHTTP:
		v.http(s, &c)
	case CheckDNS:
		c.DNS = DNSSpec{k.DNS.Name, k.DNS.Type, k.DNS.Expect}
		c.Targets = v.targets(s, &k.DNS, cmp.Or(k.DNS.Server, placeholder), 53)
		if k.DNS.Name != "" && !domainName.MatchString(k.DNS.Name) {
			v.failAt(v.where(&k.DNS.Name, &k.DNS), "", "%q is not a domain name", Clip(k.DNS.Name))
		}
	case CheckICMP:
		c.Targets = v.targets(s, &k.ICMP, k.ICMP, icmpPort)
	case CheckCommand:
		v.program(&k.Command, k.Command)
		c.Command = k.Command
	}
	if a.Promotable && a.OCF != "" && (c.Kind != CheckPrimitive || c.Leader) {
		v.failAt(v.where(k, s), "keep only the timing keys, such as interval", "a promotable agent is checked by its monitor action")
	} else if c.Leader {
		v.leader(s, &c)
	}
	return c
}

const mysqlPort = 3306

var mysqlUnit = regexp.MustCompile(`^(mariadb|mysqld?)[.@]`)

// warnOfBlockedHost warns of a TCP check that MariaDB and MySQL count against max_connect_errors. They exempt loopback.
func (v *validator) warnOfBlockedHost(k *CheckSection, unit string, targets []netip.AddrPort) {
	isCounted := func(t netip.AddrPort) bool { return t.Port() == mysqlPort && !t.Addr().IsLoopback() }
	if mysqlUnit.MatchString(unit) && slices.ContainsFunc(targets, isCounted) {
		v.adviseAt(v.where(&k.TCP), "use a command check with mariadb-admin ping or mysqladmin ping",
			"unless it has skip-name-resolve, %s blocks the nodes after 100 connections without a login (error 1129)", unit)
	}
}

// leader rejects a check that cannot detect whether this node is the leader.
func (v *validator) leader(s *ServiceSection, c *CheckSpec) {
	at := v.where(&s.Check.Leader)
	if c.Kind == CheckNone {
		v.failAt(at, "one of tcp, http, dns, icmp and command", "leader is set, but no check is defined")
	}
	for _, a := range s.Addresses {
		if slices.ContainsFunc(c.Targets, func(t netip.AddrPort) bool { return t.Addr() == a.Addr }) {
			v.failAt(at, "query this node, such as at http://127.0.0.1:8008/primary", "%s is the service's address, where only the leader responds", a.Addr)
			return
		}
	}
}

var domainName = regexp.MustCompile(`^([A-Za-z0-9_]([A-Za-z0-9_-]{0,62})?\.?)+$|^\.$`)

// checkKind finds the one kind that is given, or the default.
func (v *validator) checkKind(s *ServiceSection, a kinds.Spec) CheckKind {
	k := &s.Check
	var kinds []CheckKind
	for _, x := range []struct {
		kind  CheckKind
		field any
	}{
		{CheckTCP, &k.TCP},
		{CheckHTTP, &k.HTTP},
		{CheckDNS, &k.DNS},
		{CheckICMP, &k.ICMP},
		{CheckCommand, &k.Command},
		{CheckPrimitive, &k.Primitive},
	} {
		if v.has(x.field) {
			kinds = append(kinds, x.kind)
		}
	}
	hasPrimitive := a.Has[service.Check]
	switch {
	case len(kinds) > 1:
		v.failAt(v.where(k, s), "keep one", "a service has one check, not both %s and %s", kinds[0], kinds[1])
	case len(kinds) == 0 && hasPrimitive:
		return CheckPrimitive
	case len(kinds) == 0 && v.has(k):
		v.failAt(v.where(k), "one of tcp, http, dns, icmp and command", "the check does not say what to check")
	case len(kinds) == 1 && kinds[0] != CheckPrimitive:
		return kinds[0]
	case len(kinds) == 1 && k.Primitive && !hasPrimitive:
		v.failAt(v.where(&k.Primitive), "one of tcp, http, dns, icmp and command",
			"the service has no check action")
	case len(kinds) == 1 && k.Primitive:
		return CheckPrimitive
	}
	return CheckNone
}
