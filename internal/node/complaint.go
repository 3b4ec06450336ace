package node

import (
	"errors"
	"fmt"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/discovery"
)

const (
	// maxRejected bounds the alarms about records that cannot be used: anybody can
	// flood them, in anybody's name.
	maxRejected = 16
	// rejectedFor is how long such an alarm outlives the last record that it is about.
	rejectedFor = 5 * time.Minute
)

// about is whose records an alarm is about, and what is wrong with them.
type about struct {
	code   alarm.Code // Record or Signature
	author routerid.ID
}

// complaint is about the records of one author that cannot be used.
type complaint struct {
	text  string // about the last one, and how many there were
	count int
	last  time.Duration
	lasts bool // the medium will say when it is over
}

// stands reports whether a complaint is an alarm. Who was complained of again and again is
// trusted only after a while, or each time would be two events more.
func (c *complaint) stands(code alarm.Code) bool {
	return code == alarm.Record || c.lasts || c.count > 1
}

// complaints are about the records of others that cannot be used.
type complaints map[about]*complaint

// take keeps the last complaint about each author, up to a bound.
func (cs complaints) take(e discovery.Rejected, now Now) {
	proof := e.Err == nil || errors.Is(e.Err, discovery.ErrNotTrusted)
	key := about{alarm.Record, e.Author}
	if proof {
		key.code = alarm.Signature
	}
	c := cs[key]
	switch {
	case e.Err == nil && (c == nil || !c.lasts), c == nil && len(cs) >= maxRejected:
		return
	case c == nil:
		c = &complaint{}
		cs[key] = c
	}
	c.last, c.lasts = now.Boot, proof && e.Err != nil
	if e.Err != nil {
		c.add(e, now.Wall)
	}
}

func (c *complaint) add(e discovery.Rejected, at time.Time) {
	if !e.Again || c.count == 0 {
		c.count++
	}
	c.text = e.Where + ": " + e.Err.Error()
	if c.count > 1 {
		c.text += fmt.Sprintf(" (%d such records, the last at %s)", c.count, at.UTC().Format("15:04:05Z"))
	}
}

// expire ends those about which nothing was heard any more, and says when the next one ends.
func (cs complaints) expire(now time.Duration) (next time.Duration) {
	next = never
	for key, c := range cs {
		switch end := c.last + rejectedFor; {
		case c.lasts:
		case end > now:
			next = min(next, end)
		default:
			delete(cs, key)
		}
	}
	return next
}
