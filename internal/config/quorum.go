package config

import (
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"

	"srr/internal/base/routerid"
	"srr/internal/base/tolerance"
	"srr/internal/lease"
)

// VotesPort is the default port of voters, next to the console's.
const VotesPort = 8444

// Voters is a mapping from names to addresses, or a list of names of peers.
type Voters map[string]*VoterAddress

func (v *Voters) decodeYAML(d *decoder, n ast.Node) {
	if _, list := n.(*ast.SequenceNode); !list {
		d.named(n, reflect.ValueOf(v).Elem())
		return
	}
	var names []string
	d.into(n, &names, `is:"name"`)
	*v, d.l.partial[v] = Voters{}, d.l.partial[&names]
	for i, name := range names {
		if (*v)[name] != nil {
			d.l.failAt(d.l.where(&names[i]), "remove one of them", "%s is listed twice", name)
		}
		(*v)[name] = &VoterAddress{ofPeer: true}
		d.l.at[(*v)[name]] = d.l.where(&names[i])
	}
}

// storage returns the storage witness among the voters. lease.Check allows only one.
func (v Voters) storage() StorageWitness {
	for _, name := range slices.Sorted(maps.Keys(v)) {
		if v[name].device != "" {
			return StorageWitness{Name: name, Device: v[name].device}
		}
	}
	return StorageWitness{}
}

// VoterAddress is an address, an address and a port, a list of them, or the device of a storage witness.
type VoterAddress struct {
	MemberAddress
	device string
	ofPeer bool // the address is taken from the peer of the same name
}

func (a *VoterAddress) decodeYAML(d *decoder, n ast.Node) {
	if n.Type() == ast.MappingType || n.Type() == ast.MappingValueType {
		a.decodeDevice(d, n)
		return
	}
	if path, _ := stringOf(n); strings.HasPrefix(path, "/") {
		d.fail(n, "write {device: "+Clip(path)+"}", "want an address, got a path")
		return
	}
	a.decode(d, n, VotesPort, "such as 10.0.0.1, or 10.0.0.1:9000 for a port other than 8444")
}

// ParseVoter reads the address of a voter.
func ParseVoter(text string) (netip.AddrPort, error) { return ParseNodeAddress(text, VotesPort) }

// Members converts the voters for package lease. Their storage IDs are not known yet.
func (q *Quorum) Members() []lease.Member {
	members := make([]lease.Member, len(q.Voters))
	for i, v := range q.Voters {
		members[i] = lease.Member{Node: v.Name, Address: v.Address}
	}
	if w := q.Storage; w.Device != "" {
		members = append(members, lease.Member{Node: w.Name, Device: w.Device})
	}
	return members
}

// quorum translates the section, and finds out whether this node is a witness.
func (l *loader) quorum(f *File, c *Config) {
	q := f.Quorum
	if q != nil {
		c.Quorum = Quorum{Voters: l.voters(q, f), Storage: q.Voters.storage(), StopTime: q.StopTime}
		c.Quorum.Lease = l.lease(q, f.Tolerance)
		l.storageServers(f, c)
		malformed := slices.ContainsFunc(l.problems, func(p Problem) bool { return p.Position == l.where(q) })
		if !f.Shared && !l.has(&q.Voters) && !malformed {
			l.missing(l.where(q), "voters")
		}
	}
	if l.has(&f.Node.RouterID) || !l.has(&f.Node) || c.Direct {
		return
	}
	at := l.where(&f.Node, f)
	if slices.ContainsFunc(l.problems, func(p Problem) bool { return p.Position == at }) {
		return // the section is malformed
	}
	switch _, votes := c.Quorum.Voter(c.Name); {
	case f.Peers != nil:
		l.failAt(at, "the router ID of ospfd, such as 10.0.0.1; without OSPF, remove the section medium", `"router-id" is missing`)
	case q == nil:
		l.missing(at, "router-id")
	case f.Node.Name == "":
		l.failAt(at, "the router ID of ospfd, such as 10.0.0.1; a witness needs node.name instead", `"router-id" is missing`)
	case !l.onlyWitnessKeys(f):
		l.failAt(at, "the router ID of ospfd, such as 10.0.0.1; a witness needs none, but its file may have only cluster, node, quorum, paths, shared and tolerance", `"router-id" is missing`)
	case !votes && !l.partial[&q.Voters]:
		l.failAt(l.where(&q.Voters, q), "add "+c.Name+" with its address, or give the node the router-id of its ospfd",
			"%s has no router-id, so it must be a witness, but it is not one of the voters", c.Name)
	}
}

// lease returns the effective length.
func (l *loader) lease(q *QuorumSection, stall time.Duration) time.Duration {
	if q.StopTime != 0 {
		if l.has(&q.Lease) {
			l.failAt(l.where(&q.Lease), "remove lease", "lease contradicts stop-time, from which the length of the lease follows")
		}
		return tolerance.LeaseFor(stall, q.StopTime)
	}
	length := tolerance.Lease(stall, q.Lease)
	if l.has(&q.Lease) && length != q.Lease {
		l.warnAt(l.where(&q.Lease), "replace it by stop-time, the time that an orderly stop may take",
			"lease has no effect: with a tolerance of %s, the lease is %s", DurationText(stall), DurationText(length))
	}
	return length
}

// StopAfter returns how long strict services run without a renewal.
func (q *Quorum) StopAfter() time.Duration { return tolerance.StopAfter(q.Lease, q.StopTime) }

// onlyWitnessKeys reports whether the file has no section that a witness would ignore.
func (l *loader) onlyWitnessKeys(f *File) bool {
	return !slices.ContainsFunc([]any{
		&f.Medium, &f.Routing, &f.Access, &f.Console, &f.Notify, &f.Fencing, &f.Join, &f.Watchdog, &f.WatchdogDevice, &f.Groups, &f.Services,
	}, l.has)
}

// voters returns the voters of the file, sorted.
func (l *loader) voters(q *QuorumSection, f *File) (voters []Voter) {
	before := len(l.problems)
	var members []lease.Member
	owner := map[netip.AddrPort]string{}
	for _, name := range slices.Sorted(maps.Keys(q.Voters)) {
		a := q.Voters[name]
		if a.device != "" {
			members = append(members, lease.Member{Node: name, Device: a.device})
			continue
		}
		if p := f.Peers[name]; a.ofPeer && p == nil {
			l.failAt(l.where(a), "write all voters with their addresses, as in {n1: 10.0.0.1, n2: 10.0.1.1, pi: 192.0.2.10}", "voter %s is not one of the peers, so its address is unknown", name)
		} else if a.ofPeer {
			a.AddrPort = netip.AddrPortFrom(p.Addr(), VotesPort)
		}
		if !a.IsValid() {
			l.partial[&q.Voters] = true // reported already
			continue
		}
		if other := owner[a.AddrPort]; other != "" {
			l.failAt(l.where(a), "each voter needs its own host", "%s has the address of voter %s, %s", name, other, a)
		}
		owner[a.AddrPort] = name
		voters = append(voters, Voter{Name: name, Address: a.AddrPort})
		members = append(members, lease.Member{Node: name, Address: a.AddrPort})
	}
	if len(l.problems) > before || l.partial[&q.Voters] || !l.has(&q.Voters) {
		return voters
	}
	if l.shared != nil || f.Shared && f.Peers == nil {
		return voters // a shared cluster changes its voters in steps, and a witness may join before it has a seat
	}
	if err := lease.Check(members); err != nil {
		l.failAt(l.where(&q.Voters), "", "%s", err)
	}
	return voters
}

// voterAddresses rejects a voter at a service address, and warns of one that is this node under another name. Owner
// maps each address to its service.
func (v *validator) voterAddresses(owner map[addr]string, self routerid.ID) {
	if v.file.Quorum == nil {
		return
	}
	voters, node := v.file.Quorum.Voters, v.file.Node.Name
	for _, name := range slices.Sorted(maps.Keys(voters)) {
		switch a := voters[name]; {
		case !a.IsValid(): // reported already
		case owner[a.Addr()] != "":
			v.failAt(v.where(a), "use a fixed address of the host", "voter %s is at %s, which moves with service %s", name, a.Addr(), owner[a.Addr()])
		case a.Addr().Is4() && routerid.FromAddr(a.Addr()) == self && node != "" && voters[node] == nil:
			v.warnAt(v.where(a), "name each voter after its node", "voter %s is at the router ID of this node, which is called %s", name, node)
		}
	}
}
