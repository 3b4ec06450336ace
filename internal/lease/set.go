package lease

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// MaxVoters is the largest size of a set, and maxLost the number of lost voters that it remembers.
const (
	MaxVoters = 7
	maxLost   = 4 * MaxVoters
)

// StorageID identifies the persistent state of a voter. A voter that loses its state gets a new ID, and is thereby a
// new voter regardless of its node name.
type StorageID [16]byte

// Member is one voter of a set.
type Member struct {
	Node      string
	Address   netip.AddrPort
	StorageID StorageID
	// Device is the path of a storage witness, which has no address. Its StorageID is in its header.
	Device string
}

// Set is a versioned configuration of voters. Each set but the first is decided by a majority of its predecessor, or by
// an operator after the loss of that majority.
type Set struct {
	Version uint64 // 0: none is known
	Members []Member
	Former  []Member // the voters that hand over their entries, so that any proposer can complete the change
	// Lost are the voters that a recovery has removed. If they return, they must not vote.
	Lost []Member
	// Longest is the length of the longest lease that only lost voters may know of.
	Longest time.Duration
	// Storage is the storage witness of two servers; zero: there is none. It is not among the members: see pair.go.
	Storage Member
	// Absent is the server that does not vote while the other one votes alone.
	Absent Member
	// Carries counts how often the changes have overflowed into the part of Version that counts the recoveries.
	Carries uint64
}

// The last numbers that lost voters saw are unknown, so a recovery continues far above any possible ones: a version
// leaves room for 2^16 changes of the voters since the last recovery, and ballots and epochs for 2^32 holders of a
// service.
const (
	changeBits = 16
	holderBits = 32
)

// recovery counts the recoveries up to a set, with gaps.
func (s *Set) recovery() uint64 { return s.Version>>changeBits - s.Carries }

// successor returns the next set without its voters.
func (s *Set) successor() Set {
	next := Set{Version: s.Version + 1, Carries: s.Carries}
	if next.recovery() != s.recovery() {
		next.Carries++
	}
	return next
}

// floor is below all ballots and epochs that are new in a set.
func (s *Set) floor() uint64 { return s.recovery() << holderBits }

// follows reports whether s replaces o, as its direct successor or through a recovery.
func (s *Set) follows(o *Set) bool {
	return s.Version == o.Version+1 || s.recovery() > o.recovery()
}

// precedes reports whether s is earlier than o, with no recovery between them.
func (s *Set) precedes(o *Set) bool { return s.Version < o.Version && s.recovery() == o.recovery() }

// has reports whether a voter with the storage ID is in the list.
func has(voters []Member, s StorageID) bool {
	return slices.ContainsFunc(voters, func(m Member) bool { return m.StorageID == s })
}

// majority returns the quorum size.
func majority(voters []Member) int { return len(voters)/2 + 1 }

// index returns the position of the node, or -1.
func index(voters []Member, node string) int {
	return slices.IndexFunc(voters, func(v Member) bool { return v.Node == node })
}

// Check validates the voters of a set.
func Check(voters []Member) error {
	if len(voters) == 1 {
		return errors.New("only one voter: its loss stops every strict service; use three")
	}
	return checkLeft(voters)
}

// checkLeft is Check for the voters left after a recovery, for which a single voter is allowed.
func checkLeft(voters []Member) error {
	if err := checkStorage(voters); err != nil {
		return err
	}
	switch n := len(voters); {
	case n == 2:
		return errors.New("two voters: the loss of either stops every strict service; add a witness, which can be any Linux host, a shared disk or a file share")
	case n > MaxVoters:
		return fmt.Errorf("%d voters: the limit is %d", n, MaxVoters)
	case n%2 == 0:
		return fmt.Errorf("%d voters tolerate no more failures than %d: use an odd number from 3 to %d", n, max(n-1, 0), MaxVoters)
	}
	for i, v := range voters {
		if v.Node == "" {
			return errors.New("a voter without a name")
		}
		if !v.Address.IsValid() && !v.IsStorage() {
			return fmt.Errorf("voter %s has no address", v.Node)
		}
		if index(voters, v.Node) != i {
			return fmt.Errorf("voter %s is listed twice", v.Node)
		}
		if slices.ContainsFunc(voters[:i], func(o Member) bool { return o.Place() == v.Place() }) {
			return fmt.Errorf("voter %s has the same address as another voter, %s", v.Node, v.Address)
		}
	}
	return nil
}

// SameList reports whether two lists have the same names, addresses and devices, ignoring order and storage IDs.
func SameList(a, b []Member) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(v Member) bool {
		i := index(b, v.Node)
		return i < 0 || b[i].Place() != v.Place()
	})
}
