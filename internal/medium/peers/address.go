package peers

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"srr/internal/base/clock"
)

// addressGrace is the minimum time for which the node's own address may be missing: a network manager restores it
// sooner.
const addressGrace = 2 * time.Second

// checkOwnAddress returns an error if this host reaches its peers but lacks the address at which they expect it, so
// that they would take over its services. A missing address alone is not conclusive: a network manager removes it from
// a link without carrier.
func (m *Medium) checkOwnAddress(ctx context.Context) error {
	if m.Addressed == nil || m.Addressed() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	others := m.list.Load().others
	answers := make(chan bool, len(others))
	for _, p := range others {
		go func() {
			_, err := m.knock(ctx, m.addresses(p))
			answers <- err == nil || errors.Is(err, syscall.ECONNREFUSED)
		}()
	}
	for range others {
		if <-answers {
			return fmt.Errorf("the peers expect %s at %s, which no interface of this host has: restore that address, or %s",
				m.Self.Name, m.list.Load().self.Address.Addr(), m.HowToMove)
		}
	}
	return nil
}

// watchAddress returns when checkOwnAddress has failed for about as long as the peers' failure detectors wait.
func (m *Medium) watchAddress(ctx context.Context) error {
	var since time.Duration
	for range clock.Every(ctx, time.Second) {
		switch err, now := m.checkOwnAddress(ctx), m.SinceBoot(); {
		case err == nil:
			since = 0
		case since == 0:
			since = now
		case now+time.Second/2 >= since+max(addressGrace, 2*m.Heartbeat)+m.Tolerance:
			return err
		}
	}
	return nil
}
