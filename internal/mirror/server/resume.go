package server

import (
	"context"
	"time"
)

// drainTime is how long the requests of a client may take to complete before a suspension is given up.
const drainTime = 5 * time.Second

// suspend stops the volume cleanly, and leaves the clients waiting for the next one under the same lease. After an
// error they are still served, and the next step retries.
func (u *unit) suspend(f *Volume) {
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	s, err := u.frontend.suspend(ctx)
	if err != nil {
		u.log.Warn("the disk cannot be suspended; it is tried again", "err", err)
		return
	}
	s.epoch = f.epoch()
	u.process.suspended.put(u.service, s)
	f.leave()
	f.Close()
	u.mu.Lock()
	defer u.mu.Unlock()
	u.volume, u.frontend, u.serving, u.tried, u.leftoverEpoch = nil, nil, 0, 0, s.epoch
	u.wakeUp()
}

// noteSuspended follows each step. Only the goroutine that starts volumes can know that none is starting.
func (u *unit) noteSuspended() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.suspended = u.desired.Suspend && u.volume == nil
}

// releaseLeftover serves the device left by the previous process just long enough to release it cleanly, so that a stop
// loses no data even if that process was killed during it. After an error the caller waits; srrd uses force when the
// stop times out.
func (u *unit) releaseLeftover(w DesiredMirror) error {
	if w.Serve || w.Force || u.leftoverEpoch == 0 || u.leftoverEpoch != w.Lease.Epoch {
		return nil
	}
	if err := u.openReplica(&w); err != nil {
		return err
	}
	w.Mount = "" // do not mount it again
	if err := u.begin(&w); err != nil {
		u.log.Warn("the disk cannot be synced before it is released", "err", err)
		return nil
	}
	u.leave(u.volume)
	return nil
}
