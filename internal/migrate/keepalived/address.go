package keepalived

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
)

// address is an entry of virtual_ipaddress.
type address struct {
	Place
	netip.Prefix
	device string
	label  string
}

// String formats the address for srr.yaml. The interface is always named, because keepalived does not choose it by the
// subnet either.
func (a address) String() string {
	switch {
	case a.IsSingleIP():
		return fmt.Sprintf("%s@%s", a.Addr(), cmp.Or(a.label, a.device))
	case a.device == "":
		return a.Prefix.String()
	}
	return fmt.Sprintf("%s@%s", a.Prefix, cmp.Or(a.label, a.device))
}

const noAddress = "an IP address is expected here: if this is a placeholder, import the file as it is on the node"

var deviceName = regexp.MustCompile(`^[A-Za-z0-9][\w.-]{0,14}$`)

func (n *node) virtualAddresses(i *instance, lists []*Statement) error {
	// The first address of any kind decides on the family of an instance.
	family := i.source
	if !family.IsValid() && len(i.peers) > 0 {
		family = i.peers[0].Addr
	}
	for _, list := range lists {
		for _, s := range n.entries(list) {
			a, err := n.virtualAddress(s, i.device)
			if err != nil {
				return err
			}
			inAdverts := list.keyword() == "virtual_ipaddress"
			if inAdverts && !family.IsValid() {
				family = a.Addr()
			}
			if inAdverts && family.Is4() != a.Addr().Is4() {
				n.Add(Ignored, s.Place, "%s is not of its instance's address family, so keepalived never set it: add it to addresses if you need it", a.Addr())
			} else if why := a.unusable(); why != "" {
				n.Add(LeftOut, s.Place, "%s %s", a.Addr(), why)
			} else {
				i.addresses = append(i.addresses, a)
			}
		}
	}
	return nil
}

func (n *node) virtualAddress(s *Statement, device string) (a address, err error) {
	a = address{Place: s.Place, device: device}
	for w := 0; w < len(s.Words); w++ {
		word := s.Words[w]
		switch p, isAddress := prefix(word); {
		case isAddress && !a.IsValid():
			a.Prefix = p
		case isAddress:
			n.Add(Ignored, s.Place, "%s: each address needs a line of its own", p.Addr())
		case word == "dev":
			w++
			a.device = s.word(w)
		case word == "label":
			w++
			a.label = s.word(w)
		case word == "use_vmac":
			_, why := reason(word)
			n.Add(LeftOut, s.Place, "%s: %s", word, why)
		case valueOption.MatchString(word):
			w++
			fallthrough
		case flagOption.MatchString(word):
			n.Add(LeftOut, s.Place, "%s: srrd has no such option for an address", word)
		case !a.IsValid():
			return a, s.Errorf("%s", noAddress)
		default:
			n.Add(LeftOut, s.Place, "unknown word after %s; keepalived may have rejected the address because of it", a.Addr())
		}
	}
	if !a.IsValid() {
		return a, s.Errorf("%s", noAddress)
	}
	if a.device != "" && !deviceName.MatchString(a.device) {
		return a, s.Errorf("the interface name of %s is not valid: if it is a placeholder, import the file as it is on the node", a.Addr())
	}
	if suffix, ok := strings.CutPrefix(a.label, a.device+":"); a.label != "" && a.label != a.device &&
		(!ok || a.device == "" || !labelSuffix.MatchString(suffix) || len(a.label) > maxLabel || a.Addr().Is6()) {
		n.Add(LeftOut, s.Place, "label: srrd takes only INTERFACE:NAME of at most %d characters, for IPv4, so ifconfig does not show the address", maxLabel)
		a.label = ""
	}
	return a, nil
}

// maxLabel is the kernel's limit.
const maxLabel = 15

var (
	labelSuffix = whole(`[A-Za-z0-9._:-]+`)
	valueOption = whole(`brd|broadcast|scope|peer|preferred_lft|track_group`)
	flagOption  = whole(`home|-nodad|mngtmpaddr|noprefixroute|autojoin|no_track`)
)

// prefix parses an address with an optional length. Without one it is a single address, as in keepalived.
func prefix(word string) (netip.Prefix, bool) {
	if strings.Contains(word, "/") {
		p, err := netip.ParsePrefix(word)
		return p, err == nil
	}
	a, err := netip.ParseAddr(word)
	return netip.PrefixFrom(a, a.BitLen()), err == nil
}

func (a address) unusable() string {
	switch {
	case a.Addr().IsLinkLocalUnicast() && a.Addr().Is4():
		return "is link-local, and srrd does not move such IPv4 addresses: hosts that use it as their router need another one"
	case a.Addr().IsLinkLocalUnicast() && a.device == "":
		return "is link-local, and has no interface: add it to addresses as ADDRESS/64@INTERFACE"
	case a.device == "lo":
		return "is on lo, where ARP does not reach it, so it is no longer set: if a routing daemon announced it, add it to addresses as a host route (addresses.md); for direct routing, set it in hooks"
	case !reachable(a.Addr()) && !a.Addr().IsLinkLocalUnicast(), a.Addr().Zone() != "":
		return "is not a routable unicast address"
	case a.Bits() == 0 || a.isEdge():
		return "is not a host address in a subnet of that length: correct or remove the prefix length"
	case a.IsSingleIP() && a.device == "":
		return "has neither an interface nor a subnet: add it to addresses as ADDRESS@INTERFACE"
	}
	return ""
}

// isEdge reports whether the address is the network or the broadcast address of its subnet. In a subnet of two, both
// are host addresses (RFC 3021).
func (a address) isEdge() bool {
	ip := a.Addr()
	return a.Bits() < ip.BitLen()-1 && (a.Masked().Addr() == ip || ip.Is4() && !a.Contains(ip.Next()))
}

// reachable reports whether srr.yaml accepts the address for a service or a node.
func reachable(a netip.Addr) bool {
	reserved := a.Is4() && (a.As4()[0] == 0 || a.As4()[0] >= 240)
	return a.IsGlobalUnicast() && !a.Is4In6() && a.Zone() == "" && !reserved
}
