package lan

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"srr/internal/base/subnet"
	"srr/internal/routing"
)

// quietHost is a kernel with one interface on a LAN without other hosts.
type quietHost struct {
	Kernel
	eth0     net.Interface
	subnets  []subnet.Connected
	settings map[string]string // by key
	refusal  error             // of Configure
}

func (h *quietHost) Interfaces() ([]net.Interface, error)        { return []net.Interface{h.eth0}, nil }
func (h *quietHost) Subnets() ([]subnet.Connected, error)        { return h.subnets, nil }
func (h *quietHost) Neighbors(_, _ int) ([]netlink.Neigh, error) { return nil, nil }
func (h *quietHost) Setting(_, _, key string) string             { return h.settings[key] }

func (h *quietHost) Configure(_, key, value string) error {
	if h.refusal == nil {
		h.settings[key] = value
	}
	return h.refusal
}

func (h *quietHost) OpenPackets(sync.Locker, func(Frame)) (Packets, error) { return noPackets{}, nil }

type noPackets struct{ Packets }

// endOfChain is an announcer that does nothing.
type endOfChain struct{ routing.Announcer }

func (endOfChain) Set([]routing.Want) map[netip.Addr]routing.State {
	return map[netip.Addr]routing.State{}
}

func (endOfChain) Renew() (bool, error) { return false, nil }

// standby is an announcer that has prepared for an address of each family.
type standby struct {
	*Announcer
	*quietHost
	wanted []routing.Want
}

func newStandby() *standby {
	h := &quietHost{
		eth0:     net.Interface{Name: "eth0", Index: 2, HardwareAddr: net.HardwareAddr{2, 0, 0, 0, 0, 1}, Flags: net.FlagRunning},
		subnets:  []subnet.Connected{onEth0("192.0.2.1/24", false), onEth0("2001:db8::1/64", false)},
		settings: map[string]string{"arp_ignore": "0", "disable_ipv6": "0"},
	}
	s := &standby{Announcer: New(endOfChain{}, h, func() time.Duration { return time.Hour }), quietHost: h}
	s.wanted = []routing.Want{
		{Addr: vip, LAN: routing.LAN{Bits: 24}, Prepare: true},
		{Addr: netip.MustParseAddr("2001:db8::80"), LAN: routing.LAN{Bits: 64}, Prepare: true},
	}
	s.Set(s.wanted)
	return s
}

// setsIn counts the calls of Set that Renew requests.
func (s *standby) setsIn(seconds int) (sets int) {
	for range seconds {
		if news, _ := s.Renew(); news {
			s.Set(s.wanted)
			sets++
		}
	}
	return sets
}

func TestStandbyIsSetOnlyAfterAChange(t *testing.T) {
	const seconds = 10
	for name, c := range map[string]struct {
		change func(*standby)
		sets   int
	}{
		"at rest":             {func(*standby) {}, 0},
		"another MAC address": {func(s *standby) { s.eth0.HardwareAddr = net.HardwareAddr{2, 0, 0, 0, 0, 2} }, 1},
		"a further subnet":    {func(s *standby) { s.subnets = append(s.subnets, onEth0("198.51.100.1/24", false)) }, 1},
		"a leftover address":  {func(s *standby) { s.subnets = append(s.subnets, onEth0("192.0.2.80/24", true)) }, 1},
		"a removed service":   {func(s *standby) { s.wanted = s.wanted[:1]; s.Set(s.wanted) }, 1},
		"no carrier":          {func(s *standby) { s.eth0.Flags = 0 }, seconds},
		"no own address":      {func(s *standby) { s.subnets = s.subnets[1:] }, seconds},
		"IPv6 is disabled":    {func(s *standby) { s.settings["disable_ipv6"] = "1" }, seconds},
		"a refused setting":   {func(s *standby) { s.settings["arp_ignore"] = "0"; s.refusal = errors.New("read-only") }, seconds},
		"an owned address":    {func(s *standby) { s.wanted[0].Prepare = false; s.Set(s.wanted) }, seconds},
	} {
		s := newStandby()
		s.setsIn(seconds)
		c.change(s)
		if got := s.setsIn(seconds); got != c.sets {
			t.Errorf("%s: %d calls of Set in %d s, want %d", name, got, seconds, c.sets)
		}
	}
}

func TestStandbyRestoresItsSettings(t *testing.T) {
	s := newStandby()
	s.settings["arp_ignore"] = "0"
	s.setsIn(1)
	if got := s.settings["arp_ignore"]; got != "3" {
		t.Errorf("arp_ignore is %s a second after it was reset, want 3", got)
	}
}
