package mirror

import (
	"errors"
	"fmt"
	"time"
)

// Verify is the recorded state of the running or the last verification, so that it continues on the next primary. The
// keys are short because a record is limited to MaxRecord.
type Verify struct {
	// Began is in seconds since 1970. Before the first verification the schedule counts from it.
	Began int64 `json:"t,omitempty"`
	Ended int64 `json:"e,omitempty"` // 0: it runs, was cancelled, or never ran
	// From and To are the range that it covers. Everything before Next is done.
	From int64 `json:"a,omitempty"`
	Next int64 `json:"n,omitempty"`
	To   int64 `json:"z,omitempty"`
	// Keep is the ID of the replica whose data are kept where there is no majority; empty: none.
	Keep string `json:"k,omitempty"`
	// Repaired and Differing count blocks. Those that still differ are between First and After.
	Repaired  int64 `json:"r,omitempty"`
	Differing int64 `json:"d,omitempty"`
	First     int64 `json:"f,omitempty"`
	After     int64 `json:"l,omitempty"`
	// Earlier is the value of Differing before this verification, until it has ended.
	Earlier int64 `json:"b,omitempty"`
}

// next returns the verification that follows v.
func (v *Verify) next(now time.Time, size int64) Verify {
	return Verify{Began: now.Unix(), To: size, Earlier: max(v.Differing, v.Earlier)}
}

// stop cancels a verification. Only a complete one shows that earlier differences are gone.
func (v *Verify) stop() {
	if !v.Running() {
		return
	}
	if v.Earlier > v.Differing {
		v.Differing, v.First, v.After = v.Earlier, v.From, v.To
	}
	v.To, v.Earlier = v.Next, 0
}

// Running reports whether the verification has begun and not ended.
func (v *Verify) Running() bool { return v.Next < v.To }

// StartVerify replaces any verification with a new one. With a node to keep, it covers only the range in which the
// last complete one has found differences, if there is one.
func (r *Record) StartVerify(now time.Time, keep string) error {
	if len(r.Copies) < 2 {
		return errors.New("it has only one replica, so there is nothing to compare")
	}
	was, next := r.Verify, r.clone()
	v := was.next(now, r.Size)
	if keep != "" {
		c := r.Of(keep)
		if c == nil || !c.Good {
			return fmt.Errorf("%s has no up-to-date replica", keep)
		}
		v.Keep = c.ID
		if was.Differing > 0 && was.Ended != 0 {
			v.From, v.Next, v.To = was.First, was.First, was.After
		}
	}
	next.Verify = v
	if len(next.encode()) > MaxRecord {
		return errRecordSize
	}
	r.Verify = v
	return nil
}

// StopVerify cancels a verification. Its findings stay on record.
func (r *Record) StopVerify() { r.Verify.stop() }

// forgetDifferences drops the last result if only one of the replicas that differed remains: all others are
// built from that one.
func (r *Record) forgetDifferences() {
	compared := 0
	for i := range r.Copies {
		if !r.Copies[i].New {
			compared++
		}
	}
	if v := &r.Verify; compared < 2 && v.Differing > 0 && !v.Running() {
		*v = Verify{Began: v.Began}
	}
}

// Grow enlarges the disk. Each replica grows when a primary with this record opens it. The new range has undefined
// content until it is written, and is resynced in the background.
func (r *Record) Grow(size int64) error {
	size -= size % BlockSize
	switch {
	case size < r.Size:
		return fmt.Errorf("it has %d bytes, and cannot shrink to %d", r.Size, size)
	case r.Format() < LatestFormat:
		return errors.New("it has on-disk format 1: srrctl mirror upgrade converts it")
	}
	next := *r
	next.grow(size)
	if len(next.String()) > MaxRecord {
		return errRecordSize
	}
	*r = next
	return nil
}

func (r *Record) grow(size int64) {
	if size <= r.Size {
		return
	}
	if r.Fresh == 0 {
		r.Fresh = r.Usable() - r.Usable()%BlockSize // the padding of the last block becomes data
	}
	r.Size, r.Pad, r.Resize = size, 0, true
}

// VerifyState is the state of a verification, for display.
type VerifyState struct {
	Verify
	Paused string        // why it makes no progress; empty: it does, or does not run
	Left   time.Duration // 0: it is unknown
	// Ranges are the first differing ranges that this primary has found.
	Ranges []Range
}

// VerifyState returns the state of the running or the last verification.
func (h *Primary) VerifyState(now time.Duration) VerifyState {
	s := h.verify
	state := VerifyState{Verify: s.Verify, Ranges: append([]Range(nil), s.ranges...)}
	if !s.Running() {
		return state
	}
	state.Paused = h.scrubWaits()
	if state.Paused == "" && h.fresh.Running() {
		state.Paused = "the range added by the growth of the disk is being resynced"
	}
	if state.Paused == "" {
		state.Left = s.speed.left(now, s.Next, s.To)
	}
	return state
}

// schedule begins a verification when one is due.
func (h *Primary) schedule() {
	now, every, s := h.wall.Add(h.now), h.settings.VerifyEvery, h.verify
	switch began := time.Unix(s.Began, 0); {
	case every == 0 || s.Running() || h.phase != serving:
	case s.Began == 0 || began.After(now.Add(every)): // or the clock was set back
		s.Began, s.unsaved = now.Unix(), true
	case now.Sub(began) >= every && len(h.record.Copies) > 1 && h.scrubWaits() == "":
		h.verify = h.newScrub(s.next(now, h.record.Size))
		h.verify.unsaved = true
	}
}

// proposeScrubs adds the progress of the scrubs to a record, unless an operator has changed it. It reports
// whether that is a change.
func (h *Primary) proposeScrubs(next *Record) (changed bool) {
	if s := h.verify; next.Verify != h.record.Verify {
		s.stop()
		if h.record.Verify.Running() && !next.Verify.Running() && next.Verify.Began == s.Began { // It is cancelled.
			s.interrupt()
			next.Verify = s.Verify
		} else {
			h.verify = h.newScrub(next.Verify)
		}
	} else if s.unsaved {
		changed, next.Verify = next.Verify != s.Verify, s.Verify
	}
	if s := h.fresh; s.unsaved && next.Fresh != 0 && s.Next > next.Fresh {
		changed, next.Fresh = true, s.Next
		if s.Next >= next.Size {
			next.Fresh = 0
		}
	}
	h.verify.unsaved, h.fresh.unsaved = false, false
	return changed
}
