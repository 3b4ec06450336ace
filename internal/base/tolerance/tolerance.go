// Package tolerance derives timers from the setting `tolerance`: the longest stall of hosts, disks or links that must
// have no consequence (docs/timers.md). It is pure. A tolerance of 0 leaves every timer as it is configured.
package tolerance

import "time"

// DefaultLease is the default of quorum.lease.
const DefaultLease = 10 * time.Second

// Lease returns the effective length of a lease without quorum.stop-time. A holder stops its services when half of the lease has passed without
// a renewal, so the lease grows by twice the tolerance.
func Lease(tolerance, configured time.Duration) time.Duration {
	if tolerance == 0 {
		return configured
	}
	return max(configured, DefaultLease+2*tolerance)
}

// The fixed parts of a lease with quorum.stop-time.
const (
	// RenewalMargin is how long beyond the tolerance the services run without a renewal.
	RenewalMargin = 2500 * time.Millisecond
	// KillMargin lies between the kill and the end of the lease. A watchdog resets the host within its last second.
	KillMargin = 1500 * time.Millisecond
)

// Proposed is the tolerance that new clusters of virtual machines get. With it, an address moves before a client's
// TCP retransmits after 3.3 s; the next attempt would follow after 6.7 s.
const Proposed = 2 * time.Second

// ProposedStopTime is the quorum.stop-time that new clusters get.
const ProposedStopTime = 5 * time.Second

// LeaseFor returns the length of a lease that pays the tolerance once.
func LeaseFor(tolerance, stopTime time.Duration) time.Duration {
	return tolerance + RenewalMargin + stopTime + KillMargin
}

// StopAfter returns how long strict services run without a renewal. stopTime is 0 if the key is not set.
func StopAfter(lease, stopTime time.Duration) time.Duration {
	if stopTime == 0 {
		return lease / 2
	}
	return lease - KillMargin - stopTime
}

const (
	// MinAddressLifetime is how long an announced address outlives its last renewal without a tolerance.
	MinAddressLifetime = 5 * time.Second
	// DefaultDeadAfter is the default of dead-after.
	DefaultDeadAfter = MinAddressLifetime + expiryMargin

	// expiryMargin is the time between the expiry of an address and the takeover. It leaves room for the kernel's timer
	// and for flooding.
	expiryMargin = 2 * time.Second
	// lifetimeLimit bounds the lifetime that a long dead-after or lease gives an address. An operator can end the wait
	// early with confirm-stopped, and the address of the dead srrd must then be gone soon.
	lifetimeLimit = time.Minute
)

// DeadAfter returns the effective dead-after of a service. Zero, which waits for an operator, stays zero.
func DeadAfter(tolerance, configured time.Duration) time.Duration {
	if tolerance == 0 || configured == 0 {
		return configured
	}
	return max(configured, DefaultDeadAfter+wholeSeconds(tolerance))
}

// AddressLifetime returns how long the addresses of a service outlive their last renewal, in whole seconds. They last
// for as long as the other nodes wait, and expire before any of those takes over. DeadAfter is the configured value,
// and lease is the effective one for a strict service and otherwise 0.
func AddressLifetime(tolerance, deadAfter, lease time.Duration) time.Duration {
	awaited := max(deadAfter-expiryMargin, lease/2)
	awaited = min(awaited, lifetimeLimit).Truncate(time.Second)
	return max(awaited, MinAddressLifetime+wholeSeconds(tolerance))
}

// HangLimit returns how long srrd or a witness may be unresponsive before systemd restarts it. Systemd cannot tell a
// deadlock from a pause of the whole host, so the time exceeds every stall that an address survives.
func HangLimit(tolerance time.Duration) time.Duration { return lifetimeLimit + tolerance }

// DeadlockLimit is HangLimit for a hang that the other nodes cannot notice, so that only the restart ends the outage.
func DeadlockLimit(longestLifetime time.Duration) time.Duration {
	return longestLifetime + MinAddressLifetime
}

// wholeSeconds rounds up, because the kernel counts the lifetime of an address in seconds.
func wholeSeconds(d time.Duration) time.Duration { return (d + time.Second - 1).Truncate(time.Second) }
