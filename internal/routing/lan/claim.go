package lan

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"srr/internal/routing"
)

const (
	// probeWait is how long a probe waits. A kernel on the same LAN answers in a tenth of that. RFC 5227 waits for
	// seconds, which is too long for a failover; a later reply is handled like any other conflict.
	probeWait = 2 * time.Millisecond
	// firstRetry is the time between two probes while another host has the address. It doubles, up to lastRetry.
	firstRetry = 40 * time.Millisecond
	lastRetry  = time.Second
	// defendInterval limits how often an address is defended, so that two conflicting hosts do not take it from each
	// other continuously.
	defendInterval = time.Second
	// defendAfter delays the first defense, and an announcement that a stall has made overdue. The other host may be a
	// node that took the address over during a stall of this one, which then yields within that time.
	defendAfter = 500 * time.Millisecond
	// yieldsWithin is how long a node whose own port was dead needs to reach its peers again, and to give up an address
	// that it has taken meanwhile.
	yieldsWithin = 3 * time.Second
	// overdueAfter is how late a timer must be to show a stall.
	overdueAfter = 250 * time.Millisecond
	// rivalFor is how long a conflict is reported after the other host's last packet.
	rivalFor = 10 * time.Second
	// lateFor is how long after a takeover a reply may still be one to the probe: a switch answers from its
	// control plane, which is slow.
	lateFor = time.Second
	// contendedFor is how long a probe of another host counts. A node that waits for an address probes every second.
	contendedFor = 2 * time.Second
	// contendedAfter is how long such probes must continue. A single one may be duplicate address detection.
	contendedAfter = 500 * time.Millisecond
	// copies of each probe but the first are sent, so that one loss decides nothing.
	copies = 2
	// maxSuspects bounds how many MAC addresses are verified at once.
	maxSuspects = 4
)

// repeats are the pauses between announcements. One gets lost, switches learn late, and a port that has
// just come up forwards nothing for seconds.
var repeats = [...]time.Duration{20 * time.Millisecond, 200 * time.Millisecond, time.Second, time.Second, 3 * time.Second, 10 * time.Second, 20 * time.Second}

// newFor is about the sum of these pauses.
const newFor = 35 * time.Second

// phase is the state of a claim.
//
// A reply to a probe does not prove that a host has the address: a switch with ARP suppression (RFC 9161) or an access
// point replies from its cache, in the name of a holder that is gone. So the probe is repeated by unicast to the MAC
// address in the reply. Some switches reply to that, too. Control probes count those replies: they go to a MAC address
// that is unused, so no host answers them. Only more replies to the unicast probes than to the control probes show a
// host.
//
// A ping would not do: a former holder answers it for as long as it has the local route.
type phase uint8

const (
	waiting     phase = iota // for the time of the next probe
	probing                  // for a reply to one
	collecting               // further replies to it
	controlling              // counting replies to the control probes
	verifying                // counting replies to the unicast probes
	free                     // no host has answered: the address may be configured
	announced                // the address is configured
)

// action is the kind of packets that a claim needs sent.
type action uint8

const (
	nothing action = iota
	probe
	control // as many control probes as verify sends
	verify  // unicast probes to the suspects
	announce
)

// claim is one address that is to be announced. It is plain data: time comes as an argument.
type claim struct {
	link   link
	router bool // this host forwards IPv6 there
	// refresh is the interval of the announcements that follow the first series; 0: there are none.
	refresh time.Duration
	proxy   *proxy // nil: every reply counts

	phase   phase
	next    time.Duration // when step has something to do
	retry   time.Duration // between two probes; 0: no host has answered yet
	sent    int           // announcements in the current series
	began   time.Duration // the first of them
	rival   mac           // the last other host that asserted the address
	rivalAt time.Duration // 0: no conflict

	suspects []mac         // the MAC addresses in the replies to the last probe
	cached   int           // replies to control probes, less those to unicast probes
	takenAt  time.Duration // when the kernel got the address
	expires  time.Duration // when the kernel drops it, unless srrd has renewed it by then

	strandedAt  time.Duration // when the host lost its own address in the subnet; 0: it has not
	probedAt    time.Duration // when another host last probed for the announced address
	probedFrom  time.Duration // when its series of probes began
	coAnnounced bool          // a standby announces it on another part of the LAN
	handsOver   bool          // see routing.Want.Successor
	untested    bool          // it was found free while the link had no carrier
	isUnheard   bool          // its first announcements may not have reached the gateway
}

// never is later than everything.
const never = time.Duration(1<<63 - 1)

// step advances the state machine.
func (c *claim) step(now time.Duration) action {
	if now < c.next {
		return nothing
	}
	if c.phase == announced && c.sent > 0 && now > c.next+overdueAfter {
		c.next = now + defendAfter
		return nothing
	}
	c.next = never
	switch c.phase {
	case waiting:
		c.phase, c.next = probing, now+max(probeWait, c.retry/2) // a host that has answered before may be slow
		c.suspects = nil
		return probe
	case collecting:
		c.phase, c.next, c.cached = controlling, now+c.window(), 0
		return control
	case controlling:
		c.phase, c.next = verifying, now+2*c.window()
		return verify
	case probing, verifying:
		c.phase, c.rivalAt, c.suspects = free, 0, nil
		c.untested = !c.link.carrier
	case announced:
		if len(c.suspects) > 0 && now >= c.takenAt+lateFor { // the announcements have corrected a cache by now
			c.next = now
			return verify
		}
		if c.sent == 0 {
			c.began = now
		}
		if c.sent < len(repeats) {
			c.next = now + repeats[c.sent]
		}
		if c.refresh != 0 {
			c.next = min(c.next, now+c.refresh)
		}
		c.sent++
		if now < c.expires { // after a longer stall, another node may have the address
			return announce
		}
	}
	return nothing
}

// window is the unit of time of a verification. It grows with each one that finds a host, so the replies of
// a slow switch end up in the phase that they belong to.
func (c *claim) window() time.Duration { return max(c.retry, firstRetry) / 4 }

// frames returns the frames to send for an action.
func (c *claim) frames(what action, a netip.Addr) (all []frame) {
	switch what {
	case probe:
		all = []frame{request(c.link.mac, netip.Addr{}, a)}
		if c.retry > 0 { // a host has answered before
			all = slices.Repeat(all, copies)
		}
	case announce:
		return []frame{announcement(c.link.mac, a, c.router)}
	case control, verify:
		var sender netip.Addr
		if a.Is6() { // the reply to a probe without a sender goes to all nodes (RFC 4861, section 7.2.4)
			sender = c.link.local
		}
		for _, suspect := range slices.Repeat(c.suspects, copies) {
			f := request(c.link.mac, sender, a)
			f.to = suspect
			if what == control {
				f.to = unusedMAC
			}
			all = append(all, f)
		}
		if c.phase == announced {
			c.suspects = nil
		}
	}
	return all
}

// taken notes that the address is configured in the kernel, with the given lifetime.
func (c *claim) taken(now, lifetime time.Duration) {
	c.expires = now + lifetime
	if c.phase != announced {
		c.phase, c.sent, c.next, c.takenAt, c.suspects = announced, 0, now, now, nil
	}
}

// again restarts the announcements, as soon as defendInterval permits.
func (c *claim) again(now time.Duration) {
	if c.phase == announced && c.sent > 0 {
		c.sent, c.next = 0, max(now, c.began+defendInterval)
	}
}

// noteDoubt repeats the announcements of a new address when the gateway responds again, and reports whether it has. The
// next regular one may be far away, and a short loss of the uplink causes no other repetition.
func (c *claim) noteDoubt(now time.Duration, isDoubted bool) bool {
	isBack := c.isUnheard && !isDoubted
	isNew := c.phase == announced && now < c.takenAt+newFor
	c.isUnheard = isDoubted && (c.isUnheard || isNew)
	if isBack && c.phase == announced {
		c.sent = min(c.sent, 1) // not 0, or again could not start a series sooner
		c.next = min(c.next, now+yieldsWithin)
	}
	return isBack
}

// replied: a host, or a switch in its name, has replied that it has the address.
func (c *claim) replied(now time.Duration, by mac) {
	known := slices.Contains(c.suspects, by)
	switch {
	case c.phase == waiting:
		return
	case c.phase == verifying && c.cached > 0:
		c.cached--
		return
	case c.phase == verifying, c.phase == announced && now >= c.takenAt+lateFor, !known && len(c.suspects) == maxSuspects:
		c.contested(now, by)
		return
	case c.phase == probing, c.phase == free:
		c.phase, c.next = collecting, now+c.window()
	case c.phase == controlling && known:
		c.cached++
	case c.phase == announced:
		c.again(now)
	}
	if !known {
		c.suspects = append(c.suspects, by)
	}
}

// advertised is replied for an unsolicited neighbor advertisement. That is no reply to a control probe which
// has a sender. Counted as one, a host's replies to a third node would cancel those to this one.
func (c *claim) advertised(now time.Duration, by mac) {
	if c.phase != controlling || !c.link.local.IsValid() {
		c.replied(now, by)
	}
}

// contested handles a conflict with another host: an announced address is defended, any other claim backs off.
func (c *claim) contested(now time.Duration, by mac) {
	first := c.rivalAt == 0 || now >= c.rivalAt+rivalFor
	c.rival, c.rivalAt = by, now
	switch c.phase {
	case waiting:
	case announced:
		defends := c.sent > 0
		c.again(now)
		if defends && first {
			c.next = max(c.next, now+defendAfter)
		}
	default:
		c.retry = min(max(2*c.retry, firstRetry), lastRetry)
		c.phase, c.next = waiting, now+c.retry/2 // the next verification takes the other half
	}
}

// probed notes that another host has probed for the address, and reports whether that is news.
func (c *claim) probed(now time.Duration) bool {
	if c.phase != announced {
		return false
	}
	was := c.contended(now)
	if c.probedAt == 0 || now >= c.probedAt+contendedFor {
		c.probedFrom = now
	}
	c.probedAt = now
	return c.contended(now) != was
}

// contended reports whether another host keeps probing for the address, or has it while this one waits.
func (c *claim) contended(now time.Duration) bool {
	if c.phase != announced {
		return c.rivalAt != 0
	}
	return c.probedAt >= c.probedFrom+contendedAfter && now < c.probedAt+contendedFor
}

// conflict returns the current address conflict for the operator; nil if there is none.
func (c *claim) conflict(now time.Duration, a netip.Addr) error {
	switch {
	case c.rivalAt == 0 || now >= c.rivalAt+rivalFor:
		return nil
	case c.phase == announced:
		return fmt.Errorf("%s on %s answers for %s, too: clients may reach either host; remove the address from the other host", c.rival, c.link.name, a)
	}
	return fmt.Errorf("%s on %s answers for %s: %w", c.rival, c.link.name, a, routing.ErrTaken)
}
