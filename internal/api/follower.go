package api

import (
	"time"

	"srr/internal/service"
)

// Follower is a distant host that keeps a copy of a mirrored disk, with points in time.
type Follower struct {
	// Host is the name that it has given; missing: it has not connected since the responding node started.
	Host string `json:"host,omitempty"`
	// State is one of connected, token unused, token expired, first copy, comparing, slow, unreachable, fault,
	// unreadable block, disk not running and unknown.
	State string `json:"state"`
	// Problem is the error that belongs to the states fault and unreadable block.
	Problem string `json:"problem,omitempty"`
	// Late: the alarm follower-behind applies, and State is its cause.
	Late bool `json:"late,omitempty"`
	// LastPoint is the time of the newest point that the responding node knows of, and AgeSeconds its age; missing: none.
	// The follower may have a newer one, unless the responding node is the primary and the follower is connected.
	LastPoint  time.Time `json:"last_point,omitzero"`
	AgeSeconds float64   `json:"age_seconds,omitempty"`
	// UnsentBytes have changed and are not yet at the follower. UncomparedBytes may differ, and are still to be compared.
	// The primary counts them once the follower has connected to it.
	UnsentBytes     int64 `json:"unsent_bytes,omitempty"`
	UncomparedBytes int64 `json:"uncompared_bytes,omitempty"`
	// CorrectedBytes of its copy differed from the disk in the last verification, and were sent again. UnverifiedBytes are
	// what that verification still has to compare there. Both are known until the disk stops or moves.
	CorrectedBytes  int64 `json:"corrected_bytes,omitempty"`
	UnverifiedBytes int64 `json:"unverified_bytes,omitempty"`
	// TokenExpires is set until a follower has used the token.
	TokenExpires time.Time `json:"token_expires,omitzero"`
	// EverySeconds is the interval of its points. It is late when the last one is older than MaxAgeSeconds.
	EverySeconds  float64 `json:"every_seconds"`
	MaxAgeSeconds float64 `json:"max_age_seconds"`
}

// The states of a follower.
const (
	FollowerConnected    = "connected"
	FollowerTokenUnused  = "token unused"
	FollowerTokenExpired = "token expired"
	FollowerFirstCopy    = "first copy"
	FollowerComparing    = "comparing"
	FollowerSlow         = "slow"
	FollowerUnreachable  = "unreachable"
	FollowerFault        = "fault"
	FollowerUnreadable   = "unreadable block"
	FollowerDiskStopped  = "disk not running"
	FollowerUnknown      = "unknown" // the primary has not reported to the responding node
)

var followerCauses = map[string]string{
	FollowerTokenUnused:  "no host has used the token yet",
	FollowerTokenExpired: "the token has expired unused",
	FollowerFirstCopy:    "the first copy is not complete",
	FollowerComparing:    "its copy is being compared with the disk",
	FollowerSlow:         "the changes reach it too slowly",
	FollowerUnreachable:  "it is not connected to the primary",
	FollowerFault:        "it reports a fault",
	FollowerUnreadable:   "the primary cannot read a block of its replica",
	FollowerDiskStopped:  "the disk does not run",
	FollowerUnknown:      "the primary has not reported its state",
}

// Cause says why the follower gets no new points; empty: it gets them. It has no figure that changes.
func (f *Follower) Cause() string {
	if f.Problem != "" {
		return followerCauses[f.State] + ": " + f.Problem
	}
	return followerCauses[f.State]
}

// Backlog describes the data that separate the follower from the disk; empty: none are known.
func (f *Follower) Backlog() string {
	unsent := ByteSize(f.UnsentBytes) + " unsent"
	uncompared := ByteSize(f.UncomparedBytes) + " to compare"
	switch {
	case f.UnsentBytes > 0 && f.UncomparedBytes > 0:
		return unsent + ", " + uncompared
	case f.UnsentBytes > 0:
		return unsent
	case f.UncomparedBytes > 0:
		return uncompared
	}
	return ""
}

// FollowsSite is the condition that the disk of a recovery site waits for, as in Instance.Lacks.
const FollowsSite = "follows another site, and starts after srrctl follow promote"

// FollowerAuthor is the author of the stop that a follower has asked for.
const FollowerAuthor = "the follower"

// AtRecoverySite reports whether the disk has no usable replica because it follows another site. m may be nil.
func (m *Mirror) AtRecoverySite() bool { return m != nil && m.FollowingNode != "" }

// SupersededDisk returns the disk of a unit that its follower's site has taken over, or nil.
func (s *Snapshot) SupersededDisk(u service.Unit) *Service {
	for i := range s.Services {
		if svc := &s.Services[i]; svc.Mirror != nil && svc.Mirror.Superseded && svc.Unit() == u {
			return svc
		}
	}
	return nil
}

// IsSuperseded is the condition of such a disk, as in Instance.Lacks.
const IsSuperseded = "is superseded: its follower's site has taken over"

// SupersededAdvice has the ways to run such a disk again.
func SupersededAdvice(disk string) string {
	return "fail back, or restore a point. Only to continue here without the other site's writes: srrctl mirror accept " + disk + " NODE"
}

// FollowingDisk returns the disk of a unit that follows another site, or nil.
func (s *Snapshot) FollowingDisk(u service.Unit) *Service {
	for i := range s.Services {
		if svc := &s.Services[i]; svc.Mirror.AtRecoverySite() && svc.Unit() == u {
			return svc
		}
	}
	return nil
}

// Findings describes the part of the last verification that concerns the follower; empty: there is nothing to report.
func (f *Follower) Findings() string {
	switch {
	case f.CorrectedBytes > 0:
		return ByteSize(f.CorrectedBytes) + " of the follower's copy differed from the disk, and were sent again: " +
			"check its device, and see srrctl follow points there"
	case f.UnverifiedBytes > 0:
		return ByteSize(f.UnverifiedBytes) + " of the follower's copy are still to be compared"
	}
	return ""
}
