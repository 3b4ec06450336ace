package lease

import "time"

// yielding is the Manager's state while the disk of its node hangs.
type yielding struct {
	units    map[string]bool // see Manager.Yield
	test     *Amendment      // a write at the voters; nil: none is pending
	nextTest time.Duration
	writable bool // the last test has succeeded
}

// Yield names the units that another node could run, while the disk of this node hangs; nil: it does not hang. The
// Manager keeps the map. Call Tick afterwards.
//
// The leases of these units are neither renewed nor acquired, provided that a majority of the voters completes a test
// write. Otherwise the other disks hang too, and no node could take over.
func (m *Manager) Yield(units map[string]bool) { m.yielding.units = units }

// Yields reports whether the node is leaving leases to others.
func (m *Manager) Yields() bool { return m.yielding.writable }

// writeTestKey names the voters' record for the test writes of a node. No service name contains a dot.
func writeTestKey(node string) string { return "test." + node }

// stepYielding tests the voters. It repeats a successful test only while a lease is at stake.
func (m *Manager) stepYielding(now time.Duration) {
	y := &m.yielding
	switch {
	case len(y.units) == 0:
		if y.test != nil {
			y.test.abandon(now)
		}
		*y = yielding{}
	case y.test != nil:
		if done, err := y.test.Poll(now); done {
			y.test, y.nextTest, y.writable = nil, now+m.length/10, err == nil
		}
	case now >= y.nextTest && (!y.writable || m.proposer.holdsAny(now)):
		y.test = m.Amend(now, writeTestKey(m.proposer.node), func(Value) (string, error) { return "", nil })
	}
}
