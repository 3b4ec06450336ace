package lease

import (
	"errors"
	"slices"
	"strings"
)

// Two servers can use shared storage in place of a third voter. The storage witness keeps no leases. It only decides
// which server continues alone, and that decision is a change of the voter set:
//
//   - In a pair, both servers are the members, so a majority is both. Each of them therefore has every decided record
//     and every reservation, and one of them suffices for the handover to the next set.
//   - A server whose peer is silent races for the current set on the storage (race.go). At most one wins.
//   - The winner decides the next set alone. If its voter has accepted a next set, which may have been chosen, that is
//     the one. Otherwise it is the only member of the next set, and keeps its entries and reservations. It no longer
//     needs the storage.
//   - When the peer is back, an ordinary change restores the pair (arbiter.go). The peer's own state is discarded, so
//     it may have lost it meanwhile.
//
// Proposers, claims and fencing see only sets of one or two members.

// NewSet returns the set of version 0 for a list of voters, which may include a storage witness.
func NewSet(listed []Member) Set {
	i := slices.IndexFunc(listed, Member.IsStorage)
	if i < 0 {
		return Set{Members: listed}
	}
	return Set{Members: slices.Concat(listed[:i], listed[i+1:]), Storage: listed[i]}
}

// IsStorage reports whether the voter is a storage witness.
func (m Member) IsStorage() bool { return m.Device != "" }

// Place returns the address of a voter, or the device of a storage witness.
func (m Member) Place() string {
	if m.IsStorage() {
		return m.Device
	}
	return m.Address.String()
}

// Listed returns the voters as an operator names them: with the storage witness, and with an absent server.
func (s *Set) Listed() []Member {
	if !s.Storage.IsStorage() {
		return s.Members
	}
	return sortedByName(append(s.Hosts(), s.Storage))
}

// Alone returns the name of the server that votes alone after a race; empty: there is none.
func (s *Set) Alone() string {
	if s.Absent.Node == "" || len(s.Members) != 1 {
		return ""
	}
	return s.Members[0].Node
}

// paired reports whether the members are the two servers of a storage witness.
func (s *Set) paired() bool { return s.Storage.IsStorage() && len(s.Members) == 2 }

// succeedsPair reports whether the former voters were a pair. Only a recovery, which sets Longest, can leave two
// former voters otherwise.
func (s *Set) succeedsPair() bool { return len(s.Former) == 2 && s.Longest == 0 }

// Hosts returns the members, and the absent server if there is one. The two servers of a storage witness are sorted by
// name; the first one wins a tie.
func (s *Set) Hosts() []Member {
	switch {
	case s.Absent.Node != "":
		return sortedByName(append(slices.Clone(s.Members), s.Absent))
	case s.Storage.IsStorage():
		return sortedByName(slices.Clone(s.Members))
	}
	return s.Members
}

// alone returns the successor of a pair in which one member votes alone.
func (s *Set) alone(winner int) Set {
	next := s.successor()
	next.Members = []Member{s.Members[winner]}
	next.Former = next.Members
	next.Absent = s.Members[1-winner]
	next.Storage = s.Storage
	next.Lost = s.Lost
	return next
}

func sortedByName(voters []Member) []Member {
	slices.SortFunc(voters, func(a, b Member) int { return strings.Compare(a.Node, b.Node) })
	return voters
}

// checkStorage validates the use of a storage witness, if the list has one.
func checkStorage(voters []Member) error {
	s := NewSet(voters)
	switch {
	case !s.Storage.IsStorage():
	case slices.ContainsFunc(s.Members, Member.IsStorage):
		return errors.New("only one voter can be a storage witness")
	case len(s.Members) != 2:
		return errors.New("a storage witness needs exactly two other voters, which are servers: with three or more hosts, let those vote")
	}
	return nil
}
