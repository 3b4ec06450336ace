package lease

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// MaxVoters is how many voters a set may have, and maxLost how many given up ones it remembers.
const (
	MaxVoters = 7
	maxLost   = 4 * MaxVoters
)

// StorageID identifies what a voter has on its disk. A voter that lost it begins with another
// one, and so is a new voter, whatever its node is called.
type StorageID [16]byte

// Member is one voter of a set.
type Member struct {
	Node      string
	Address   netip.AddrPort
	StorageID StorageID
}

// Set is who votes. Each set but the first is decided by a majority of the one before, or by an
// operator after that was lost.
type Set struct {
	Version uint64 // 0: none is known
	Members []Member
	Former  []Member // who hands over what was promised before, for whoever has to finish the change
	// Lost are voters that an operator has given up. If they come back they must help nobody.
	Lost []Member
	// Longest is the length of the longest lease of which only they may know.
	Longest time.Duration
}

// What lost voters have seen last nobody knows. So a recovery goes on with numbers that are far above
// all that there can have been: a version of a set leaves room for 2^16 changes of the voters since the
// last recovery, and the ballots and epochs for 2^32 holders of a service.
const (
	changeBits = 16
	holderBits = 32
)

// recovery counts the recoveries up to a set, with gaps.
func (s *Set) recovery() uint64 { return s.Version >> changeBits }

// floor is below all ballots and epochs that are new in a set.
func (s *Set) floor() uint64 { return s.recovery() << holderBits }

// follows reports whether a set takes the place of another one, which may not know that.
func (s *Set) follows(o *Set) bool {
	return s.Version == o.Version+1 || s.recovery() > o.recovery()
}

// has reports whether a voter is in the list as what it is: by its state.
func has(voters []Member, s StorageID) bool {
	return slices.ContainsFunc(voters, func(m Member) bool { return m.StorageID == s })
}

// majority is how many of so many voters decide.
func majority(voters []Member) int { return len(voters)/2 + 1 }

// index returns the place of the node, or -1.
func index(voters []Member, node string) int {
	return slices.IndexFunc(voters, func(v Member) bool { return v.Node == node })
}

// Check tells what is wrong with the voters of a set.
func Check(voters []Member) error {
	if len(voters) == 1 {
		return errors.New("only one voter: its loss stops every strict service; use three")
	}
	return checkLeft(voters)
}

// checkLeft is Check for voters that may be all that is left: then one is better than none.
func checkLeft(voters []Member) error {
	switch n := len(voters); {
	case n == 2:
		return errors.New("two voters: the loss of either stops every strict service; add a witness, which can be any Linux host")
	case n > MaxVoters:
		return fmt.Errorf("%d voters: the limit is %d", n, MaxVoters)
	case n%2 == 0:
		return fmt.Errorf("%d voters tolerate no more failures than %d: use an odd number from 3 to %d", n, max(n-1, 0), MaxVoters)
	}
	for i, v := range voters {
		if v.Node == "" {
			return errors.New("a voter without a name")
		}
		if !v.Address.IsValid() {
			return fmt.Errorf("voter %s has no address", v.Node)
		}
		if index(voters, v.Node) != i {
			return fmt.Errorf("voter %s is listed twice", v.Node)
		}
		if slices.ContainsFunc(voters[:i], func(o Member) bool { return o.Address == v.Address }) {
			return fmt.Errorf("voter %s has the same address as another voter, %s", v.Node, v.Address)
		}
	}
	return nil
}

// sameList reports whether two lists name the same voters, in whatever order, whatever
// their states.
func sameList(a, b []Member) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(v Member) bool {
		i := index(b, v.Node)
		return i < 0 || b[i].Address != v.Address
	})
}
