package frr

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/doctor/frrcheck"
	"srr/internal/frr/redistribution"
	"srr/internal/frr/vty"
)

const (
	// checkInterval is how often ospfd's configuration, including our lines, is read again.
	checkInterval = 10 * time.Second
	// perAddress is the timeout per address: ospfd re-evaluates everything after each line.
	perAddress = 50 * time.Millisecond
	// recheckDelay is the delay before checking whether more lines were removed.
	recheckDelay = 300 * time.Millisecond
	// retryAfter is the delay before a failed sync is retried.
	retryAfter = 2 * time.Second
)

// syncState tracks the sync of our redistribution to ospfd's configuration.
type syncState struct {
	up    bool      // there is an ospfd, as far as is known
	busy  bool      // a sync is in progress
	again bool      // the wanted state has changed during it
	done  bool      // the configuration is complete, as far as is known
	of    time.Time // start time of the ospfd that was synced
	had   bool      // that ospfd was complete once, so missing lines were removed externally
	taken int       // removed lines that are not reported yet
	retry *time.Timer
}

// syncResult is the result of the last sync.
type syncResult struct {
	asking  bool                // ospfd has restarted, and is being configured
	of      map[netip.Addr]bool // the addresses that the sync covered
	areas   map[string]frrcheck.AreaKind
	refused *redistribution.Conflict
	fault   error // applies to all addresses
}

func (v *syncResult) fine() bool {
	return v.of != nil && !v.asking && v.refused == nil && v.fault == nil
}

// about returns whether the sync of an address is pending, and why ospfd would not announce it.
func (v *syncResult) about(a netip.Addr) (asking bool, unable error) {
	unable = v.fault
	if c := v.refused; c != nil && slices.ContainsFunc(c.Prefixes, func(p netip.Prefix) bool { return p.Contains(a) }) {
		unable = c
	}
	return v.asking || !v.of[a], unable
}

// Ready returns whether a sync is pending, and any fault of ospfd as a whole. That matters to a node without addresses,
// too: only AS boundary routers are visible from other areas.
func (a *Announcer) Ready() (asking bool, fault error) {
	if a == nil {
		return false, nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.result.asking, a.result.fault
}

// OSPFdStarted is called when ospfd is first found or has restarted; it may lack our configuration.
func (a *Announcer) OSPFdStarted() {
	if a == nil {
		return
	}
	a.mu.Lock()
	a.result.asking = true
	clear(a.hidden) // zebra may have restarted, too
	a.mu.Unlock()
	a.jobs.add(func() { a.sync.up = true; a.ensure() })
}

// OSPFdStopped is called when ospfd is gone.
func (a *Announcer) OSPFdStopped() {
	if a != nil {
		a.jobs.add(func() { a.sync.up, a.sync.done = false, false })
	}
}

// ensure syncs our addresses to ospfd in the background. That may take a while, and no service should start before it
// is done.
func (a *Announcer) ensure() {
	if a.wants == nil {
		return // an empty list would withdraw the previous srrd's addresses; wait for the first Set
	}
	a.sync.done = false
	if a.sync.busy {
		a.sync.again = true
		return
	}
	a.startSync()
}

// recheck repeats a completed sync: an operator may change ospfd's settings or remove our lines (frr-reload does) at
// any time, without notification. Services are unaffected meanwhile.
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

// handleSyncResult handles the result of a sync. It syncs again if the wanted state has changed meanwhile, or after a
// failure: ospfd may have been starting, or an operator may fix its configuration. typed is the number of lines
// entered.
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
		return // without ospfd the medium is down, which is reported elsewhere
	}
	a.ospfd = is
	a.applyHold()
	s.done = a.storeResult(err, is.fault(), of)
	s.had = s.had || s.done
	switch {
	case !s.done:
		s.retry = time.AfterFunc(retryAfter, func() { a.jobs.add(a.ensure) })
	case s.taken > 0:
		a.metrics.invalidate(clock.SinceBoot() + redistribution.SettleTime)
		a.Operator.ConfigRestored(s.taken)
		s.taken = 0
		// Lines are removed one by one, and ospfd may need seconds to apply that.
		s.retry = time.AfterFunc(recheckDelay, func() { a.jobs.add(a.recheck) })
	case !wasDone || typed > 0:
		a.metrics.invalidate(clock.SinceBoot() + redistribution.SettleTime)
	default:
		a.metrics.recheck()
	}
}

// storeResult stores the result of a sync, and reports whether it succeeded.
func (a *Announcer) storeResult(err, fault error, of map[netip.Addr]bool) bool {
	v := syncResult{of: of, areas: a.ospfd.areas, fault: errors.Join(err, fault)}
	if c, ok := errors.AsType[*redistribution.Conflict](err); ok {
		v.refused, v.fault = c, fault
	}
	a.mu.Lock()
	was := a.result
	a.result = v
	a.mu.Unlock()
	if !was.fine() || !v.fine() || !maps.Equal(was.of, v.of) || !maps.Equal(was.areas, v.areas) {
		a.changed()
	}
	return err == nil && fault == nil
}
