package daemontest

import (
	"fmt"
	"strings"
	"time"
)

// Features describe a cluster for a Schedule.
type Features struct {
	Voters Voters
	// Routed means connected routes, with each server in its own subnet. Otherwise the services have virtual IPs on the LAN.
	Routed bool
	// RoutingCheck gives connected routes a test of the session.
	RoutingCheck bool
	// Redundant makes a management network a second link of the members.
	Redundant bool
	// ManagementGateway puts the default route on that network. Responses to the client still take the LAN.
	ManagementGateway bool
	// NoGateway leaves the hosts on a LAN without a default route. It is not drawn.
	NoGateway bool
	// Preferred gives n1 the highest preference, so that services fail back to it.
	Preferred bool
	// ShortLease sets quorum.lease to shortLease. A tolerance overrides that.
	ShortLease bool
	// StopTime sets quorum.stop-time as srrd init does.
	StopTime bool
	// Groups puts each service into a group, with a program on which it depends.
	Groups    bool
	Shared    bool
	Fencing   bool
	Hooks     bool
	Tolerance time.Duration
}

const shortLease = 4 * time.Second

// Voters selects the members of a cluster.
type Voters int

// All but ThreeServers have two servers.
const (
	NoVoters Voters = iota
	ThreeServers
	WitnessHost
	StorageWitness
	votersKinds
)

var votersNames = [...]string{"no voters", "three servers", "witness host", "storage witness"}

func (f Features) String() string {
	words := []string{votersNames[f.Voters], "tolerance " + f.Tolerance.String()}
	for _, flag := range []struct {
		name string
		set  bool
	}{
		{name: "routed", set: f.Routed},
		{name: "routing check", set: f.RoutingCheck},
		{name: "redundant", set: f.Redundant},
		{name: "management gateway", set: f.ManagementGateway},
		{name: "no gateway", set: f.NoGateway},
		{name: "preferred", set: f.Preferred},
		{name: "short lease", set: f.ShortLease},
		{name: "stop time", set: f.StopTime},
		{name: "groups", set: f.Groups},
		{name: "shared", set: f.Shared},
		{name: "fencing", set: f.Fencing},
		{name: "hooks", set: f.Hooks},
	} {
		if flag.set {
			words = append(words, flag.name)
		}
	}
	return strings.Join(words, ", ")
}

func (f Features) hasManagement() bool { return f.Redundant || f.ManagementGateway }

func (f Features) serverNames() (names []string) {
	count := 2
	if f.Voters == ThreeServers {
		count = 3
	}
	for i := range count {
		names = append(names, fmt.Sprint("n", i+1))
	}
	return names
}

// serviceNames lists web, which is not strict, and with voters the strict db.
func (f Features) serviceNames() []string {
	if f.Voters == NoVoters {
		return []string{"web"}
	}
	return []string{"web", "db"}
}

// Bound is the time after a step within which the client must be served again. It covers a lease, which is 10 s plus twice
// the tolerance, after the detection of the fault.
func (f Features) Bound() time.Duration { return 25*time.Second + 4*f.Tolerance }
