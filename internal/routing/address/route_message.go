package address

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/routing"
)

// route is a unicast route with our mark, in the kernel's terms.
type route struct {
	to            netip.Prefix
	via, src      netip.Addr
	index         int // of the interface; 0: the kernel finds it
	metric, table uint32
}

// defaultMetric6 takes the place of metric 0, which for IPv6 the kernel turns into 1024. It is ahead of
// that, as an IPv4 route is ahead of the host's.
const defaultMetric6 = 1023

// resolve translates a route. index is its interface, unless it names one.
func (n *Netlink) resolve(r routing.Route, index int) (route, error) {
	rt := route{to: r.To, via: r.Via, src: r.Src, index: index, metric: r.Metric, table: cmp.Or(r.Table, unix.RT_TABLE_MAIN)}
	if r.To.Addr().Is6() {
		rt.metric = cmp.Or(rt.metric, defaultMetric6)
	}
	if r.Dev == "" {
		return rt, nil
	}
	ifr, err := unix.NewIfreq(r.Dev)
	if err == nil {
		err = unix.IoctlIfreq(n.requests, unix.SIOCGIFINDEX, ifr)
	}
	if err != nil {
		return route{}, fmt.Errorf("find the interface %s: %w", r.Dev, err)
	}
	rt.index = int(ifr.Uint32())
	return rt, nil
}

// addRoute fails with EEXIST if the same route is there, whose lifetime it has renewed then. flags is 0, or
// NLM_F_EXCL or NLM_F_REPLACE, which concern any route with the same destination and metric.
func (n *Netlink) addRoute(r route, flags uint16, life time.Duration) error {
	scope := byte(unix.RT_SCOPE_UNIVERSE)
	if !r.via.IsValid() && r.to.Addr().Is4() {
		scope = unix.RT_SCOPE_LINK
	}
	body := r.message(scope)
	if r.to.Addr().Is6() {
		body = appendAttr(body, unix.RTA_EXPIRES, native.AppendUint32(nil, uint32(life/time.Second)))
	}
	return n.request(unix.RTM_NEWROUTE, flags|unix.NLM_F_CREATE, body)
}

// removeRoute matches our mark, so it never removes a route of the host's.
func (n *Netlink) removeRoute(r route) error {
	err := n.request(unix.RTM_DELROUTE, 0, r.message(unix.RT_SCOPE_NOWHERE))
	if err != nil && !errors.Is(err, unix.ESRCH) && !errors.Is(err, unix.ENODEV) {
		return fmt.Errorf("remove the route to %s: %w", r.to, err)
	}
	return nil
}

// message is struct rtmsg and its attributes (rtnetlink(7)).
func (r route) message(scope byte) []byte {
	b := []byte{family(r.to.Addr()), byte(r.to.Bits()), 0, 0, unix.RT_TABLE_UNSPEC, Protocol, scope, unix.RTN_UNICAST, 0, 0, 0, 0}
	b = appendAttr(b, unix.RTA_DST, r.to.Addr().AsSlice())
	b = appendAttr(b, unix.RTA_TABLE, native.AppendUint32(nil, r.table))
	b = appendAttr(b, unix.RTA_PRIORITY, native.AppendUint32(nil, r.metric))
	if r.via.IsValid() {
		b = appendAttr(b, unix.RTA_GATEWAY, r.via.AsSlice())
	}
	if r.src.IsValid() {
		b = appendAttr(b, unix.RTA_PREFSRC, r.src.AsSlice())
	}
	if r.index != 0 {
		b = appendAttr(b, unix.RTA_OIF, native.AppendUint32(nil, uint32(r.index)))
	}
	return b
}

// parseUnicastRoute is the reverse of message; ok is false for a route that is not one of our unicast routes.
func parseUnicastRoute(b []byte) (r route, ok bool, err error) {
	if len(b) < unix.SizeofRtMsg {
		return r, false, errTruncated
	}
	attrs, err := attributes(b[unix.SizeofRtMsg:])
	if err != nil || b[5] != Protocol || b[7] != unix.RTN_UNICAST {
		return r, false, err
	}
	number := func(kind uint16) uint32 {
		if len(attrs[kind]) != 4 {
			return 0
		}
		return native.Uint32(attrs[kind])
	}
	to, given := netip.AddrFromSlice(attrs[unix.RTA_DST])
	if !given && b[0] == unix.AF_INET {
		to = netip.IPv4Unspecified()
	} else if !given {
		to = netip.IPv6Unspecified()
	}
	r = route{to: netip.PrefixFrom(to, int(b[1])), index: int(number(unix.RTA_OIF)), metric: number(unix.RTA_PRIORITY), table: number(unix.RTA_TABLE)}
	r.via, _ = netip.AddrFromSlice(attrs[unix.RTA_GATEWAY])
	r.src, _ = netip.AddrFromSlice(attrs[unix.RTA_PREFSRC])
	return r, r.to.IsValid(), nil
}

// dumpRoutes returns our routes of all tables; with an error, a partial list.
func (n *Netlink) dumpRoutes() (all []route, err error) {
	for _, f := range []byte{unix.AF_INET, unix.AF_INET6} {
		request := []byte{f, 0, 0, 0, unix.RT_TABLE_UNSPEC, Protocol, 0, unix.RTN_UNICAST, 0, 0, 0, 0}
		failure := n.dump(unix.RTM_GETROUTE, request, func(b []byte) error {
			r, ok, err := parseUnicastRoute(b)
			if ok {
				all = append(all, r)
			}
			return err
		})
		if failure != nil {
			err = fmt.Errorf("dump routes: %w", failure)
		}
	}
	return all, err
}

// request sends one message and returns the kernel's result.
func (n *Netlink) request(kind, flags uint16, body []byte) error {
	n.seq++
	b := append(make([]byte, unix.SizeofNlMsghdr), body...)
	putHeader(b, kind, flags|unix.NLM_F_REQUEST|unix.NLM_F_ACK, n.seq)
	if err := n.send(b); err != nil {
		return err
	}
	for {
		messages, err := n.receive(n.requests)
		if err != nil {
			return err
		}
		for _, m := range messages {
			if m.kind != unix.NLMSG_ERROR || m.seq != n.seq || len(m.body) < 4 {
				continue
			}
			if errno := unix.Errno(-int32(native.Uint32(m.body))); errno != 0 {
				return errno
			}
			return nil
		}
	}
}
