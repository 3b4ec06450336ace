package diskbench

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"time"

	"srr/internal/mirror"
)

// This file drives the real primary in virtual time, with disks that are too large for the lab. Their I/O takes no time.

const (
	outageDisk   = 128 << 30
	outageLength = 3 * time.Minute
	// writeEvery is the interval between two random writes of one block.
	writeEvery = time.Second / 2000
	// byteTime and roundTrip describe a link of 100 Mbit/s.
	byteTime  = 80 * time.Nanosecond
	roundTrip = 40 * time.Millisecond

	followerKey = "key"
)

// virtualFeed is a primary with one replica, and the link to its follower.
type virtualFeed struct {
	*mirror.Primary
	size     int64
	now      time.Duration
	random   *rand.Rand
	requests uint64
	linkFree time.Duration
	replies  []virtualReply
	points   int
	err      error // the first one
}

type virtualReply struct {
	mirror.FeedResponse
	at time.Duration
}

// newVirtualFeed returns a feed whose link has failed just after a point.
func newVirtualFeed(size int64) (*virtualFeed, error) {
	g, err := mirror.NewGeometry(size, math.MaxInt32)
	if err != nil {
		return nil, err
	}
	r := mirror.Record{Size: size, Clean: true, Copies: []mirror.Replica{{Node: primary, Good: true}}}
	r.Follower = mirror.Follower{Key: followerKey, Point: mirror.Point{ID: "first"}}
	v := &virtualFeed{size: size, random: rand.New(rand.NewPCG(1, 2))}
	v.Primary, err = mirror.NewPrimary(0, mirror.Options{Node: primary, Record: r, Geometry: g, Until: math.MaxInt64})
	if err != nil {
		return nil, err
	}
	v.settle()
	v.err = v.FollowerAttached(v.now, followerKey, &mirror.Attachment{Zeroes: true})
	v.runToPoint(time.Minute)
	v.FollowerDisconnected(v.now)
	return v, v.err
}

// settle plays the voters and the replica, and puts the feed on the link.
func (v *virtualFeed) settle() {
	for more := true; more; {
		v.Recorded(v.now)
		out := v.Effects()
		for _, s := range out.Sends {
			v.Done(v.now, s.Node, s.Op.Number, nil)
		}
		for _, op := range out.Feed {
			v.linkFree = max(v.linkFree, v.now) + time.Duration(op.Length)*byteTime
			reply := virtualReply{FeedResponse: mirror.FeedResponse{Number: op.Number}, at: v.linkFree + roundTrip}
			if op.Kind == mirror.Commit {
				reply.Point = fmt.Sprintf("%016x", op.Number)
			}
			v.replies = append(v.replies, reply)
		}
		more = len(out.Sends) > 0 || v.Proposed() != nil
	}
}

func (v *virtualFeed) write(off, length int64) {
	v.requests++
	v.Write(v.now, v.requests, off, length, false)
	v.settle()
}

// runToPoint writes until the next point or a limit, and returns for how long.
func (v *virtualFeed) runToPoint(limit time.Duration) time.Duration {
	began := v.now
	for before := v.points; v.points == before && v.now < began+limit && v.err == nil; v.now += writeEvery {
		for ; len(v.replies) > 0 && v.replies[0].at <= v.now; v.replies = v.replies[1:] {
			v.err = errors.Join(v.err, v.FollowerResponded(v.now, v.replies[0].FeedResponse))
			if v.replies[0].Point != "" {
				v.points++
			}
		}
		if v.now >= v.Deadline() {
			v.Tick(v.now)
		}
		v.write(v.random.Int64N(v.size/mirror.BlockSize)*mirror.BlockSize, mirror.BlockSize)
	}
	return v.now - began
}

// pointAfterOutage returns the time from the end of an outage of the link to the next point, under constant writes.
func pointAfterOutage() (time.Duration, error) {
	v, err := newVirtualFeed(outageDisk)
	if err != nil {
		return 0, err
	}
	v.runToPoint(outageLength)
	v.err = v.FollowerAttached(v.now, followerKey, nil)
	took := v.runToPoint(5 * outageLength)
	return took, v.err
}

// backlogMemory returns the memory for 1 TiB in the worst case: after an outage in which all of the disk was written, and
// under random writes in the next round.
func backlogMemory() (away, most int64, err error) {
	v, err := newVirtualFeed(1 << 40)
	if err != nil {
		return 0, 0, err
	}
	before := liveHeap()
	for off := int64(0); off < v.size; off += mirror.MaxPiece {
		v.write(off, mirror.MaxPiece)
	}
	away = liveHeap() - before
	v.now += mirror.DefaultEvery
	v.err = v.FollowerAttached(v.now, followerKey, nil)
	v.runToPoint(mirror.DefaultEvery)
	v.FollowerDisconnected(v.now)
	v.replies = nil
	most = liveHeap() - before
	runtime.KeepAlive(v)
	return away, most, v.err
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // Pools are emptied in two steps.
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}
