package network

import (
	"errors"
	"time"

	"srr/internal/base/tolerance"
	"srr/internal/routing/address"
)

// CleanUp removes the routes that a dead daemon has left, except those of announced addresses, which the next daemon
// adopts or which expire. If no daemon will follow (last), it waits for them to expire: a local route has no
// lifetime, and would keep this host from reaching the service elsewhere. It does not wait for the longer lifetimes
// of a tolerance or a detach, because the next daemon cannot start meanwhile. Those addresses stay without their local
// routes.
//
// It identifies the routes by SRR's mark in the kernel. It reads no configuration, which may be invalid.
func CleanUp(last bool) error {
	d, err := address.Open(address.Options{})
	if err != nil {
		return err
	}
	const lifetime = tolerance.MinAddressLifetime
	for end := time.Now().Add(lifetime + time.Second); ; time.Sleep(100 * time.Millisecond) {
		present, err := d.Present()
		if err == nil {
			err = d.CleanUp(present)
		}
		if err != nil || len(present) == 0 || !last {
			return errors.Join(err, d.Close(lifetime))
		}
		if time.Now().After(end) {
			return errors.Join(d.Disown(present), d.Close(lifetime))
		}
	}
}
