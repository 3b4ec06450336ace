package frrcheck

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"srr/internal/base/subnet"
	"srr/internal/doctor"
)

// CheckHost runs the checks that do not concern FRR, for a node without ospfd.
func CheckHost(e Expect) []doctor.Finding {
	f := Facts{Unread: map[string]error{}, Host: Host{Scores: map[string]int{}}}
	readScores(f.Host.Scores, f.Unread)
	maps.DeleteFunc(f.Host.Scores, func(name string, _ int) bool { return slices.Contains(watched, name) })
	return slices.Concat(memoryChecks(f, e), unreadChecks(f, e))
}

// rpFilter: a client's packet may come in on another interface than the one
// that leads back to the client; strict checking (RFC 3704) drops it.
func rpFilter(f Facts, _ Expect) []doctor.Finding {
	var all []doctor.Finding
	for _, name := range slices.Sorted(maps.Keys(f.Host.RPFilter)) {
		if _, ospf := f.Interfaces[name]; !ospf {
			continue
		}
		v := f.Host.RPFilter[name]
		all = append(all, grade(v != "1", doctor.Warn, doctor.Finding{
			Name: "rp-filter", On: name, Is: v, Want: "0 or 2",
			Lines: []string{"# shell, and in /etc/sysctl.d:", "sysctl -w net.ipv4.conf." + name + ".rp_filter=2"},
			Gain:  "with two uplinks, requests that arrive on the other uplink are not dropped",
		}))
	}
	return all
}

// addressChecks find service addresses inside of a connected subnet.
func addressChecks(f Facts, e Expect) []doctor.Finding {
	var host []subnet.Connected
	for p, interfaces := range f.Connected {
		for _, name := range interfaces {
			host = append(host, subnet.Connected{Interface: name, Subnet: p})
		}
	}
	var all []doctor.Finding
	for _, a := range e.Services {
		r := doctor.Finding{Name: "service-address", On: a.String(), Level: doctor.OK, Is: "in no connected subnet"}
		if c, bad := errors.AsType[subnet.Conflict](subnet.Check(a, host)); bad {
			r.Level, r.Is, r.Want = doctor.Warn, fmt.Sprintf("inside of %s, connected on %s", c.Subnet, c.Interface), "a prefix reserved for service addresses"
			r.Gain = "hosts in that subnet would resolve the address by ARP and not find it after a failover"
			if c.Taken() {
				r.Level, r.Is, r.Want, r.Gain = doctor.Fail, "is the address of "+c.Interface, "an address that is not otherwise in use", ""
			}
		}
		all = append(all, r)
	}
	return all
}
