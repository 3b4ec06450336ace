package ecmp

import (
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"srr/internal/doctor"
	"srr/internal/routing"
)

// forwardingFindings examines this host's own multipath settings. They matter only if it forwards packets, and only
// while the service is stopped here: otherwise it delivers them locally.
func (h *Host) forwardingFindings(ctx context.Context, p routing.Protocol, addresses []netip.Addr) (all []doctor.Finding) {
	const gain = "while the service is stopped here, the packets that this host forwards are spread over the other nodes"
	for _, a := range firstOfEachFamily(addresses) {
		dir := "net/" + family(a) + "/"
		if h.Sysctl(dir+"conf/all/forwarding") != "1" {
			continue
		}
		if hashesAddressesOnly(h.Sysctl(dir+"fib_multipath_hash_policy"), h.Sysctl(dir+"fib_multipath_hash_fields")) {
			setting := "net." + family(a) + ".fib_multipath_hash_policy=1"
			all = append(all, doctor.Finding{
				Name: "anycast-hash", On: family(a), Level: doctor.Warn, Is: "this host forwards packets, and its multipath hash ignores ports", Want: setting,
				Lines: []string{"# shell:", "echo " + setting + " >>/etc/sysctl.d/srr-anycast.conf", "sysctl " + setting}, Gain: gain,
			})
		}
		running, _ := h.VTY.Show(ctx, string(p), "show running-config") // other findings report a daemon that does not answer
		if undo := singlePath(string(running), family(a)); undo != nil {
			all = append(all, doctor.Finding{
				Name: "anycast-paths", On: family(a), Level: doctor.Warn, Is: fmt.Sprintf("this host forwards packets, and %s has `maximum-paths 1`", p),
				Want: "FRR's default, which allows ECMP", Lines: undo, Gain: gain,
			})
		}
	}
	return all
}

// hashesAddressesOnly interprets the kernel's fib_multipath_hash_policy and fib_multipath_hash_fields.
func hashesAddressesOnly(policy, fields string) bool {
	const sourcePort = 0x10
	mask, _ := strconv.ParseUint(fields, 0, 32)
	return policy == "0" || policy == "2" || policy == "3" && mask&sourcePort == 0
}

// singlePath returns the commands that remove `maximum-paths 1` for a family from the default VRF; nil if it is not set.
func singlePath(running, family string) []string {
	var router, section string
	for line := range strings.Lines(running) {
		text := strings.TrimSpace(line)
		undo := "no " + strings.TrimSuffix(text, " 1") // ospfd rejects the number
		switch {
		case !strings.HasPrefix(line, " "):
			router, section = text, ""
		case strings.HasPrefix(text, "address-family "):
			section = text
		case text != "maximum-paths 1" && text != "maximum-paths ibgp 1", strings.Contains(router, " vrf "):
		case section == "":
			return []string{"configure terminal", router, undo, "end"}
		case section == "address-family "+family+" unicast":
			return []string{"configure terminal", router, section, undo, "end"}
		}
	}
	return nil
}
