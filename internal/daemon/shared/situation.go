package shared

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/base/subnet"
	"srr/internal/config/document"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// situation is the input of the planning and guarding of changes, which are pure.
type situation struct {
	self       string
	direct     bool // router IDs derive from addresses
	trust      *history.Trust
	docs       map[string]string
	revoked    []history.Member
	reachable  []string              // members that respond and can store a revision, including this one
	reports    []sharedconfig.Status // of all members that have joined, including this one
	snapshot   *api.Snapshot
	inspector  inspector
	interfaces subnet.Reader // of this server

	// readRecord asks the voters about a mirror, by its ID. It returns nil without a quorum.
	readRecord func(id string) *api.Mirror
	// mayHave returns the documents that an absent server may have in force, as documentsSince does.
	mayHave func(server string) iter.Seq[map[string]string]
	// keepsDevices is a member whose replacement has its replicas, as the operator has stated.
	keepsDevices string
}

// record returns the state of a mirror, or without a quorum the last one that this node has seen; nil if there is none.
func (x *situation) record(id, name string) *api.Mirror {
	return cmp.Or(x.readRecord(id), x.mirror(name))
}

// needsLeases reports whether any server has a strict service, or may have one in its local files.
func (x *situation) needsLeases() bool {
	mayBeStrict := func(m sharedconfig.Status) bool {
		return m.Strict || m.Reachable && m.Level < sharedconfig.LevelAddresses && slices.Contains(x.trust.Servers(), m.Name)
	}
	return slices.ContainsFunc(x.reports, mayBeStrict) || x.inspector.catalog(x.docs).hasStrict()
}

// olderMember returns a member that has reported a version below a level; empty if there is none.
func (x *situation) olderMember(level int) string {
	for _, m := range x.reports {
		if m.Format > 0 && m.Level < level {
			return m.Name
		}
	}
	return ""
}

// stillDown returns the servers among the names that do not respond.
func (x *situation) stillDown(names []string) []string {
	return slices.DeleteFunc(x.trust.Servers(), func(name string) bool { return !slices.Contains(names, name) || x.responds(name) })
}

func (x *situation) responds(name string) bool { return slices.Contains(x.reachable, name) }

func (x *situation) wasRevoked(name string) bool {
	return slices.ContainsFunc(x.revoked, func(m history.Member) bool { return m.Name == name })
}

// formed returns the quorum; nil if this node knows no voter set.
func (x *situation) formed() *api.Quorum {
	if q := x.snapshot.Quorum; q != nil && q.Set > 0 && !x.trust.Dissolved {
		return q
	}
	return nil
}

// hasNeverFormed tells a quorum that does not exist from one that this node has not learned yet: a majority that has kept
// its state would know a set.
func (x *situation) hasNeverFormed() bool {
	q := x.snapshot.Quorum
	if q == nil || q.Set > 0 {
		return false
	}
	intact := slices.DeleteFunc(slices.Clone(q.Voters), func(v api.Voter) bool { return v.Fault != "" || x.wasRevoked(v.Name) })
	return len(intact) > len(x.voters())/2
}

// voters returns the hosts among the actual voters, or else those that are to form the quorum.
func (x *situation) voters() (names []string) {
	if x.formed() == nil {
		return x.trust.Voters
	}
	for _, v := range x.formed().Voters {
		if v.Device == "" {
			names = append(names, v.Name)
		}
	}
	slices.Sort(names)
	return names
}

// storage returns the storage witness that goes with voters; zero if there is none.
func (x *situation) storage() history.Storage {
	if x.formed() == nil {
		return x.trust.Storage
	}
	return storageOf(x.formed())
}

func (x *situation) hasStorage() bool { return x.storage() != history.Storage{} }

func storageOf(q *api.Quorum) history.Storage {
	for _, v := range q.Voters {
		if v.Device != "" {
			return history.Storage{Name: v.Name, Device: v.Device}
		}
	}
	return history.Storage{}
}

// granting returns the hosts of which a majority must agree to a lease. Beside a storage witness that can be one server.
func (x *situation) granting() []string {
	switch q := x.formed(); {
	case q != nil && q.Alone != "":
		return []string{q.Alone}
	case q == nil && x.hasStorage() && slices.Contains(x.voters(), x.self): // The first set needs both servers.
		return []string{x.self}
	}
	return x.voters()
}

// spare returns a reachable member that could take a vote; empty if there is none. Only servers share a storage witness.
func (x *situation) spare(except string) string {
	for _, m := range x.trust.Members {
		busy := slices.ContainsFunc(x.trust.Steps, func(s history.Step) bool { return s.Node == m.Name && (s.Kind == stepVote || s.Kind == stepRevoke) })
		suits := !m.Witness() || !x.hasStorage()
		if m.Name != except && suits && !busy && x.responds(m.Name) && !slices.Contains(x.voters(), m.Name) {
			return m.Name
		}
	}
	return ""
}

func (x *situation) member(name string) (*history.Member, error) {
	if m := x.trust.Member(name); m != nil {
		return m, nil
	}
	if x.hasStorage() && name == x.storage().Name {
		return nil, refuse("member", "srrctl quorum replace "+name+" NEW[=/PATH] exchanges it", "%s is the storage witness, which is not a member", name)
	}
	return nil, refuse("not-found", "srrctl status lists the members", "%.64q is not a member", name)
}

// mirror returns the state of a mirror; nil if this node does not know it.
func (x *situation) mirror(service string) *api.Mirror {
	if svc, err := x.snapshot.FindService(service); err == nil && svc.Mirror != nil && !svc.Mirror.Unheard {
		return svc.Mirror
	}
	return nil
}

func (x *situation) hasLastReplica(node string, info *document.Info) bool {
	m := x.mirror(info.Name)
	return m != nil && m.Of(node) != nil && m.Of(node).State == api.CopyGood &&
		!slices.ContainsFunc(m.Copies, func(c api.MirrorCopy) bool { return c.Node != node && c.UpToDate() })
}

// servicesWith describes the services whose definition contains a word, sorted by name.
func servicesWith(docs map[string]string, word string) (all []document.Info) {
	for _, name := range slices.Sorted(maps.Keys(docs)) {
		if strings.HasPrefix(name, document.ServicePrefix) && strings.Contains(docs[name], word) {
			if info, err := document.Inspect(docs[name]); err == nil {
				all = append(all, info)
			}
		}
	}
	return all
}

// mirrorsOn describes the mirrors that have a node among their nodes.
func mirrorsOn(docs map[string]string, node string) []document.Info {
	return slices.DeleteFunc(servicesWith(docs, "mirror"), func(i document.Info) bool { return !i.Mirror || !slices.Contains(i.Nodes, node) })
}
