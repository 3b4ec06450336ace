package nbd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/vishvananda/netlink/nl"
)

// The size, the limits and the timeout of the kernel's request queue.

const (
	// maxQueued is how much the kernel may be writing at once. A replica's timeout runs while a write waits behind
	// others, so this determines the slowest usable link: 17 Mbit/s.
	maxQueued = 4 << 20
	// maxTransfer is the largest read or write. The default differs between kernels, up to 1280 KiB.
	maxTransfer = 128 << 10
	// maxDiscard is the largest discard, so that a full queue of them rarely takes longer than the timeout.
	maxDiscard = 64 << 20
)

// LimitQueue limits the kernel's outstanding requests to /dev/nbdN. Requests that it holds back do not time out. It
// waits for those in flight, so the process that serves the device must not call it once that is in use.
//
// It also removes the I/O scheduler. When a signal interrupts the sending of a request, the driver requeues it and later
// sends the rest. Under a scheduler the request has another tag by then, so Linux 6.12 rejects the reply, drops the
// connection, and leaves all requests waiting for their timeout.
func LimitQueue(index int) error { return limitQueue(fmt.Sprintf("/sys/block/nbd%d/queue", index)) }

func limitQueue(dir string) error {
	set := func(name string, n int) error { return os.WriteFile(dir+"/"+name, []byte(strconv.Itoa(n)), 0) }
	err := os.WriteFile(dir+"/scheduler", []byte("none"), 0) // first, since it resets nr_requests
	err = errors.Join(err, set("max_sectors_kb", maxTransfer>>10), set("nr_requests", maxQueued/maxTransfer))
	if most, _ := attribute(dir, "discard_max_hw_bytes"); most != "0" { // else it was attached without TRIM
		err = errors.Join(err, set("discard_max_bytes", maxDiscard))
	}
	return err
}

// Resize sets the size of /dev/nbdN while it is in use, which Linux supports since 5.3. It waits for requests, so the
// process that serves the device must not call it. That process calls ResendTimeout afterwards.
//
// Newer kernels drain the queue for a resize while they hold the lock of the netlink family. A request that timed out
// then would wait for a new connection, which needs that lock. So the timeout is raised, and requests with the old one
// are drained by a write to sysfs, which does not take the lock.
func Resize(index int, size int64) error {
	dir := fmt.Sprintf("/sys/block/nbd%d", index)
	if sectors, _ := attribute(dir, "size"); sectors == strconv.FormatInt(size/512, 10) {
		_ = LimitQueue(index) // the last attempt may have been killed before that
		return nil
	}
	name, err := attribute(dir, "backend")
	if err == nil {
		err = reconfigure(index, name, seconds(maxTimeout))
	}
	if err == nil {
		_ = LimitQueue(index) // limits that cannot be set were reported when it was attached
		err = reconfigure(index, name, number64(attributeSize, uint64(size)))
		_ = LimitQueue(index) // older kernels have reset the discard limit
	}
	if err != nil {
		return fmt.Errorf("resize /dev/nbd%d: %w; it gets the new size with the next start or move", index, err)
	}
	return nil
}

const (
	// maxTimeout is the longest that the kernel waits for a reply.
	maxTimeout = 2 * time.Minute
	// backoffTime is how long a timeout stays raised.
	backoffTime = 5 * time.Minute
)

// timeout is the kernel's request timeout. It doubles each time that it expires: the kernel retries the request, and
// one that always takes longer would never complete.
type timeout struct {
	least   time.Duration // 0: requestTimeout
	raised  time.Duration
	until   time.Time     // when raised ends
	applied time.Duration // the kernel's current value; 0: unknown
	stalled bool          // the kernel has stalledConnTimeout
}

func (t *timeout) wanted(now time.Time) time.Duration {
	least := cmp.Or(t.least, requestTimeout*time.Second)
	if now.Before(t.until) {
		return max(least, t.raised)
	}
	return least
}

// dropped handles a lost connection, whose slowest unanswered request has taken that long here, and reports whether that
// was a timeout. The kernel's timer starts earlier, so half of it counts.
func (t *timeout) dropped(now time.Time, slowest time.Duration) bool {
	if slowest < cmp.Or(t.applied, t.wanted(now))/2 {
		return false
	}
	t.raised, t.until = min(2*t.wanted(now), maxTimeout), now.Add(backoffTime)
	return true
}

// attributes returns the applied values for the kernel.
func (t *timeout) attributes() []*nl.RtAttr {
	dead := uint64(deadConnTimeout)
	if t.stalled {
		dead = stalledConnTimeout
	}
	return []*nl.RtAttr{seconds(t.applied), number64(attributeDeadConnTimeout, dead)}
}

func seconds(timeout time.Duration) *nl.RtAttr {
	return number64(attributeTimeout, uint64((timeout+time.Second-1)/time.Second))
}

// SetTimeout sets how long a reply may take before the kernel resends the request. Call it every second: it also
// lowers a timeout that was raised, and is free if nothing changes. An error is returned once.
//
// With stalled, the requests that time out from now on wait for the disk without a limit.
func (d *Device) SetTimeout(least time.Duration, stalled bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.timeout.least = least
	wanted := d.timeout.wanted(time.Now())
	if wanted == d.timeout.applied && stalled == d.timeout.stalled || d.detached {
		return nil
	}
	d.timeout.applied, d.timeout.stalled = wanted, stalled
	if err := reconfigure(d.Index, d.name, d.timeout.attributes()...); err != nil {
		return fmt.Errorf("set the timeout of /dev/nbd%d: %w", d.Index, err)
	}
	return nil
}

// ResendTimeout has the next SetTimeout reach the kernel, after another process has changed the timeout.
func (d *Device) ResendTimeout() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.timeout.applied = 0
}
