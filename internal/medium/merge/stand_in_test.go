package merge

import (
	"errors"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// current is the node record of a member that has this version.
func current(counter uint64, flags medium.NodeFlags) medium.Seen {
	s := seen("", counter)
	s.Record.Node = &medium.Node{Level: medium.CurrentLevel, Flags: flags}
	return s
}

func healthyAndCurrent(t *testing.T) *bench {
	b := newBench(t)
	b.ospf(adjacent, reaches(router, other), current(1, 0), medium.Up{})
	b.peers(current(1, 0), reaches(other))
	return b
}

var lost = medium.Down{Err: errors.New("EOF")}

func (b *bench) wantStandIn(want bool) {
	b.t.Helper()
	if got := b.links.WithoutOSPF != ""; got != want {
		b.t.Errorf("the core has the links %+v, want a stand-in: %v", b.links, want)
	}
}

func TestPeerLinksStandInUntilOSPFHasConverged(t *testing.T) {
	b := healthyAndCurrent(t)
	b.ospf(lost)
	b.peers(seen("web", 2))
	b.want("2 by peer link map[:1 web:2]")
	b.wantStandIn(true)

	b.ospf(medium.Links{}, medium.Up{}, adjacent, reaches(router))
	b.wantStandIn(true)
	b.ospf(reaches(router, other))
	b.wantStandIn(false)
	b.want("2 by spf, 9 by spf map[:1 web:2]")
	if len(b.ups) != 1 {
		t.Errorf("the medium came up %d times, want once", len(b.ups))
	}
}

func TestStandInEndsWithTheLastLink(t *testing.T) {
	b := healthyAndCurrent(t)
	b.ospf(lost)
	b.peers(reaches())
	b.want(" map[]")
}

// A node that only OSPF reaches would take the services over.
func TestNoStandInWithoutALinkToEveryNode(t *testing.T) {
	b := healthyAndCurrent(t)
	stranger := current(1, 0)
	stranger.Record.Author = router
	b.ospf(stranger, lost)
	b.want(" map[]")
}

func TestNoStandInOverRoutesOfOSPF(t *testing.T) {
	b := healthyAndCurrent(t)
	b.SetBehindOSPF([]routerid.ID{other})
	b.ospf(lost)
	b.want(" map[]")
}

func TestMemberThatIsBackInOSPFNeedsItsRoute(t *testing.T) {
	b := healthyAndCurrent(t)
	b.peers(current(2, medium.WithoutOSPF), current(3, 0))
	b.ospf(current(3, 0), reaches(router))
	b.want("9 by spf map[:3]")
}

// As in systemctl restart frr srrd: srrd exits first, and cannot report the loss of ospfd.
func TestMemberThatRestartsBothDaemonsStaysReachable(t *testing.T) {
	b := healthyAndCurrent(t)
	b.peers(current(2, medium.Detached), gone("", 2))
	b.ospf(gone("", 1), reaches(router))
	b.want("2 by peer link, 9 by spf map[]")
}

// Its services run on while its srrd restarts, and the next srrd stops them if ospfd stays away.
func TestMemberWithoutOSPFStaysReachableWhileItsSRRDRestarts(t *testing.T) {
	const tolerance = 20 * time.Second
	b := healthyAndCurrent(t)
	b.ospf(gone("", 1), reaches(router))
	last := current(2, medium.WithoutOSPF)
	last.Record.Node.Tolerance = tolerance
	b.peers(last)
	b.wait(time.Minute)
	b.peers(gone("", 2))
	b.wait(tolerance)
	b.want("2 by peer link, 9 by spf map[]")
	b.wait(convergeWithin)
	b.want("9 by spf map[]")
}

func TestMemberWithoutOSPFStaysReachable(t *testing.T) {
	b := healthyAndCurrent(t)
	b.ospf(gone("", 1), reaches(router)) // its ospfd exits
	b.want("2 by peer link, 9 by spf map[:1]")
	b.peers(current(2, medium.WithoutOSPF))
	b.wait(time.Minute)
	b.peers(current(3, 0)) // its ospfd is back, before the route
	b.want("2 by peer link, 9 by spf map[:3]")
	b.wait(convergeWithin)
	b.want("9 by spf map[:3]")
}
