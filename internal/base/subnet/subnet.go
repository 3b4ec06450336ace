// Package subnet reads this host's connected subnets, to find the interface of a LAN address and to detect host routes
// that would never be used.
package subnet

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"syscall"
)

// Connected is an address of an interface, with its subnet.
type Connected struct {
	Interface   string
	Addr        netip.Addr   // of this host; invalid where only the subnet is known
	Subnet      netip.Prefix // that it is connected to
	HasLifetime bool         // true for all addresses that srrd sets
	Protocol    byte         // the originator (IFA_PROTO); 0: unknown
	NoCarrier   bool         // the interface has no carrier
}

// Conflict is a service address that is of no use where it is.
type Conflict struct {
	Addr netip.Addr
	Connected
}

// Taken reports that it is this host's own address, and not only in one of its subnets.
func (c Conflict) Taken() bool { return c.Connected.Addr == c.Addr || c.Subnet.IsSingleIP() }

// Error describes the conflict and its remedy.
func (c Conflict) Error() string {
	if c.Taken() {
		return fmt.Sprintf("%s is this host's own address on %s: a service needs an unused address; if keepalived added it, srrd switch-over takes it over", c.Addr, c.Interface)
	}
	return fmt.Sprintf("%s is inside of %s, the subnet of %s, whose hosts resolve it by ARP and ignore routes: "+
		"write %s/%d to use it as a virtual IP on that LAN, or choose an address outside all subnets", c.Addr, c.Subnet, c.Interface, c.Addr, c.Subnet.Bits())
}

// Check returns a [Conflict] for a service address that is in one of the subnets, nil for
// one that is not. Host addresses on lo are what srrd itself puts there. Pure.
func Check(service netip.Addr, host []Connected) error {
	var found error
	for _, c := range host {
		if !c.Subnet.Contains(service) || c.Interface == "lo" && c.Subnet.IsSingleIP() {
			continue
		}
		conflict := Conflict{service, c}
		if conflict.Taken() {
			return conflict
		}
		found = conflict
	}
	return found
}

// Find returns the interface for an address of a LAN: the one that is named, or else the first that has its
// subnet, preferably with carrier. A named one need not have the subnet, unless that would compete with
// one on another interface. A prefix of the address alone fits any subnet of a named interface. Pure.
func Find(service netip.Prefix, named string, host []Connected) (string, error) {
	var found, near Connected
	for _, c := range host {
		switch {
		case service.Addr().IsLinkLocalUnicast() && c.Interface != named: // each link has its own
		case c.Addr == service.Addr() && !c.HasLifetime:
			return "", Conflict{service.Addr(), c}
		case c.Addr == service.Addr(), c.Interface == "lo":
		case c.Subnet == service.Masked() && (named == "" || named == c.Interface):
			if found.Interface == "" || found.NoCarrier && !c.NoCarrier {
				found = c
			}
		case named != "" && named != c.Interface && c.Subnet.Bits() < service.Bits(): // a part of it may be on another link
		case c.Subnet.Contains(service.Addr()) && near.Interface == "":
			near = c
		}
	}
	switch {
	case found.Interface != "":
		return found.Interface, nil
	case named != "" && (service.IsSingleIP() || near.Interface == "" || near.Interface == named):
		return named, nil
	case near.Interface != "":
		return "", fmt.Errorf("%s is inside of %s on %s: write %s/%d@%s", service.Addr(), near.Subnet, near.Interface, service.Addr(), near.Subnet.Bits(), near.Interface)
	}
	return "", fmt.Errorf("no interface of this host has an address in %s (ip addr): add such an address, or name the interface, as in %s@eth0", service.Masked(), service)
}

// Read returns the subnets of this host, in the network namespace of the calling thread. It needs no privileges. Unlike
// [net.Interface.Addrs], which reads the addresses of all interfaces for each of them, it asks once.
func Read() ([]Connected, error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, fmt.Errorf("read interfaces: %w", err)
	}
	links := map[uint32]net.Interface{}
	for _, i := range interfaces {
		links[uint32(i.Index)] = i
	}
	dump, err := syscall.NetlinkRIB(syscall.RTM_GETADDR, syscall.AF_UNSPEC)
	if err != nil {
		return nil, fmt.Errorf("read addresses: %w", err)
	}
	messages, err := syscall.ParseNetlinkMessage(dump)
	if err != nil {
		return nil, fmt.Errorf("read addresses: %w", err)
	}
	var all []Connected
	for _, m := range messages {
		if c, ok := parse(m, links); ok {
			all = append(all, c)
		}
	}
	return all, nil
}

const ifaProto = 11 // IFA_PROTO, Linux 5.18

// parse reads one address of a dump (rtnetlink(7)). On a point-to-point link IFA_LOCAL is this host, and IFA_ADDRESS
// the other end, whose subnet it is.
func parse(m syscall.NetlinkMessage, links map[uint32]net.Interface) (c Connected, ok bool) {
	attributes, err := syscall.ParseNetlinkRouteAttr(&m)
	if m.Header.Type != syscall.RTM_NEWADDR || err != nil {
		return c, false
	}
	link := links[binary.NativeEndian.Uint32(m.Data[4:])]
	c.Interface, c.NoCarrier = link.Name, link.Flags&net.FlagRunning == 0
	var end netip.Addr
	for _, a := range attributes {
		switch a.Attr.Type {
		case syscall.IFA_LOCAL:
			c.Addr, _ = netip.AddrFromSlice(a.Value)
		case syscall.IFA_ADDRESS:
			end, _ = netip.AddrFromSlice(a.Value)
		case ifaProto:
			c.Protocol = a.Value[0]
		}
	}
	if !c.Addr.IsValid() { // IPv6 has IFA_LOCAL on such links only
		c.Addr = end
	}
	c.HasLifetime = m.Data[2]&syscall.IFA_F_PERMANENT == 0
	c.Subnet, err = end.Prefix(int(m.Data[1]))
	// srrd shows such an address to a program that starts. It is neither the host's own, nor served.
	isEarly := c.HasLifetime && c.Subnet.IsSingleIP() && m.Data[3] == syscall.RT_SCOPE_HOST
	return c, err == nil && end.IsValid() && !isEarly
}
