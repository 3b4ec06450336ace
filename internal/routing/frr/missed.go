package frr

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"time"

	"srr/internal/frr/vty"
)

// When one of its clients ends, zebra 10.3 and later drops all changes of routes that wait in its queue, not only that
// client's. srrd withdraws its addresses just when ospfd ends, so zebra may keep one for ever, and have the next ospfd
// announce it. Only a new notification from the kernel corrects that. That leaves zebra 10.3 with a local route too
// many, which nothing removes. It prefers that to the connected one from then on, and passes neither to ospfd.

// missedChecks is the number of consecutive checks in which zebra must disagree with the kernel: it may merely lag, by
// seconds if a thousand addresses have moved.
const missedChecks = 5

// onLoopback is a connected route of lo, in `show ip route`.
var onLoopback = regexp.MustCompile(`(?m)^C.* is directly connected, lo,`)

// leftOver matches a stale local route ahead of the real one.
var leftOver = regexp.MustCompile(`(?ms)^L .*^L>[^\n]* is directly connected, lo,`)

// zebraTimeout is how long the alarm about wrong routes waits for a zebra that hangs.
const zebraTimeout = 200 * time.Millisecond

// queryZebra marks those of our wrong routes in which zebra disagrees with the kernel.
func (a *Announcer) queryZebra(ctx context.Context, wrong []wrongRoute) {
	ctx, cancel := context.WithTimeout(ctx, zebraTimeout)
	defer cancel()
	for i, w := range wrong {
		if w.router == a.RouterID {
			// Without longer-prefixes a route that is not there is an error.
			out, err := a.VTY.Show(ctx, vty.Zebra, "show ip route "+w.addr.String()+"/32 longer-prefixes")
			wrong[i].missed = err == nil && onLoopback.Match(out) != w.should
			wrong[i].hidden = err == nil && w.should && leftOver.Match(out)
		}
	}
}

// giveUpHidden makes the next Set report the addresses that zebra hides as lost, so that their services fail over.
func (a *Announcer) giveUpHidden(wrong []wrongRoute) {
	for _, w := range wrong {
		if w.hidden {
			a.mu.Lock()
			a.hidden[w.addr] = fmt.Errorf("zebra keeps an old route for %s, and hides the address from ospfd: systemctl restart frr", w.addr)
			a.mu.Unlock()
			a.changed()
		}
	}
}

// repeatMissed has the next Set repeat the address changes that zebra has missed.
func (a *Announcer) repeatMissed(wrong []wrongRoute) {
	before := a.audit.missed
	a.audit.missed = map[netip.Addr]int{}
	for _, w := range wrong {
		if !w.missed {
			continue
		}
		if looks := before[w.addr] + 1; looks < missedChecks {
			a.audit.missed[w.addr] = looks
			continue
		}
		a.Log.Warn("zebra missed an address change; repeating the change", "prefix", w.addr)
		a.mu.Lock()
		a.repeat = append(a.repeat, w.addr)
		a.mu.Unlock()
		a.changed()
	}
}
