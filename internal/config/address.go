package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"srr/internal/base/routerid"
	"srr/internal/base/subnet"
	"srr/internal/medium"
	"srr/internal/routing"
	"srr/internal/routing/lan"
)

// ServiceAddress is a host route, 10.71.100.1, or an address of a LAN: 192.0.2.80/24, perhaps with
// its interface, as in 192.0.2.80/24@bond0 and 192.0.2.80@eth0, and a label: 192.0.2.80/24@eth0:vip.
type ServiceAddress struct {
	netip.Addr
	LAN routing.LAN
}

func (a *ServiceAddress) decodeYAML(d *decoder, n ast.Node) {
	if _, text := stringOf(n); !text {
		d.scalar(n, &a.Addr) // reports the type error
		return
	}
	var text, hint string
	if !d.scalar(n, &text) {
		return
	}
	*a, hint = ParseServiceAddress(text)
	if hint != "" {
		d.fail(n, hint, "want an IP address, got %q", Clip(text))
		if p, err := netip.ParsePrefix(text); err == nil && p.IsSingleIP() {
			d.l.singleIPs[d.position(n)] = ServiceAddress{Addr: p.Addr()}
		}
	}
}

// modeConnected is a value of routing.mode.
const modeConnected = "connected"

// hostRoutesBy returns the configured way to announce host routes: ospf, bgp, connected, or "".
func (f *File) hostRoutesBy() string {
	if f.Routing.Mode == modeConnected {
		return modeConnected
	}
	return f.Routing.FRR.Protocol
}

func (l *loader) routingMode(f *File, c *Config) {
	c.Routing.Connected = f.Routing.Mode == modeConnected
	if c.Routing.Connected && f.Routing.FRR.Protocol != "" {
		l.failAt(l.where(&f.Routing.FRR.Protocol), "remove one of the two keys", "with routing.mode: connected, srrd configures no routing protocol")
	}
	c.Routing.Check = f.Routing.Check
	if len(c.Routing.Check) == 0 {
		return
	}
	at := l.where(&f.Routing.Check)
	if !c.Routing.Connected {
		l.failAt(at, "remove the key, or set routing.mode: connected", "routing.check is for connected routes; srrd tests FRR and LANs itself")
	} else if what, hint := ProgramRefusal(c.Routing.Check[0]); what != "" {
		l.failAt(at, hint, "%s", what)
	} else if slices.Contains(c.Routing.Check, "|") {
		l.failAt(at, `write [/bin/sh, -c, "COMMAND | COMMAND"]`, "routing.check is run without a shell, so | is no pipe")
	}
}

// hintSingleIPs corrects the hint for addresses such as 192.0.2.80/32 if no routing protocol could announce a host
// route.
func (l *loader) hintSingleIPs(f *File) {
	for i := range l.problems {
		p := &l.problems[i]
		if a, single := l.singleIPs[p.Position]; single && f.direct() && f.hostRoutesBy() == "" {
			p.Hint = a.LANHint()
		}
	}
}

// LANHint says how to write a single IP where no routing protocol could announce a host route.
func (a ServiceAddress) LANHint() string {
	return fmt.Sprintf("write %s@eth0 with the interface of its LAN, or %[1]s/%d with the prefix length of its LAN", a.Addr, a.usualBits())
}

// longestLabel is the kernel's limit (IFNAMSIZ).
const longestLabel = 15

var labelSuffix = regexp.MustCompile(`^[A-Za-z0-9._:-]+$`)

// ParseServiceAddress parses a service address. On failure it returns a hint.
func ParseServiceAddress(text string) (a ServiceAddress, hint string) {
	text, label, hasName := strings.Cut(text, "@")
	named, suffix, hasLabel := strings.Cut(label, ":")
	if hasName && !interfaceName.MatchString(named) {
		return a, "put an interface name after the @, as in 192.0.2.80/24@bond0"
	}
	if !hasLabel {
		label = ""
	} else if !labelSuffix.MatchString(suffix) || len(label) > longestLabel {
		return a, fmt.Sprintf("a label is the interface, a colon and a name, at most %d characters in all, as in 192.0.2.80/24@eth0:vip", longestLabel)
	}
	ip, err := netip.ParseAddr(text)
	bits := ip.BitLen()
	if p, e := netip.ParsePrefix(text); e == nil {
		ip, bits, err = p.Addr(), p.Bits(), nil
	} else if err == nil && !hasName {
		return ServiceAddress{Addr: ip}, ""
	}
	switch {
	case err != nil || bits == 0:
		return a, "such as 10.71.100.1, or 192.0.2.80/24 on a LAN"
	case bits == ip.BitLen() && !hasName:
		return a, fmt.Sprintf("write %s, without prefix length", ip)
	case hasLabel && !ip.Is4():
		return a, "only IPv4 addresses have labels: remove :" + suffix
	}
	return ServiceAddress{ip, routing.LAN{Bits: bits, Interface: named, Label: label}}, ""
}

// String returns the form that all nodes must agree on. It omits the interface, whose name may differ between nodes.
func (a ServiceAddress) String() string {
	if !a.LAN.Is() {
		return a.Addr.String()
	}
	return fmt.Sprintf("%s/%d", a.Addr, a.LAN.Bits)
}

// configuredAddresses returns the addresses of a service with their LAN settings.
func (s *Service) configuredAddresses() []ServiceAddress {
	all := make([]ServiceAddress, len(s.Addresses))
	for i, a := range s.Addresses {
		all[i] = ServiceAddress{a, s.LAN[a]}
	}
	return all
}

// interfaces returns ADDRESS@INTERFACE for each address that names an interface.
func (s *Service) interfaces() (named []string) {
	for _, a := range s.configuredAddresses() {
		if a.LAN.Interface != "" {
			named = append(named, a.Addr.String()+"@"+cmp.Or(a.LAN.Label, a.LAN.Interface))
		}
	}
	return named
}

// setAddresses copies the addresses from a service section.
func (s *Service) setAddresses(all []ServiceAddress) {
	for _, a := range all {
		s.Addresses = append(s.Addresses, a.Addr)
		if a.LAN.Is() {
			if s.LAN == nil {
				s.LAN = map[netip.Addr]routing.LAN{}
			}
			s.LAN[a.Addr], s.OnLAN = a.LAN, true
		}
	}
	s.OnlyOnLAN = s.OnLAN && len(s.LAN) == len(s.Addresses)
	slices.SortFunc(s.Addresses, netip.Addr.Compare)
}

// addresses rejects addresses that are unusable or already belong to a service.
func (v *validator) addresses(name string, s *ServiceSection, owner map[addr]string, self routerid.ID) {
	if len(s.Addresses) > medium.MaxAddresses {
		v.failAt(v.where(&s.Addresses), "", "%d addresses, at most %d fit into a record", len(s.Addresses), medium.MaxAddresses)
	}
	for i, a := range s.Addresses {
		at := v.where(&s.Addresses[i], &s.Addresses)
		if why, hint := AddressRefusal(a, self, v.file.direct(), v.file.hostRoutesBy()); why != "" {
			v.failAt(at, hint, "%s %s", a, why)
		}
		switch other, taken := owner[a.Addr]; {
		case taken && a.IsLinkLocalUnicast():
			v.failAt(at, "use another one on each LAN, such as fe80::2", "%s is listed twice: a link-local address can be used on only one LAN of a cluster", a.Addr)
		case taken && other == name:
			v.failAt(at, "remove one of them", "%s is listed twice", a.Addr)
		case taken:
			v.failAt(at, "an address can belong to only one service",
				"%s is an address of service %s already, at %s", a.Addr, other, v.origin(v.addressAt(other, a.Addr)))
		default:
			owner[a.Addr] = name
		}
	}
}

func (v *validator) addressAt(name string, a addr) Position {
	s := v.file.Services[name]
	return v.where(&s.Addresses[slices.IndexFunc(s.Addresses, func(x ServiceAddress) bool { return x.Addr == a })], s)
}

// AddressRefusal returns why an address is invalid, or "". Direct means that ospfd is not the medium.
func AddressRefusal(a ServiceAddress, self routerid.ID, direct bool, protocol string) (why, hint string) {
	switch {
	case a.Zone() != "" && a.IsLinkLocalUnicast():
		return "has a zone", fmt.Sprintf("write %s/64@%s", a.WithZone(""), Clip(a.Zone()))
	case a.Zone() != "":
		return "has a zone: it must be valid in the whole network", ""
	case a.Is4In6():
		return "is an IPv4 address in IPv6 form; write " + a.Unmap().String(), ""
	case a.IsMulticast(), a.IsLoopback(), a.IsUnspecified():
		return "is not a routable unicast address", ""
	case a.IsLinkLocalUnicast() && a.Is4():
		return "is link-local: routers do not forward packets to it", ""
	case a.IsLinkLocalUnicast() && a.LAN.Interface == "":
		return "is link-local, and needs an interface", fmt.Sprintf("write %s/64@eth0, with the interface of its LAN", a.Addr)
	case a.Is4() && (a.As4()[0] == 0 || a.As4()[0] >= 240):
		return "is reserved", ""
	case a.Is4() && routerid.FromAddr(a.Addr) == self:
		return "is the router ID of this node", ""
	case a.LAN.Is() && a.isSubnetBoundary():
		return "is the first or the last address of its subnet, which no host may have", "use an address between them"
	case a.LAN.Is() || !direct:
	case protocol == "":
		return "would be a host route, but a cluster of direct peers has no routing protocol to announce it",
			fmt.Sprintf("write it with the prefix length of its LAN, as in %s/%d, or in a cloud with its interface, as in %[1]s@eth0; or set routing: {frr: {protocol: bgp}} for FRR, or routing: {mode: connected} for any routing daemon", a.Addr, a.usualBits())
	case protocol == "ospf" && a.Is4():
		return "would be announced by ospfd, which a cluster of direct peers does not use",
			"add medium: {} and node.router-id, so that the nodes communicate through ospfd; or set routing.mode to connected"
	}
	return "", ""
}

// isSubnetBoundary reports whether a is the network or broadcast address. In a subnet of two addresses, both are host
// addresses (RFC 3021).
func (a ServiceAddress) isSubnetBoundary() bool {
	p := netip.PrefixFrom(a.Addr, a.LAN.Bits).Masked()
	return a.LAN.Bits < a.BitLen()-1 && (p.Addr() == a.Addr || a.Is4() && !p.Contains(a.Next()))
}

func (a ServiceAddress) usualBits() int {
	if a.Is4() {
		return 24
	}
	return 64
}

// validateHostAddresses compares the addresses with the interfaces of this host: a host route must be in none of their
// subnets, a LAN address in one. It reports nothing if the interfaces cannot be read.
func (l *loader) validateHostAddresses(f *File, k lan.Kernel) {
	host, err := k.Subnets()
	if err != nil {
		return
	}
	var onLAN []routing.Want
	var places []Position
	for _, s := range f.Services {
		for i, a := range f.addressesOf(s) {
			at := l.where(&s.Addresses[i], &s.Addresses)
			if a.LAN.Is() {
				onLAN, places = append(onLAN, routing.Want{Addr: a.Addr, LAN: a.LAN}), append(places, at)
			} else if a.Is6() && lan.WithoutIPv6(k, "lo") {
				l.problems = append(l.problems, Problem{
					Position: at, Message: fmt.Sprintf("IPv6 is disabled, so %s cannot be assigned", a), Hint: "see sysctl -a -r disable_ipv6", Unvalidated: true,
				})
			} else if err := subnet.Check(a.Addr, host); err != nil && (!f.direct() || f.hostRoutesBy() != "") {
				l.warnAt(at, "", "%s", err)
			}
		}
	}
	for i, err := range lan.Check(k, onLAN) {
		if err != nil { // srrd starts anyway: at boot an interface may appear later
			l.problems = append(l.problems, Problem{Position: places[i], Message: err.Error(), Unvalidated: true, Awaits: onLAN[i].Addr})
		}
	}
}
