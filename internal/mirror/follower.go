package mirror

import (
	"cmp"
	"errors"
	"math"
	"strings"
	"time"
)

// A follower is a distant host that receives the changes of a mirror in the background, and keeps points: states that
// the disk has had. It is no replica: no write waits for it, and no primary starts from it. feed.go is the primary's
// side, and package history the follower's.

const (
	// DefaultEvery is the interval between two points.
	DefaultEvery = 10 * time.Second
	// DefaultMaxAge is the age of the last point from which the follower is late.
	DefaultMaxAge = 5 * time.Minute
)

// Follower is the record's entry for the follower. Its zero value means that there is none.
type Follower struct {
	// Key is the fingerprint of the public key that admits it.
	Key string `json:"key"`
	// Expires is set while Key is that of a token, which the follower exchanges for its own. In seconds since 1970.
	Expires int64 `json:"exp,omitempty"`
	// Every and MaxAge are in seconds; 0: the default.
	Every  int64 `json:"every,omitempty"`
	MaxAge int64 `json:"age,omitempty"`
	// Point is confirmed, and the dirty bitmap of each up-to-date replica covers all changes since. Zero: none is known.
	Point Point `json:"point,omitzero"`
}

// Point identifies a state of the disk that the follower has stored.
type Point struct {
	ID   string `json:"id"` // random; the follower draws it
	Time int64  `json:"at"` // when the disk had that state, in seconds since 1970; 0: the present follower may not have it
	// Fresh is as in the Record when the point was confirmed. From there on, other replicas may differ without a dirty bit.
	Fresh int64 `json:"fresh,omitempty"`
}

// Exists reports whether the mirror has a follower, or a token for one.
func (f *Follower) Exists() bool { return f.Key != "" }

// IsEnrolled reports whether a follower has used its token.
func (f *Follower) IsEnrolled() bool { return f.Exists() && f.Expires == 0 }

// Interval returns the time between two points.
func (f *Follower) Interval() time.Duration {
	return cmp.Or(time.Duration(f.Every)*time.Second, DefaultEvery)
}

// LateAfter returns the age of the last point from which the follower is late.
func (f *Follower) LateAfter() time.Duration {
	return cmp.Or(time.Duration(f.MaxAge)*time.Second, max(DefaultMaxAge, 3*f.Interval()))
}

// FollowerChange admits, configures or revokes a follower. Fields with their zero value change nothing.
type FollowerChange struct {
	Key           string
	Expires       int64 // of Key
	Every, MaxAge int64
	Remove        bool
}

var errNoFollower = errors.New("it has no follower")

func (c *FollowerChange) apply(r *Record) error {
	f := r.Follower
	if c.Key != "" {
		f.Key = c.Key
		f.Expires = c.Expires
	}
	if f.Expires != 0 { // The point spares a comparison if the same host uses the token, and says nothing about another.
		f.Point.Time = 0
	}
	if !f.Exists() {
		return errNoFollower
	}
	f.Every = cmp.Or(c.Every, f.Every)
	f.MaxAge = cmp.Or(c.MaxAge, f.MaxAge)
	if c.Remove {
		f = Follower{}
	}
	next := r.clone()
	next.Follower = f
	if !next.hasRoomForFollower() {
		return errRecordSize
	}
	r.Follower = f
	return nil
}

func (c *FollowerChange) made(f *Follower) bool {
	if c.Remove {
		return !f.Exists()
	}
	return cmp.Or(c.Key, f.Key) == f.Key && cmp.Or(c.Every, f.Every) == f.Every && cmp.Or(c.MaxAge, f.MaxAge) == f.MaxAge
}

// hasRoomForFollower reports whether the entry of the follower fits, whatever becomes of the replicas.
func (r *Record) hasRoomForFollower() bool {
	if !r.Follower.Exists() {
		return true
	}
	worst := r.clone()
	worst.Verify = Verify{}
	worst.Clean = true
	worst.Superseded = false
	worst.endRestore()
	worst.Resize = true
	worst.Size = max(r.Size, 1<<49) // It may grow, and be upgraded.
	worst.Upgraded = MaxGeneration
	worst.Fresh = worst.Size
	worst.Losses = math.MaxUint16
	worst.Follower.Point = Point{Time: math.MaxUint32, Fresh: worst.Size}
	for i := range worst.Copies {
		c := &worst.Copies[i]
		*c = Replica{Node: c.Node, ID: c.ID, Since: math.MaxUint32, Aside: true, Mixed: true, Generation: MaxGeneration, Full: true}
	}
	return len(worst.encode())+PointIDLength <= MaxRecord
}

// PointIDLength is the length of Point.ID.
const PointIDLength = 16

// IsPointID reports whether a text has the form of Point.ID: lowercase hexadecimal digits.
func IsPointID(text string) bool {
	return len(text) == PointIDLength && strings.Trim(text, "0123456789abcdef") == ""
}

// followingID is the ID of a replica whose device has been given to a follower process.
const followingID = "following"

// Follows reports whether the device of the replica follows another site, so that its node must leave it alone.
func (c *Replica) Follows() bool { return c.ID == followingID }

// BeginFollowing gives the device of a node to a follower process. All replicas are set aside, so that the disk starts
// nowhere until one is accepted.
func (r *Record) BeginFollowing(node string, now time.Time) {
	r.Clean = false
	r.Superseded = false
	r.endRestore()
	r.Make = ""
	r.Follower.Point = Point{}
	for i := range r.Copies {
		c := &r.Copies[i]
		if c.Good {
			c.Since = now.Unix()
		}
		*c = Replica{Node: c.Node, ID: c.ID, Since: c.Since, Aside: true, Mixed: c.Mixed, Generation: c.Generation, Full: true}
		if c.Node == node {
			c.ID = followingID
		}
	}
}
