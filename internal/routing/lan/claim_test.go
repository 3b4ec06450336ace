package lan

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	vip      = netip.MustParseAddr("192.0.2.80")
	stranger = mac{2, 0, 0, 0, 0, 9}
)

// run steps a claim up to a time, and returns when it wanted something sent.
func run(c *claim, now *time.Duration, until time.Duration, what action) (at []time.Duration) {
	for c.next <= until {
		*now = max(*now, c.next)
		if c.step(*now) == what {
			at = append(at, *now)
		}
	}
	*now = until
	return at
}

func TestTakeOver(t *testing.T) {
	var c claim
	now := time.Hour
	if got := run(&c, &now, time.Hour+time.Millisecond, probe); len(got) != 1 || c.phase != probing {
		t.Fatalf("probes %v, phase %d", got, c.phase)
	}
	run(&c, &now, time.Hour+probeWait, nothing)
	if c.phase != free {
		t.Fatalf("nobody has answered, and the phase is %d", c.phase)
	}
	c.taken(now, 24*time.Hour)
	began := now
	got := run(&c, &now, 2*time.Hour, announce)
	if len(got) != len(repeats)+1 || got[0] != began || c.next != never {
		t.Errorf("announcements %v, and more at %v", got, c.next)
	}
}

// TestReturnOfTheGatewayDelaysNoAnnouncement: the repetition for the gateway is the latest one, not the only one.
func TestReturnOfTheGatewayDelaysNoAnnouncement(t *testing.T) {
	cases := map[string]struct {
		then func(c *claim, now time.Duration)
		want time.Duration
	}{
		"nothing":          {func(*claim, time.Duration) {}, yieldsWithin},
		"a peer returns":   {func(c *claim, now time.Duration) { c.again(now + defendAfter) }, defendAfter},
		"a host announces": {func(c *claim, now time.Duration) { c.contested(now, stranger) }, defendAfter},
	}
	for name, tc := range cases {
		var c claim
		now := time.Hour
		c.taken(now, time.Hour)
		c.noteDoubt(now, true)
		run(&c, &now, now+20*time.Second, announce)
		returnedAt := now
		c.noteDoubt(now, false)
		tc.then(&c, now)
		got := run(&c, &now, now+time.Minute, announce)
		if after := got[0] - returnedAt; after != tc.want {
			t.Errorf("%s: the address is announced after %v, want %v", name, after, tc.want)
		}
	}
}

// TestWaitsForAStranger: a conflicting host is probed with backoff, and the address is taken as soon as it is silent.
func TestWaitsForAStranger(t *testing.T) {
	c := claim{link: link{name: "eth0"}}
	now := time.Hour
	var pauses []time.Duration
	for range 9 {
		now = max(now, c.next)
		if c.step(now) != probe {
			t.Fatalf("no probe in phase %d", c.phase)
		}
		c.contested(now, stranger)
		pauses = append(pauses, 2*(c.next-now))
	}
	if !slices.IsSorted(pauses) || pauses[0] != firstRetry || pauses[8] != lastRetry {
		t.Errorf("pauses %v", pauses)
	}
	if err := c.conflict(now, vip); err == nil || !strings.Contains(err.Error(), "02:00:00:00:00:09 on eth0 answers for 192.0.2.80") {
		t.Errorf("trouble: %v", err)
	}
	run(&c, &now, now+lastRetry*3/2, nothing)
	if c.phase != free || c.conflict(now, vip) != nil {
		t.Errorf("phase %d, %v", c.phase, c.conflict(now, vip))
	}
}

// network answers the frames of a claim.
type network struct {
	host         bool          // stranger has the address
	cache        bool          // the switch replies to broadcasts in its name
	unicast      bool          // and to all other probes
	cacheLatency time.Duration // of those replies
	lose         int           // the number of a reply that is lost, from 1
}

// play runs a claim for a time, as the announcer does, and returns how long it took to get the address; 0: it did not.
func (n network) play(t *testing.T, c *claim, length time.Duration) (took time.Duration) {
	const began = time.Hour
	due, replies := map[time.Duration]int{}, 0
	for now := began; now < began+length; now += time.Millisecond {
		for _, f := range c.frames(c.step(now), vip) {
			if claimed(f.protocol, f.payload).IsValid() {
				n.cache = false // an announcement corrects it
				continue
			}
			if n.host && (f.to == broadcast || f.to == stranger) {
				due[now]++
			}
			if n.cache && (f.to == broadcast || n.unicast) {
				due[now+n.cacheLatency]++
			}
		}
		for range due[now] {
			replies++
			if replies != n.lose {
				c.replied(now, stranger)
			}
		}
		if c.phase == free {
			c.taken(now, 24*time.Hour)
			took = now - began
		}
		if err := c.conflict(now, vip); err != nil && !n.host && n.lose == 0 {
			t.Fatalf("%+v: after %v: %v", n, now-began, err)
		}
	}
	return took
}

// TestCachedReplies: a host keeps its address behind any switch, and no switch keeps it for a host that is gone.
func TestCachedReplies(t *testing.T) {
	for _, n := range []network{
		{},
		{cache: true},
		{cache: true, unicast: true},
		{cache: true, unicast: true, cacheLatency: time.Millisecond},
		{cache: true, unicast: true, cacheLatency: 50 * time.Millisecond},
	} {
		for n.lose = range 8 {
			var c claim
			n.host = false
			if n.play(t, &c, 200*time.Millisecond) == 0 {
				t.Errorf("%+v: the address is not taken", n)
			}
			n.host, c = true, (claim{})
			if n.lose == 1 {
				continue // the first probe is sent once
			}
			if took := n.play(t, &c, 30*time.Second); took != 0 || c.rival != stranger {
				t.Errorf("%+v: taken from a host after %v; the rival is %s", n, took, c.rival)
			}
		}
	}
}

// TestRepliesToAThirdNode: two nodes probe for the IPv6 address of a host, and each hears the replies to the other.
func TestRepliesToAThirdNode(t *testing.T) {
	addr, local := netip.MustParseAddr("2001:db8::80"), netip.MustParseAddr("fe80::1")
	for lag := time.Duration(0); lag < 50*time.Millisecond; lag += time.Millisecond {
		claims := []*claim{{link: link{local: local}}, {link: link{local: local}, next: time.Hour + lag}}
		for now := time.Hour; now < time.Hour+5*time.Second; now += time.Millisecond {
			for _, c := range claims {
				for _, f := range c.frames(c.step(now), addr) {
					switch sender := netip.AddrFrom16([16]byte(f.payload[8:])); {
					case f.to == unusedMAC:
					case sender.IsUnspecified():
						claims[0].advertised(now, stranger)
						claims[1].advertised(now, stranger)
					default:
						c.replied(now, stranger)
					}
				}
				if c.phase == free {
					t.Fatalf("with a lag of %v, the address is taken from its host after %v", lag, now-time.Hour)
				}
			}
		}
	}
}

// TestLateReply: a reply that comes after the takeover raises an alarm only if its sender replies again.
func TestLateReply(t *testing.T) {
	for _, host := range []bool{false, true} {
		var c claim
		c.taken(time.Hour, 24*time.Hour)
		c.replied(time.Hour, stranger)
		network{host: host}.play(t, &c, 3*time.Second)
		if err := c.conflict(time.Hour+3*time.Second, vip); (err != nil) != host {
			t.Errorf("with a host: %v: %v", host, err)
		}
	}
}

// TestDefends: a host that keeps asserting the address gets one defense per second, and this node's announcement comes
// last.
func TestDefends(t *testing.T) {
	var c claim
	now := time.Hour
	c.taken(now, 24*time.Hour)
	run(&c, &now, 2*time.Hour, announce)
	sent := 0
	for range 1000 {
		c.contested(now, stranger)
		sent += len(run(&c, &now, now+10*time.Millisecond, announce))
	}
	if sent < 9 || sent > 11 || c.conflict(now, vip) == nil {
		t.Errorf("%d announcements in 10 s, %v", sent, c.conflict(now, vip))
	}
	if last := run(&c, &now, now+time.Minute, announce); len(last) < len(repeats) || c.conflict(now, vip) != nil {
		t.Errorf("afterwards %v, %v", last, c.conflict(now, vip))
	}
}

// TestQuietAfterStall: a node that resumes sends neither overdue announcements nor a defense against its successor before
// it has had time to yield.
func TestQuietAfterStall(t *testing.T) {
	for _, queuedConflict := range []bool{false, true} {
		var c claim
		now := time.Hour
		c.taken(now, 24*time.Hour)
		run(&c, &now, now+3*time.Second, announce)
		now += 3 * time.Second
		resumed := now
		if queuedConflict {
			c.contested(now, stranger)
			c.contested(now, stranger)
		}
		if got := run(&c, &now, now+time.Second, announce); len(got) == 0 || got[0] != resumed+defendAfter {
			t.Errorf("conflict %t: resumed at %v, announcements at %v", queuedConflict, resumed, got)
		}
	}
}

func TestPackets(t *testing.T) {
	for _, a := range []netip.Addr{vip, netip.MustParseAddr("2001:db8::80")} {
		told, asked := announcement(stranger, a, true), request(stranger, netip.Addr{}, a)
		if got := claimed(told.protocol, told.payload); got != a {
			t.Errorf("the announcement of %s claims %s", a, got)
		}
		if from, reply := claimant(told.protocol, told.payload, unusedMAC); from != stranger || reply != a.Is6() {
			t.Errorf("the announcement of %s is from %s, reply: %v", a, from, reply)
		}
		if got := claimed(asked.protocol, asked.payload); got.IsValid() {
			t.Errorf("the probe for %s claims %s", a, got)
		}
		if a.Is6() && (checksum(told.payload) != 0 || checksum(asked.payload) != 0 || asked.to != mac{0x33, 0x33, 0xff, 0, 0, 0x80}) {
			t.Errorf("% x to %s", asked.payload, asked.to)
		}
	}
}

func FuzzClaimed(f *testing.F) {
	for _, a := range []netip.Addr{vip, netip.MustParseAddr("2001:db8::80")} {
		told := announcement(stranger, a, false)
		f.Add(told.protocol, told.payload)
	}
	f.Fuzz(func(t *testing.T, protocol uint16, b []byte) {
		if a := claimed(protocol, b); a.IsUnspecified() {
			t.Errorf("% x claims %s", b, a)
		} else if a.IsValid() {
			claimant(protocol, b, unusedMAC)
		}
	})
}

// TestRefresh: an address on a created interface is announced well within any switch's aging time, for ever.
func TestRefresh(t *testing.T) {
	c, now := claim{refresh: createdRefresh}, time.Hour
	c.taken(now, 24*time.Hour)
	run(&c, &now, 2*time.Hour, announce)
	if got := run(&c, &now, 2*time.Hour+time.Minute, announce); len(got) != 3 {
		t.Errorf("announcements in a minute, an hour after the takeover: %v", got)
	}
}

// TestExpiredAddressIsNotDefended: after a stall, the announcement of the node that took over is waiting in the socket.
func TestExpiredAddressIsNotDefended(t *testing.T) {
	const lifetime = 5 * time.Second
	c := claim{refresh: createdRefresh}
	now := time.Hour
	c.taken(now, lifetime)
	run(&c, &now, now+time.Second, announce)
	now += lifetime
	c.contested(now, stranger)
	if got := run(&c, &now, now+time.Minute, announce); got != nil {
		t.Errorf("announcements of an expired address at %v", got)
	}
	c.taken(now, time.Hour)
	if run(&c, &now, now+time.Minute, announce) == nil {
		t.Error("no announcement after the renewal")
	}
}

func TestContendedOnlyByASeriesOfProbes(t *testing.T) {
	c := claim{phase: announced}
	for _, p := range []struct {
		at   time.Duration
		want bool
	}{{time.Second, false}, {31 * time.Second, false}, {31200 * time.Millisecond, false}, {31600 * time.Millisecond, true}} {
		c.probed(p.at)
		if c.contended(p.at) != p.want {
			t.Errorf("after a probe at %v: contended is %t", p.at, !p.want)
		}
	}
}
