package frr

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/doctor/frrcheck"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
	"srr/internal/routing"
)

// routerLSA is a router LSA with one stub link.
func routerLSA(kind packet.Type, seq, link uint32) []byte {
	body := make([]byte, 16)
	body[3] = 1
	binary.BigEndian.PutUint32(body[4:], link)
	body[12] = 3
	if kind == packet.TypeNetwork {
		body = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, 0xffffff00), link)
	}
	h := make([]byte, packet.HeaderLen)
	h[3] = byte(kind)
	binary.BigEndian.PutUint32(h[4:], 0x0a000001)
	binary.BigEndian.PutUint32(h[8:], 0x0a000001)
	binary.BigEndian.PutUint32(h[12:], seq)
	binary.BigEndian.PutUint16(h[18:], uint16(len(h)+len(body)))
	return append(h, body...)
}

func TestTopologyChanges(t *testing.T) {
	b := NewLSDB(1)
	changed := func(why string, want bool) {
		t.Helper()
		got := false
		select {
		case router := <-b.topology.changed:
			got = router == 0x0a000001
		default:
		}
		if got != want {
			t.Errorf("%s: changed %t, want %t", why, got, want)
		}
	}
	for _, kind := range []packet.Type{packet.TypeRouter, packet.TypeNetwork} {
		b.Update(lsdb.Where{}, routerLSA(kind, 0x80000001, 1))
		changed("seen for the first time", false)
		b.Update(lsdb.Where{}, routerLSA(kind, 0x80000002, 1))
		changed("refreshed", false)
		b.Delete(lsdb.Where{}, routerLSA(kind, 0x80000002, 1))
		b.Update(lsdb.Where{}, routerLSA(kind, 0x80000003, 2))
		changed("another link", true)
	}
	b.Reset()
	b.Update(lsdb.Where{}, routerLSA(packet.TypeRouter, 0x80000004, 3))
	changed("a new connection", false)
	external := routerLSA(packet.TypeRouter, 0x80000001, 1)
	external[3] = byte(packet.TypeExternal)
	b.Update(lsdb.Where{}, external)
	external[30]++
	b.Update(lsdb.Where{}, external)
	changed("an external route", false)
}

func TestUntilQuiet(t *testing.T) {
	for _, c := range []struct {
		name         string
		pause, until time.Duration // of the changes
		want         time.Duration
	}{
		{"one", time.Second, 0, topologyQuiet},
		{"some", 30 * time.Millisecond, 100 * time.Millisecond, 90*time.Millisecond + topologyQuiet},
		{"no end", 30 * time.Millisecond, time.Second, topologyLimit},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				changed, begin := make(chan routerid.ID, 1), time.Now()
				for at := c.pause; at < c.until; at += c.pause {
					time.AfterFunc(at, func() { changed <- 1 })
				}
				untilQuiet(t.Context(), changed)
				if got := time.Since(begin); got != c.want {
					t.Errorf("quiet after %s, want %s", got, c.want)
				}
			})
		})
	}
}

func TestEarlyTimes(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name      string
		addresses int
		process   frrcheck.Process
		hold      time.Duration
		want      []time.Duration
	}{
		{"tuned", maxEarlyReroute, frrcheck.Process{SPFHold: 50}, 0, []time.Duration{10 * ms, 53 * ms, 60 * ms}},
		{"a long hold", 1, frrcheck.Process{SPFDelay: 10, SPFHold: 200}, 0, []time.Duration{20 * ms}},
		{"a long delay", 1, frrcheck.Process{SPFDelay: 200, SPFHold: 50}, 0, nil},
		{"routers drop what comes too soon", 1, frrcheck.Process{SPFHold: 50}, time.Second, nil},
		{"ospfd waits between two LSAs", 1, frrcheck.Process{SPFHold: 50, LSAInterval: 5000}, 0, nil},
		{"many addresses", maxEarlyReroute + 1, frrcheck.Process{SPFHold: 50}, 0, nil},
		{"none", 0, frrcheck.Process{SPFHold: 50}, 0, nil},
	} {
		c.process.RouterID = "10.0.0.1"
		a := &Announcer{hold: c.hold, ospfd: ospfd{process: c.process}, wants: map[netip.Addr]routing.Want{}}
		for i := range c.addresses {
			a.wants[netip.AddrFrom4([4]byte{10, 71, 100, byte(i)})] = routing.Want{Announce: true}
		}
		if got := a.earlyTimes(false); !slices.Equal(got, c.want) {
			t.Errorf("%s: announced anew after %v, want %v", c.name, got, c.want)
		}
		if delay := time.Duration(c.process.SPFDelay) * ms; c.want != nil {
			c.want = append([]time.Duration{delay, delay + 2*ms, delay + 4*ms}, c.want...)
		}
		if got := a.earlyTimes(true); !slices.Equal(got, c.want) {
			t.Errorf("%s, its own link: announced anew after %v, want %v", c.name, got, c.want)
		}
	}
}

func TestRerouteIsDamped(t *testing.T) {
	var r rerouteLimiter
	var at []int
	for now := 1; now <= 41; now++ {
		if r.allow(time.Duration(now) * time.Second) {
			at = append(at, now)
		}
	}
	if want := []int{1, 2, 3, 4, 6, 11, 16, 21, 26, 31, 36, 41}; !slices.Equal(at, want) {
		t.Errorf("changes in each second: done at %v, want %v", at, want)
	}
	for i := range 5 {
		if got := r.allow(62 * time.Second); got != (i < 4) {
			t.Errorf("after a rest, change %d: done %t", i+1, got)
		}
	}
}
