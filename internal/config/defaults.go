package config

import (
	"net/netip"
	"time"

	"srr/internal/agent/kinds"
	"srr/internal/base/tolerance"
)

// All defaults are in this file.

// leastDeadAfter is the minimum dead-after of a service with addresses: the last renewal may come up to a second after
// the daemon's last sign of life.
const leastDeadAfter = tolerance.MinAddressLifetime + time.Second

// defaultDNSUpdateEvery is the publish-every of a service with dns-update.
const defaultDNSUpdateEvery = 30 * time.Second

// anycastRise is the default of check.rise for an anycast service, whose every return makes the routers rehash flows.
const anycastRise = 3

// defaultFailureMax caps the doubling of failure-timeout.
const defaultFailureMax = 2 * time.Hour

// DefaultFile returns a file with the defaults of all sections that are not
// lists, for the schema and the reference.
func DefaultFile() *File { return defaultFile() }

// The defaults of medium.ospf-api and routing.frr.vty.
const (
	DefaultOSPFAPI = "127.0.0.1:2607"
	DefaultVTY     = "/run/frr"
)

func defaultFile() *File {
	return &File{
		Node: NodeSection{
			Heartbeat:      250 * time.Millisecond,
			ParallelStarts: 16,
			LeaveGrace:     5 * time.Second,
			DetachFor:      time.Minute,
		},
		Routing: RoutingSection{FRR: FRRSection{VTY: DefaultVTY, MinArrival: time.Second}},
		Paths:   PathsSection{State: "/var/lib/srr", Run: "/run/srr", PKI: "/etc/srr/pki", Cgroup: "srr"},
		Join:    JoinSection{AloneAfter: time.Minute, WhenCutOff: "stop"},

		Watchdog: "off", WatchdogDevice: "/dev/watchdog",
	}
}

func (m *MediumSection) setDefaults() {
	m.OSPFAPI = netip.MustParseAddrPort(DefaultOSPFAPI)
	m.OpaqueType = 222
	m.APIFilter = "nftables"
	m.Signatures = "off"
	m.Detection = "routers"
}

func (q *QuorumSection) setDefaults() { q.Lease = tolerance.DefaultLease }

func (g *GroupSection) setDefaults() { g.Preference = 100 }

func (s *ServiceSection) setDefaults() {
	*s = ServiceSection{
		Critical:          true,
		ProbeFromStandbys: true,
		TickleACKs:        true,
		Preference:        100,
		Check: CheckSection{
			HTTP:           HTTPCheck{Status: "200-399"},
			DNS:            DNSCheck{Type: "A"},
			Interval:       10 * time.Second,
			Timeout:        3 * time.Second,
			Fall:           2,
			Rise:           1,
			UnknownTimeout: 5 * time.Minute,
		},
		Timeouts: TimeoutsSection{
			Activate: 30 * time.Second, Deactivate: 30 * time.Second,
			Start: time.Minute, Stop: 30 * time.Second,
			Reload: 30 * time.Second, Restart: 90 * time.Second,
			Join: 30 * time.Second, Leave: 30 * time.Second,
			Failed: 30 * time.Second, Status: 10 * time.Second, Publish: 30 * time.Second,
		},
		DNSUpdate:         DNSUpdateSection{TTL: 30 * time.Second},
		Restarts:          RestartsSection{Max: 3, Within: 10 * time.Minute},
		FailureTimeout:    10 * time.Minute,
		FailureTimeoutMax: defaultFailureMax,
		DeadAfter:         tolerance.DefaultDeadAfter,
		Activate:          "auto",
		Exclusion:         "convergent",
		Fencing:           "optional",
		OnStopFailure:     "block",
	}
	s.Keys = kinds.Defaults()
}

// Fresh fills a section, given as a pointer, with its defaults and returns it. Sections without defaults are unchanged.
func Fresh[T any](section T) T {
	if x, ok := any(section).(defaulter); ok {
		x.setDefaults()
	}
	return section
}
