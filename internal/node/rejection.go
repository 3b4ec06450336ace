package node

import (
	"errors"
	"fmt"
	"maps"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/base/timerheap"
	"srr/internal/medium"
)

const (
	// maxRejected bounds the alarms about rejected records, since any router can flood records under any author.
	maxRejected = 16
	// rejectedFor is how long such an alarm remains after the last rejected record.
	rejectedFor = alarm.RecordFor
)

// rejectionKey identifies an alarm about rejected records by author and cause.
type rejectionKey struct {
	code   alarm.Code // Record or Signature
	author routerid.ID
}

// rejection summarizes the rejected records of one author.
type rejection struct {
	text       string // describes the last record, and gives the count
	count      int
	last       time.Duration
	persistent bool // persists until the medium reports its end
}

// raisesAlarm reports whether the rejection raises an alarm. After repeated rejections the alarm is cleared only by its
// timeout, since each flap would add two events.
func (c *rejection) raisesAlarm(code alarm.Code) bool {
	return code == alarm.Record || c.persistent || c.count > 1
}

// rejections tracks the rejected records of other nodes.
type rejections map[rejectionKey]*rejection

// record records the latest rejection for each author, up to maxRejected entries.
func (cs rejections) record(e medium.Rejected, now Now) {
	proof := e.Err == nil || errors.Is(e.Err, medium.ErrNotTrusted)
	key := rejectionKey{alarm.Record, e.Author}
	if proof {
		key.code = alarm.Signature
	}
	c := cs[key]
	switch {
	case e.Err == nil && (c == nil || !c.persistent), c == nil && len(cs) >= maxRejected:
		return
	case c == nil:
		c = &rejection{}
		cs[key] = c
	}
	c.last, c.persistent = now.Boot, proof && e.Err != nil
	if e.Err != nil {
		c.add(e, now.Wall)
	}
}

func (c *rejection) add(e medium.Rejected, at time.Time) {
	if !e.Again || c.count == 0 {
		c.count++
	}
	c.text = e.Where + ": " + e.Err.Error()
	if c.count > 1 {
		c.text += fmt.Sprintf(" (%d such records, the last at %s)", c.count, at.UTC().Format("15:04:05Z"))
	}
}

// expire removes the entries that have timed out.
func (cs rejections) expire(clock *timerheap.Clock) {
	if len(cs) == 0 {
		return // each step asks
	}
	maps.DeleteFunc(cs, func(_ rejectionKey, c *rejection) bool { return !c.persistent && !clock.Before(c.last+rejectedFor) })
}
