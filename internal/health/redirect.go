package health

import (
	"fmt"
	"net/netip"
	"os"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// redirected is RTCF_REDIRECTED of linux/in_route.h.
const redirected = 0x40000

// ForgetRedirect removes the ICMP redirect that the kernel has cached for a target, if any. No socket option bypasses one.
//
// For IPv4, Linux can only drop all cached redirects and path MTUs together, and for IPv6 the path MTU of the target
// goes, too. It learns them again when it needs them.
func ForgetRedirect(target netip.Addr) error {
	routes, err := netlink.RouteGet(target.AsSlice())
	if err != nil {
		return fmt.Errorf("look up the route to %s: %w", target, err)
	}
	for _, r := range routes {
		isRedirected := target.Is4() && r.Flags&redirected != 0
		isCached := target.Is6() && r.Flags&unix.RTM_F_CLONED != 0
		switch {
		case isRedirected:
			return os.WriteFile("/proc/sys/net/ipv4/route/flush", []byte("1"), 0)
		case isCached: // with this flag, no configured route matches
			return netlink.RouteDel(&netlink.Route{Dst: r.Dst, Table: r.Table, Flags: unix.RTM_F_CLONED})
		}
	}
	return nil
}
