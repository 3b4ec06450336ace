package frrcheck

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"srr/internal/doctor"
)

// links are the interfaces on which adjacencies are formed, by name.
func (f Facts) links() []string {
	var names []string
	for name, i := range f.Interfaces {
		if i.Enabled && !i.Passive && i.Network != "LOOPBACK" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func interfaceChecks(f Facts, e Expect) []doctor.Finding {
	names := f.links()
	if len(names) == 0 {
		return []doctor.Finding{{Name: "ospf-interfaces", Level: doctor.Fail, Is: "none", Want: "an interface towards a router", Lines: onInterface("IFNAME", "ip ospf area 0")}}
	}
	var all []doctor.Finding
	for _, name := range names {
		i := f.Interfaces[name]
		all = append(
			all,
			grade(i.Up, doctor.Fail, doctor.Finding{Name: "interface-up", On: name, Is: i.State, Want: "up", Lines: []string{"# shell:", "ip link set " + name + " up"}}),
			f.helloDead(name, e.Tolerance),
			grade(i.Retransmit <= 1, doctor.Warn, doctor.Finding{
				Name: "retransmit-interval", On: name, Is: fmt.Sprintf("%d s", i.Retransmit), Want: "1 s",
				Lines: onInterface(name, "ip ospf retransmit-interval 1"), Gain: "a lost LSA is retransmitted after 1 s instead of 5 s",
			}),
		)
		if slices.Contains(f.interfaceConfig(name), "no ip ospf capability opaque") { // from FRR 9.1 on
			all = append(all, doctor.Finding{
				Name: "opaque-capability", On: name, Level: doctor.Fail, Is: "off", Want: "on", Lines: onInterface(name, "ip ospf capability opaque"),
				Gain: "node and service records are opaque LSAs, which cannot cross this link without it",
			})
		}
		if i.Network == "Null" {
			all = append(all, doctor.Finding{
				Name: "network-type", On: name, Level: doctor.Fail, Is: "none", Want: "broadcast or point-to-point", Lines: []string{"# shell:", "systemctl restart frr"},
				Gain: "ospfd omits this link from its router LSA; this happens if the link comes up just as ospfd starts",
			})
		}
		if i.Network == "BROADCAST" {
			all = append(all, grade(i.Priority == 0, doctor.Warn, doctor.Finding{
				Name: "dr-priority", On: name, Is: fmt.Sprintf("priority %d, %s", i.Priority, i.State), Want: "0: routers, not service nodes, are the designated router",
				Lines: onInterface(name, "ip ospf priority 0"), Gain: "a failure of this node triggers no designated router election on the LAN",
			}))
		}
	}
	return all
}

// helloDead recommends the shortest dead interval that the tolerance allows.
func (f Facts) helloDead(name string, tolerance time.Duration) doctor.Finding {
	i := f.Interfaces[name]
	dead, lines := 1, onInterface(name, "ip ospf dead-interval minimal hello-multiplier 10")
	if tolerance > 0 {
		_, dead = OSPFIntervals(tolerance)
		lines = ospfTimerLines(name, "ip ospf", tolerance)
	}
	return grade(i.DeadSecs <= dead || f.bfdOn(name), doctor.Warn, doctor.Finding{
		Name: "hello-dead", On: name, Is: fmt.Sprintf("hello %d ms, dead %d s", i.HelloMS, i.DeadSecs),
		Want: fmt.Sprintf("dead %d s, the same on all routers of the link, or BFD", dead), Lines: lines,
		Gain: fmt.Sprintf("the routers detect a failed node after %d s instead of %d s", dead, i.DeadSecs),
	})
}

// neighborChecks: RFC 2328 section 10.1 has the states, 10.6 the MTU check.
func neighborChecks(f Facts, _ Expect) []doctor.Finding {
	var all []doctor.Finding
	for _, name := range f.links() {
		if f.Interfaces[name].Up && f.Interfaces[name].Neighbors == 0 {
			all = append(all, doctor.Finding{
				Name: "neighbors", On: name, Level: doctor.Fail, Is: "none heard", Want: "a router",
				Lines: []string{"show ip ospf interface traffic", "show ip ospf interface " + name},
				Gain:  "hello and dead intervals, area, authentication and network mask must be equal on the link, and 224.0.0.5 (protocol 89) must not be filtered",
			})
		}
	}
	slices.SortFunc(f.Neighbors, func(a, b Neighbor) int { return strings.Compare(a.RouterID+a.Interface, b.RouterID+b.Interface) })
	for _, n := range f.Neighbors {
		all = append(all, f.neighbor(n))
	}
	return all
}

func (f Facts) neighbor(n Neighbor) doctor.Finding {
	state, _, _ := strings.Cut(n.State, "/")
	link, _, _ := strings.Cut(n.Interface, ":")
	r := doctor.Finding{Name: "neighbor", On: n.RouterID + " on " + link, Is: n.State, Want: "Full, or 2-Way between two that are not designated", Level: doctor.OK}
	switch state {
	case "Full", "2-Way":
	case "Init", "Attempt":
		r.Level = doctor.Fail
		r.Gain = "the neighbor does not receive this node's hellos: look for filtered multicast (224.0.0.5, protocol 89) on its side"
	case "ExStart", "Exchange", "Loading":
		r.Level = doctor.Warn
		r.Gain = fmt.Sprintf("if this state persists, the MTUs differ: here it is %d", f.Interfaces[link].MTU)
		r.Lines = []string{"# shell, on both ends:", "ip link show " + link, fmt.Sprintf("ping -M do -s %d %s", max(f.Interfaces[link].MTU-28, 0), n.Address)}
	default:
		r.Level = doctor.Fail
	}
	return r
}

// bfdOn reports whether ospfd watches neighbors on the interface by BFD.
func (f Facts) bfdOn(name string) bool {
	return slices.ContainsFunc(f.interfaceConfig(name), func(l string) bool { return l == "ip ospf bfd" || strings.HasPrefix(l, "ip ospf bfd ") })
}

// fastDetect is the slowest detection that causes no warning, in ms.
const fastDetect = 150

// tolerantSlack is by how much the detection may exceed a tolerance without a warning, in ms.
const tolerantSlack = 1500

func bfdChecks(f Facts, e Expect) []doctor.Finding {
	var all []doctor.Finding
	profile, limit := bfdProfile(e.Tolerance), fastDetect
	if e.Tolerance > 0 {
		limit = int(e.Tolerance.Milliseconds()) + tolerantSlack
	}
	for _, name := range f.links() {
		on := f.bfdOn(name)
		if !on && e.Tolerance > 0 {
			continue // hellos are then nearly as fast as BFD may be
		}
		all = append(all, grade(on, doctor.Warn, doctor.Finding{
			Name: "bfd", On: name, Is: onOff(on), Want: "on, here and on the router", Lines: append(slices.Clone(profile), "interface "+name, "ip ospf bfd", "ip ospf bfd profile srr", "end"),
			Gain: "failover after a crash takes 130 ms (3 × 50 ms; 55 ms with 3 × 20 ms) instead of 1 s with fast hellos or 40 s without; bfdd=yes in /etc/frr/daemons",
		}))
		if on {
			all = append(all, f.sessions(name, profile, limit)...)
		}
	}
	return all
}

func (f Facts) sessions(link string, profile []string, limit int) []doctor.Finding {
	var all []doctor.Finding
	for _, s := range f.Sessions {
		if s.Interface != "" && s.Interface != link {
			continue
		}
		detect := s.DetectMS()
		all = append(all, grade(detect > 0 && detect <= limit, doctor.Warn, doctor.Finding{
			Name: "bfd-session", On: s.Peer + " on " + link, Is: fmt.Sprintf("%s, detection time %d ms", s.Status, detect), Want: fmt.Sprintf("up, detection time at most %d ms", limit),
			Lines: append(slices.Clone(profile), "interface "+link, "ip ospf bfd profile srr", "end"),
			Gain:  "a crash is detected that much earlier; both ends must be configured",
		}))
	}
	if len(all) == 0 {
		all = append(all, doctor.Finding{Name: "bfd-session", On: link, Level: doctor.Warn, Is: "none", Want: "one per neighbor", Lines: []string{"show bfd peers"}, Gain: "bfdd=yes in /etc/frr/daemons; sessions appear with the adjacency"})
	}
	return all
}

func unreadChecks(f Facts, _ Expect) []doctor.Finding {
	var all []doctor.Finding
	for _, what := range slices.Sorted(maps.Keys(f.Unread)) {
		all = append(all, doctor.Finding{Name: "unread", On: what, Level: doctor.Unknown, Is: f.Unread[what].Error()})
	}
	return all
}

// NoticesWithin returns the worst-case time for this node to detect a dead router, and the link concerned. Zero: there
// is no link, or nothing could be read.
func (f Facts) NoticesWithin() (on string, within time.Duration) {
	for _, name := range f.links() {
		d := time.Duration(f.Interfaces[name].DeadSecs) * time.Second
		if f.bfdOn(name) {
			d = 0
			for _, s := range f.Sessions {
				if s.Interface == name {
					d = max(d, time.Duration(s.DetectMS())*time.Millisecond)
				}
			}
		}
		if d > within {
			on, within = name, d
		}
	}
	return on, within
}
