package frrcheck

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"srr/internal/doctor"
	"srr/internal/frr/vty"
)

// Routers decide whether a host is reachable, so srrd cannot extend their timers by the tolerance. A stall can begin
// just before a packet is due: a protocol survives only its timeout minus one interval.

const toleranceGain = "routers keep the routes of this node through a stall that is shorter than the tolerance"

// tolerantBFDInterval keeps the multiplier of the largest tolerance below BFD's limit of 255.
const tolerantBFDInterval = 500 * time.Millisecond

// intervalsFor returns the number of intervals in the shortest timeout that survives a stall.
func intervalsFor(stall, interval time.Duration) int { return int((stall+interval-1)/interval) + 1 }

// OSPFIntervals returns the fastest hello and dead intervals, in whole seconds, that survive a stall.
func OSPFIntervals(tolerance time.Duration) (hello, dead int) {
	return 1, intervalsFor(tolerance, time.Second)
}

// ospfTimerLines sets those intervals. The prefix is "ip ospf" or "ipv6 ospf6".
func ospfTimerLines(link, prefix string, tolerance time.Duration) []string {
	hello, dead := OSPFIntervals(tolerance)
	return onInterface(link, fmt.Sprintf("%s dead-interval %d", prefix, dead), fmt.Sprintf("%s hello-interval %d", prefix, hello))
}

// bfdProfile returns the commands that define the profile srr, and leave vtysh in configuration mode.
func bfdProfile(tolerance time.Duration) []string {
	multiplier, ms := 3, int64(50)
	if tolerance > 0 {
		multiplier, ms = max(multiplier, intervalsFor(tolerance, tolerantBFDInterval)), tolerantBFDInterval.Milliseconds()
	}
	return []string{
		"configure terminal", "bfd", "profile srr",
		fmt.Sprint("detect-multiplier ", multiplier), fmt.Sprint("receive-interval ", ms), fmt.Sprint("transmit-interval ", ms), "exit", "exit",
	}
}

// FitBFD adds a profile that fits the tolerance to each finding whose commands enable BFD. FRR's default timers survive
// only 0.6 s.
func FitBFD(findings []doctor.Finding, tolerance time.Duration) []doctor.Finding {
	enables := func(line string) bool { return strings.HasSuffix(line, " bfd") }
	fitted := slices.Clone(findings)
	for i, f := range findings {
		if tolerance == 0 || !slices.ContainsFunc(f.Lines, enables) {
			continue
		}
		lines := bfdProfile(tolerance)
		for _, line := range f.Lines[1:] { // after "configure terminal"
			lines = append(lines, line)
			if enables(line) {
				lines = append(lines, line+" profile srr")
			}
		}
		fitted[i].Lines = lines
		fitted[i].Gain = fmt.Sprintf("with this profile at both ends, routers drop a failed node's routes just after the tolerance of %s", tolerance)
	}
	return fitted
}

// CheckTolerance compares the timers of OSPF, OSPFv3, BFD and BGP with the tolerance. It skips a daemon that does not
// respond: other checks report those that srrd needs.
func CheckTolerance(ctx context.Context, v VTY, tolerance time.Duration) []doctor.Finding {
	if tolerance == 0 {
		return nil
	}
	var (
		ospf       struct{ Interfaces map[string]Interface }
		ospf6      map[string]ospf6Interface
		neighbors6 struct{ Neighbors []ospf6Neighbor }
		sessions   []Session
		bgp        map[string]bgpNeighbor
	)
	unread := map[string]error{}
	show := func(daemon, command string, into any) {
		out, err := v.Show(ctx, daemon, command)
		if err != nil || !json.Valid(out) { // a daemon without a routing process may respond with text
			return
		}
		if err := json.Unmarshal(out, into); err != nil {
			unread[daemon+": "+command] = err
		}
	}
	show(vty.OSPFd, "show ip ospf interface json", &ospf)
	show("ospf6d", "show ipv6 ospf6 interface json", &ospf6)
	show("ospf6d", "show ipv6 ospf6 neighbor json", &neighbors6)
	show(vty.BFDd, "show bfd peers json", &sessions)
	show("bgpd", "show bgp neighbors json", &bgp)
	f := Facts{Interfaces: ospf.Interfaces, Unread: unread}
	return slices.Concat(ospfTolerance(f, tolerance), ospf6Tolerance(ospf6, neighbors6.Neighbors, tolerance),
		bfdTolerance(sessions, tolerance), bgpTolerance(bgp, tolerance), unreadChecks(f, Expect{}))
}

// survives completes a finding about a protocol that outlasts stalls up to a length.
func survives(longest, tolerance time.Duration, f doctor.Finding) doctor.Finding {
	f.Is += fmt.Sprintf(": survives a stall of %s", max(longest, 0))
	f.Want = fmt.Sprintf("at least the tolerance of %s, %s", tolerance, f.Want)
	f.Gain = toleranceGain
	return grade(longest >= tolerance, doctor.Warn, f)
}

const onWholeLink = "with the same intervals on all hosts and routers of the link"

func ospfTolerance(f Facts, tolerance time.Duration) (all []doctor.Finding) {
	for _, name := range f.links() {
		i := f.Interfaces[name]
		longest := time.Duration(i.DeadSecs)*time.Second - time.Duration(i.HelloMS)*time.Millisecond
		all = append(all, survives(longest, tolerance, doctor.Finding{
			Name: "ospf-tolerance", On: name, Is: fmt.Sprintf("hello %d ms, dead %d s", i.HelloMS, i.DeadSecs),
			Want: onWholeLink, Lines: ospfTimerLines(name, "ip ospf", tolerance),
		}))
	}
	return all
}

// ospf6Interface is one of `show ipv6 ospf6 interface json`.
type ospf6Interface struct {
	HelloSecs int `json:"timerIntervalsConfigHello"`
	DeadSecs  int `json:"timerIntervalsConfigDead"`
}

// ospf6Neighbor is one of `show ipv6 ospf6 neighbor json`.
type ospf6Neighbor struct {
	Interface string `json:"interfaceName"`
}

func ospf6Tolerance(interfaces map[string]ospf6Interface, neighbors []ospf6Neighbor, tolerance time.Duration) (all []doctor.Finding) {
	for _, name := range slices.Sorted(maps.Keys(interfaces)) {
		i := interfaces[name]
		if i.DeadSecs == 0 || !slices.Contains(neighbors, ospf6Neighbor{name}) {
			continue
		}
		all = append(all, survives(time.Duration(i.DeadSecs-i.HelloSecs)*time.Second, tolerance, doctor.Finding{
			Name: "ospf6-tolerance", On: name, Is: fmt.Sprintf("hello %d s, dead %d s", i.HelloSecs, i.DeadSecs),
			Want: onWholeLink, Lines: ospfTimerLines(name, "ipv6 ospf6", tolerance),
		}))
	}
	return all
}

// bfdTolerance checks both directions, because either end takes the session down (RFC 5880, section 6.8.4).
func bfdTolerance(sessions []Session, tolerance time.Duration) (all []doctor.Finding) {
	for _, s := range sessions {
		if s.Status != "up" {
			continue
		}
		sent, received := max(s.TransmitMS, s.RemoteRxMS), max(s.ReceiveMS, s.RemoteTxMS)
		longest := time.Duration(min((s.Multiplier-1)*sent, (s.RemoteMult-1)*received)) * time.Millisecond
		all = append(all, survives(longest, tolerance, doctor.Finding{
			Name: "bfd-tolerance", On: s.Peer, Is: fmt.Sprintf("sends %d × %d ms, receives %d × %d ms", s.Multiplier, sent, s.RemoteMult, received),
			Want:  "with this profile at both ends (ip ospf bfd profile srr, or neighbor … bfd profile srr); or no BFD",
			Lines: append(bfdProfile(tolerance), "end"),
		}))
	}
	return all
}

// bgpNeighbor is one of `show bgp neighbors json`. The timers of an established session are the negotiated ones.
type bgpNeighbor struct {
	State       string `json:"bgpState"`
	HoldMS      int    `json:"bgpTimerHoldTimeMsecs"`
	KeepaliveMS int    `json:"bgpTimerKeepAliveIntervalMsecs"`
}

func bgpTolerance(neighbors map[string]bgpNeighbor, tolerance time.Duration) (all []doctor.Finding) {
	const minHold = 3 // seconds; RFC 4271, section 4.2
	// A router may send its keepalives at a third of the hold time, whatever this host does.
	hold := max(minHold, int((tolerance*3/2+time.Second-1)/time.Second))
	for _, name := range slices.Sorted(maps.Keys(neighbors)) {
		n := neighbors[name]
		if n.State != "Established" || n.HoldMS == 0 { // such a hold time never expires
			continue
		}
		all = append(all, survives(time.Duration(n.HoldMS-n.KeepaliveMS)*time.Millisecond, tolerance, doctor.Finding{
			Name: "bgp-tolerance", On: name, Is: fmt.Sprintf("keepalive %d s, hold time %d s", n.KeepaliveMS/1000, n.HoldMS/1000),
			Want:  "also on the router, because the shorter hold time applies; then reset the session",
			Lines: []string{"configure terminal", "router bgp", fmt.Sprintf("neighbor %s timers %d %d", name, hold/3, hold), "end"},
		}))
	}
	return all
}
