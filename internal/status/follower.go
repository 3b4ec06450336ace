package status

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/mirror"
)

// FeedReport is what the primary of a running disk says about the follower.
type FeedReport struct {
	mirror.FeedState
	Primary     string
	Host, Fault string        // as the follower has reported them
	Absent      time.Duration // for how long this primary has had no connection with it
}

// FollowerWatch decides from successive reports whether a follower is late. The zero value has seen none.
//
// The age of the point does not suffice. A new primary starts from the recorded point, whose time is not refreshed while
// the disk is idle or stopped, and the first copy has no point. So the follower gets its maximum age once more from each
// new primary, unless the report itself shows that it is held up, or it was late before.
type FollowerWatch struct {
	key    string      // of the follower or its token
	report *FeedReport // nil: there is no current one
	host   string
	newest int64 // time of the newest point seen
	// sawToken: the follower was admitted during the watch. Points up to foreign are those of its predecessor.
	sawToken bool
	foreign  int64

	since      time.Duration // of the first report of this primary
	progressAt time.Duration // when the backlog last shrank
	lowest     int64         // of the unsent bytes since the last comparison
	late       bool
	expired    bool // the token
}

// Observe takes the record's entry and the primary's report, which is nil if there is none. now is a monotonic time.
func (w *FollowerWatch) Observe(now time.Duration, wall time.Time, f *mirror.Follower, r *FeedReport) {
	if f.Key != w.key {
		*w = FollowerWatch{key: f.Key, sawToken: f.Exists() && w.sawToken, foreign: max(w.foreign, w.newest)}
	}
	previous := w.report
	w.report = r
	w.newest = max(min(w.newest, wall.Unix()), f.Point.Time) // A clock that was ahead must not hide an outage.
	if r != nil {
		w.newest = max(w.newest, r.Point.Time)
	}
	if f.Expires != 0 {
		w.sawToken = true
		w.foreign = max(w.foreign, w.newest)
		w.expired = wall.Unix() > f.Expires
		return
	}
	if r == nil {
		return
	}
	w.host = cmp.Or(r.Host, w.host)
	switch {
	case previous == nil || previous.Primary != r.Primary:
		w.since = now
		w.progressAt = now
		w.lowest = r.Unsent
	case r.Uncompared < previous.Uncompared || r.Unsent < w.lowest:
		w.progressAt = now
		w.lowest = r.Unsent
		w.late = w.late && w.hasPoint(f)
	}
	w.late = w.isLate(now, wall, f, r)
}

func (w *FollowerWatch) hasPoint(f *mirror.Follower) bool { return w.lastPoint(f) != 0 }

// lastPoint returns the time of the follower's newest point, or 0.
func (w *FollowerWatch) lastPoint(f *mirror.Follower) int64 {
	if at := max(w.newest, f.Point.Time); at > w.foreign && f.Expires == 0 {
		return at
	}
	return 0
}

func (w *FollowerWatch) isLate(now time.Duration, wall time.Time, f *mirror.Follower, r *FeedReport) bool {
	limit := f.LateAfter()
	isLongAbsent := r.Absent > limit && !w.sawToken // Absent includes the time before the admission.
	if !w.hasPoint(f) {
		return w.late || isLongAbsent || now-w.progressAt > limit
	}
	if wall.Sub(time.Unix(w.newest, 0)) <= limit {
		return false
	}
	isExact := r.Point.Time > f.Point.Time // this primary has confirmed it
	isHeldUp := isLongAbsent || r.Fault != "" || r.Spoiled
	return w.late || isExact || isHeldUp || now-w.since > limit
}

// View returns the follower in its API form, or nil if there is none. The watch may be nil, or lag behind the record.
func (w *FollowerWatch) View(f *mirror.Follower) *api.Follower {
	if !f.Exists() {
		return nil
	}
	if w == nil || w.key != f.Key {
		w = &FollowerWatch{}
	}
	v := &api.Follower{Host: w.host, State: api.FollowerUnknown, EverySeconds: f.Interval().Seconds(), MaxAgeSeconds: f.LateAfter().Seconds()}
	if at := w.lastPoint(f); at != 0 {
		v.LastPoint = time.Unix(at, 0).UTC()
	}
	switch r := w.report; {
	case f.Expires != 0:
		v.TokenExpires = time.Unix(f.Expires, 0).UTC()
		v.State = api.FollowerTokenUnused
		if w.expired {
			v.State = api.FollowerTokenExpired
			v.Late = r != nil
		}
	case r != nil:
		v.Late = w.late
		v.UnsentBytes = r.Unsent
		v.UncomparedBytes = r.Uncompared
		v.CorrectedBytes = r.Corrected
		v.UnverifiedBytes = r.Unverified
		v.State, v.Problem = r.state(w.hasPoint(f), w.late)
	}
	return v
}

func (r *FeedReport) state(hasPoint, isLate bool) (state, problem string) {
	switch {
	case r.Fault != "":
		return api.FollowerFault, r.Fault
	case !r.Connected:
		return api.FollowerUnreachable, ""
	case r.Unreadable != "":
		return api.FollowerUnreadable, r.Unreadable
	case !hasPoint && (r.Uncompared > 0 || !r.Spoiled):
		return api.FollowerFirstCopy, ""
	case r.Uncompared > 0:
		return api.FollowerComparing, ""
	case r.Spoiled || isLate:
		return api.FollowerSlow, ""
	}
	return api.FollowerConnected, ""
}

// FollowerAlarm returns the text and the remedy of the alarm follower-behind; empty: there is none. f may be nil.
func FollowerAlarm(service string, f *api.Follower) (text, advice string) {
	if f == nil || !f.Late {
		return "", ""
	}
	text = fmt.Sprintf("the follower's last point is older than %s: %s", time.Duration(f.MaxAgeSeconds)*time.Second, f.Cause())
	if f.LastPoint.IsZero() {
		text = "the follower has no point: " + f.Cause()
	}
	switch f.State {
	case api.FollowerTokenExpired:
		advice = fmt.Sprintf("for a new token: srrctl mirror follower %s; to do without a follower: srrctl mirror follower %[1]s --remove", service)
	case api.FollowerUnreachable:
		advice = "check the link from the follower to the mirror port; on the follower: srrctl follow status"
	case api.FollowerFault, api.FollowerFirstCopy:
		advice = "on the follower: srrctl follow status"
	case api.FollowerUnreadable:
		advice = "check the device of the primary's replica: dmesg"
	case api.FollowerComparing:
		advice = "wait; srrctl show " + service + " has the progress"
	default:
		advice = "check the link and its bandwidth, node.resync-rate, and the follower's storage"
	}
	return text, advice
}

// followingNode returns the node of a recovery site whose device follows another site; empty: this is none.
func (d *Disk) followingNode(self string, r *mirror.Record) string {
	if slices.ContainsFunc(r.Copies, func(c mirror.Replica) bool { return c.Good }) {
		return ""
	}
	switch i := slices.IndexFunc(r.Copies, func(c mirror.Replica) bool { return c.Follows() }); {
	case d.ProblemCode == mirror.FaultFollowing:
		return self
	case i >= 0:
		return r.Copies[i].Node
	case len(r.Copies) == 0:
		return d.FollowingNode
	}
	return ""
}

// completeFollowers adds what only the whole snapshot tells about followers. At a recovery site it replaces the local
// obstacles of a disk, whose remedies would abandon the follower's copy.
func completeFollowers(s *api.Snapshot) {
	for i := range s.Services {
		svc := &s.Services[i]
		m := svc.Mirror
		if m == nil {
			continue
		}
		if m.AtRecoverySite() {
			if own := svc.On(s.RouterID); own != nil && own.Lacks != "" {
				own.Lacks = api.FollowsSite
			}
			for k := range m.Copies {
				m.Copies[k].Problem = ""
			}
		}
		f := m.Follower
		if f == nil {
			continue
		}
		if !f.LastPoint.IsZero() {
			f.AgeSeconds = max(s.At.Sub(f.LastPoint), 0).Truncate(time.Second).Seconds()
		}
		if f.State == api.FollowerUnknown && len(svc.Running()) == 0 {
			f.State = api.FollowerDiskStopped
		}
	}
}
