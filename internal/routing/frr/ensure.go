package frr

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/frr/redistribution"
	"srr/internal/frr/vty"
)

const (
	// checkInterval is how often ospfd's settings are read again, and our lines in them.
	checkInterval = 10 * time.Second
	// perAddress is how long ospfd may take for one: it looks at everything anew after each line.
	perAddress = 50 * time.Millisecond
	// recheckDelay is the pause before it is looked whether more was taken away.
	recheckDelay = 300 * time.Millisecond
	// retryAfter is the pause before ospfd is asked again.
	retryAfter = 2 * time.Second
)

// syncState is how far ospfd was asked to announce our addresses.
type syncState struct {
	up    bool      // there is an ospfd, as far as is known
	busy  bool      // it is being asked
	again bool      // and something has changed since
	done  bool      // it has all that it was asked for, as far as is known
	of    time.Time // when the ospfd began that is meant
	had   bool      // that one had all of it once: what is missing now, somebody took away
	taken int       // such lines, of which nobody has been told yet
	retry *time.Timer
}

// syncResult is what ospfd has said to our addresses.
type syncResult struct {
	asking  bool                // it was started anew, and is being told
	of      map[netip.Addr]bool // the addresses that it has been told of
	refused *redistribution.Conflict
	fault   error // whatever the address
}

func (v *syncResult) fine() bool {
	return v.of != nil && !v.asking && v.refused == nil && v.fault == nil
}

// about says of an address whether ospfd is still being told of it, and why it would not announce it.
func (v *syncResult) about(a netip.Addr) (asking bool, unable error) {
	unable = v.fault
	if c := v.refused; c != nil && slices.ContainsFunc(c.Prefixes, func(p netip.Prefix) bool { return p.Contains(a) }) {
		unable = c
	}
	return v.asking || !v.of[a], unable
}

// Ready tells what is wrong with ospfd as a whole, and whether it is still being asked. That concerns a
// node without addresses, too: only AS border routers are seen from other areas.
func (a *Announcer) Ready() (asking bool, fault error) {
	if a == nil {
		return false, nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.result.asking, a.result.fault
}

// OSPFdStarted is called when there is an ospfd, again or for the first time: it may know nothing of us.
func (a *Announcer) OSPFdStarted() {
	if a == nil {
		return
	}
	a.mu.Lock()
	a.result.asking = true
	clear(a.hidden) // zebra may be a new one, too
	a.mu.Unlock()
	a.jobs.add(func() { a.sync.up = true; a.ensure() })
}

// OSPFdStopped is called when there is none.
func (a *Announcer) OSPFdStopped() {
	if a != nil {
		a.jobs.add(func() { a.sync.up, a.sync.done = false, false })
	}
}

// ensure has ospfd announce our addresses, in the background: its answer may take a while, and
// without it nothing should be started.
func (a *Announcer) ensure() {
	if a.wants == nil {
		return // an empty list would withdraw what the last srrd has left; the first Set asks
	}
	a.sync.done = false
	if a.sync.busy {
		a.sync.again = true
		return
	}
	a.startSync()
}

// recheck asks again for what was there: an operator may change ospfd's settings at
// any time, or take away what is ours (frr-reload does), and nobody tells. Meanwhile
// everything goes on.
func (a *Announcer) recheck() {
	if a.sync.done && !a.sync.busy {
		a.startSync()
	}
}

func (a *Announcer) startSync() {
	if a.sync.retry != nil {
		a.sync.retry.Stop()
	}
	a.sync.busy, a.sync.again = true, false
	var prefixes []netip.Prefix
	of := make(map[netip.Addr]bool, len(a.wants))
	for addr := range a.wants {
		prefixes, of[addr] = append(prefixes, netip.PrefixFrom(addr, addr.BitLen())), true
	}
	go func() {
		limit := 10*time.Second + time.Duration(len(prefixes))*perAddress
		ctx, cancel := context.WithTimeout(context.Background(), limit)
		defer cancel()
		began := a.VTY.Began(vty.OSPFd)
		typed, err := a.redist.Ensure(ctx, prefixes)
		is := readOSPFd(ctx, a.VTY)
		a.jobs.add(func() {
			if !a.sync.of.Equal(began) {
				a.sync.of, a.sync.had = began, false
			}
			a.handleSyncResult(is, len(typed), err, of)
		})
	}()
}

// handleSyncResult takes what came of it, and asks again what changed meanwhile, or what ospfd
// did not do: it may have been starting, or an operator may mend its configuration. typed is
// how many lines it had to be told.
func (a *Announcer) handleSyncResult(is ospfd, typed int, err error, of map[netip.Addr]bool) {
	s := &a.sync
	s.busy = false
	if s.had {
		s.taken = max(s.taken, typed)
	}
	if s.again {
		a.ensure()
		return
	}
	wasDone := s.done
	if wasDone && (is.err != nil || errors.Is(err, redistribution.ErrUnread)) {
		return // without ospfd the medium is lost, and that is told elsewhere
	}
	a.ospfd = is
	a.applyHold()
	s.done = a.storeResult(err, is.fault(a.config.Scopes), of)
	s.had = s.had || s.done
	switch {
	case !s.done:
		s.retry = time.AfterFunc(retryAfter, func() { a.jobs.add(a.ensure) })
	case s.taken > 0:
		a.metrics.invalidate(clock.SinceBoot() + redistribution.SettleTime)
		a.Operator.TakenAway(s.taken)
		s.taken = 0
		// Who does so takes one line after the other, and ospfd may need seconds to go by it.
		s.retry = time.AfterFunc(recheckDelay, func() { a.jobs.add(a.recheck) })
	case !wasDone:
		a.metrics.invalidate(clock.SinceBoot() + redistribution.SettleTime)
	default:
		a.metrics.recheck()
	}
}

// storeResult keeps what ospfd has said, and reports whether nothing is wrong.
func (a *Announcer) storeResult(err, fault error, of map[netip.Addr]bool) bool {
	v := syncResult{of: of, fault: errors.Join(err, fault)}
	if c, ok := errors.AsType[*redistribution.Conflict](err); ok {
		v.refused, v.fault = c, fault
	}
	a.mu.Lock()
	was := a.result
	a.result = v
	a.mu.Unlock()
	if !was.fine() || !v.fine() || !maps.Equal(was.of, v.of) {
		a.changed()
	}
	return err == nil && fault == nil
}
