// Package config reads a node's configuration: one YAML file and the conf.d
// directory beside it. It knows every default, finds every mistake with file,
// line, column and a hint, compares two configurations for a reload, and
// persists what the console changes.
//
// The shape of the file is the type File: its fields' comments are the
// reference in docs/configuration.md and the descriptions in the JSON Schema
// (go run ./internal/config/schema).
package config

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"srr/internal/agent/kinds"
	"srr/internal/base/routerid"
	"srr/internal/discovery/signed"
	"srr/internal/identity"
	"srr/internal/routing"
	"srr/internal/service"
)

// DefaultPath is where srrd looks for its configuration.
const DefaultPath = "/etc/srr/srr.yaml"

// Config is a configuration that passed every check, with all defaults filled in.
type Config struct {
	Path     string   // of the main file
	Files    []string // all files that were read, the main file first
	Cluster  string
	Name     string      // of this node
	RouterID routerid.ID // 0: a witness
	Peers    []Peer      // sorted by name, this node among them
	// Direct: nodes talk to their peers, and there is no ospfd. Medium says nothing then.
	Direct    bool
	Heartbeat time.Duration
	Medium    Medium
	Routing   Routing
	Paths     Paths
	Access    []identity.Rule
	Console   Console
	Notify    []Notify
	Join      Join
	Quorum    Quorum // the zero value: there is none, and no strict service
	// ParallelStarts is how many units may start at once on this node, ≥ 1.
	ParallelStarts int
	LeaveGrace     time.Duration // between the flush of a record and primitive `deactivate`
	DetachFor      time.Duration // lifetime of addresses that a detached daemon leaves
	ResyncRate     Rate
	Services       []Service // sorted by name
	Unvalidated    Problems  // see LoadAtStart
	Warnings       Problems  // what is in force, and probably not meant so
}

// Medium is FRR's ospfd, reached through its OSPF API.
type Medium struct {
	OSPFAPI    netip.AddrPort // always a loopback address
	OpaqueType uint8          // 128–255, RFC 5250, section 7
	Filter     bool           // close the API to other hosts
	Signatures signed.Mode
}

// Routing announces addresses through FRR.
type Routing struct {
	BGP bool   // bgpd announces host routes, and not ospfd and ospf6d
	VTY string // directory of the vty sockets
	// MinArrival of every router of the domain: how old an LSA must be at least
	// before its successor is accepted (RFC 2328, MinLSArrival).
	MinArrival time.Duration
}

// Paths is where the daemon keeps its things.
type Paths struct {
	State  string // what survives reboots
	Run    string // sockets, what does not
	PKI    string // certificates and keys
	Cgroup string // the slice of services' scopes; without systemd a cgroup, relative to the root
}

// Console is where the console is; the zero value: nowhere.
type Console struct {
	Listen netip.AddrPort
	// Advertised is what the other nodes are told of it; the zero value: nothing.
	Advertised netip.AddrPort
	Edit       bool // services may be changed through it
}

// Join is the join gate (docs/placement.md, Joining).
type Join struct {
	AloneAfter      time.Duration
	StartWhenCutOff bool
}

// Quorum is who grants leases on strict services, and for how long. The voters of the file found
// the first set of voters, and change no later one.
type Quorum struct {
	Voters []Voter // sorted by name
	Lease  time.Duration
}

// Voter is a node that votes, and where it listens.
type Voter struct {
	Name    string
	Address netip.AddrPort
}

// Voter finds a voter by its name.
func (q *Quorum) Voter(name string) (Voter, bool) {
	for _, v := range q.Voters {
		if v.Name == name {
			return v, true
		}
	}
	return Voter{}, false
}

// Witness reports whether this node votes, and does nothing else.
func (c *Config) Witness() bool { return c.RouterID == 0 }

// Service is one service of this node: what the core sees, how its primitives
// are carried out, and how it is checked.
type Service struct {
	service.Spec
	LAN   map[netip.Addr]routing.LAN // those of its addresses that are no host routes
	Agent kinds.Spec
	Check CheckSpec
	// Publish is the program of primitive publish, absolute, and its arguments.
	Publish []string
	Hooks   []Hook
	Weights []Weight
	Routes  []routing.Route
	Where   Position // of its definition
	Own     bool     // SaveService can replace it: it has conf.d/NAME.yaml for itself
}

// Address is an address of a service, and how it is announced.
func (c *Config) Address(s *Service, a netip.Addr) routing.Want {
	w := routing.Want{Addr: a, Service: s.Name, LAN: s.LAN[a], BGP: c.Routing.BGP}
	if len(s.Routes) > 0 {
		w.Routes = &s.Routes
	}
	return w
}

// ByOSPFd are those addresses of a service that ospfd announces.
func (c *Config) ByOSPFd(s *Service) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(s.Addresses), func(a netip.Addr) bool { return c.Address(s, a).By() != routing.OSPF })
}

// Service finds a service by its name; nil if there is none.
func (c *Config) Service(name string) *Service {
	for i := range c.Services {
		if c.Services[i].Name == name {
			return &c.Services[i]
		}
	}
	return nil
}

// Prober looks at what the configuration names, at several things at once: whether
// an agent can do what its spec says: whether the Makefile exists and has the
// targets, the executable may be executed, the unit is known. An error may join
// several (errors.Join): each is reported by itself. One that holds an
// *agent.Unvalidated says that it could not look.
type Prober interface {
	CheckAgent(context.Context, kinds.Spec) error
	// OwnTimeouts is how long a service says itself that its primitives may take.
	OwnTimeouts(context.Context, kinds.Spec) (kinds.Timeouts, error)
	// CheckSecret looks whether a secret can be read from a file, and by nobody
	// but root.
	CheckSecret(path string) error
	// CheckAuthority looks whether nobody but root says whose certificates are believed:
	// whoever does gets the secret that is sent there.
	CheckAuthority(path string) error
}
