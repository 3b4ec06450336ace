// Package tolerance derives timers from the setting `tolerance`: the longest stall of hosts, disks or links that must
// have no consequence (docs/stalls.md). It is pure. A tolerance of 0 leaves every timer as it is configured.
package tolerance

import "time"

// DefaultLease is the default of quorum.lease.
const DefaultLease = 10 * time.Second

// Lease returns the effective length of a lease. A holder stops its services when half of the lease has passed without
// a renewal, so the lease grows by twice the tolerance.
func Lease(tolerance, configured time.Duration) time.Duration {
	if tolerance == 0 {
		return configured
	}
	return max(configured, DefaultLease+2*tolerance)
}
