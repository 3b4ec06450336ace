package server

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// TestResponseBeforeOp: a follower that acknowledges without reading does not make the source buffer more.
func TestResponseBeforeOp(t *testing.T) {
	g, _ := disk.Plan(size)
	r := mirror.Record{Clean: true, Copies: []mirror.Replica{{Node: "n1", Good: true}}, Follower: mirror.Follower{Key: "key", Point: mirror.Point{ID: "first"}}}
	now := clock.SinceBoot()
	h, err := mirror.NewPrimary(now, mirror.Options{Node: "n1", Record: r, Geometry: g, Until: now + time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	h.Recorded(now)
	if err := h.FollowerConnected(now, "key", mirror.NewDirtyBitmap(g.Regions())); err != nil {
		t.Fatal(err)
	}
	l := &followerLink{queue: h.Effects().Feed}
	f := &Volume{primary: h, follower: followerState{link: l}, timer: time.NewTimer(time.Hour)}
	early := opResult{number: l.queue[0].Number, sums: []mirror.Sum{mirror.Sum([]byte("0123456789abcdef"))}}
	if err := f.handleResponse(l, early); !errors.Is(err, errNotSent) {
		t.Errorf("a response to a queued op gives %v, want %v", err, errNotSent)
	}
}

// FuzzFeed: a follower accepts only a possible disk, and then only points, and data, zeroings or comparisons of whole blocks within that.
func FuzzFeed(f *testing.F) {
	g, _ := disk.Plan(size)
	shape, _ := json.Marshal(Welcome{Shape: mirror.Head{Geometry: g}})
	commit := bytes.NewBuffer([]byte{byte(mirror.Commit)})
	_ = writeGreeting(commit, Point{Number: 3, Final: "stop", Source: &Source{Cluster: "shop"}})
	f.Add(shape, commit.Bytes())
	for _, kind := range []mirror.Kind{mirror.Resync, mirror.Compare, mirror.Zero, mirror.Clear} {
		f.Add(shape, encodeOp(&mirror.Op{Kind: kind, Off: size - mirror.BlockSize, Length: mirror.BlockSize}, make([]byte, mirror.BlockSize), true))
	}
	for _, odd := range []mirror.Head{{Sector: 0}, {Sector: mirror.BlockSize}} {
		odd.Geometry = g
		odd.Pad = mirror.SectorSize
		shape, _ := json.Marshal(Welcome{Shape: odd})
		f.Add(shape, commit.Bytes())
	}
	f.Fuzz(func(t *testing.T, welcome, wire []byte) {
		c := &SourceConn{r: bufio.NewReader(bytes.NewReader(wire))}
		if json.Unmarshal(welcome, &c.Welcome) != nil || checkShape(&c.Shape) != nil {
			return
		}
		sector := int64(mirror.BlockSize)
		if c.Shape.External() {
			sector = int64(c.Shape.Sector)
		}
		if usable := c.Shape.Usable(); usable <= 0 || usable%sector != 0 {
			t.Fatalf("a disk of %d bytes is accepted, want whole sectors of %d", usable, sector)
		}
		for {
			m, err := c.readMessage()
			if err != nil {
				return
			}
			limit := int64(mirror.MaxPiece)
			if m.Kind == mirror.Zero {
				limit = mirror.MaxZero
			}
			isInside := m.Off >= 0 && m.Length > 0 && m.Length <= limit && m.Off+m.Length <= c.Shape.Size
			isRange := isInside && (m.Off|m.Length)%mirror.BlockSize == 0
			isData := m.Kind == mirror.Resync && isRange && int64(len(m.Data)) == m.Length
			isComparison := m.Kind == mirror.Compare && isRange
			isZeroing := m.Kind == mirror.Zero && isRange
			if !isData && !isZeroing && !isComparison && m.Kind != mirror.Commit {
				t.Fatalf("%+v with %d bytes is accepted, want an error", m.Op, len(m.Data))
			}
		}
	})
}
