//go:build lab

package ospf

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"srr/internal/frr/frrtest"
	"srr/internal/medium"
	"srr/internal/service"
)

var versions = flag.Uint64("versions", 4000, "how many versions of records to flood")

const (
	speakers = 64 // records, each with one version under way
	// Each version takes one of 65,536 opaque IDs until ospfd has replaced it, and for two minutes more. The test
	// originates no faster than IDs are freed.
	mostIDs = 40_000
	// ospfd keeps a flushed LSA for a minute, and walks through many of them for another one.
	forgotten = 5 * time.Minute
)

// TestManyVersions: a node originates new versions as fast as ospfd accepts them. In the end everything is as it was
// after a tenth of that.
func TestManyVersions(t *testing.T) {
	l := frrtest.Up(t, "shv",
		frrtest.Node{Name: "n0", RouterID: "10.0.0.1", Links: []frrtest.Link{{LAN: "a", Addr: "10.72.1.1/24"}}},
		frrtest.Node{Name: "n1", RouterID: "10.0.0.2", Links: []frrtest.Link{{LAN: "a", Addr: "10.72.1.2/24"}}})
	l.WaitFull("n0", 1)
	for line := range strings.Lines(l.Vtysh("n0", "show version")) {
		if strings.HasPrefix(line, "FRRouting") {
			t.Log(line)
		}
	}

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	run := func(node string, m *Medium, sink func(medium.Event)) {
		running.Add(1)
		l.Go(node, func() {
			defer running.Done()
			if err := m.Run(ctx, sink); err != nil {
				t.Error(err)
			}
		})
	}
	// With as many LSAs as there can be, ospfd may need seconds for an answer while the machine
	// does something else, too. This is not about that.
	options := Options{Cluster: "lab", RouterID: 0x0a000001, Timeout: 30 * time.Second, Log: slog.New(slog.NewTextHandler(t.Output(), nil))}
	s := &speaker{t: t, m: New(options)}
	options.RouterID = 0x0a000002
	h := &receiver{m: New(options)}
	run("n1", h.m, h.take)
	run("n0", s.m, s.take)

	began := time.Now()
	var first footprint
	for _, until := range []uint64{*versions / 10, *versions} {
		l.Wait(fmt.Sprintf("version %d at the neighbor", until), time.Hour, func() bool {
			s.speak(until)
			return h.heard.Load() >= until || t.Failed()
		})
		spoken := time.Now()
		l.Wait("the IDs of former versions are given up", forgotten, func() bool {
			s.speak(until + uint64(time.Since(spoken).Seconds())) // IDs are counted on each event
			return s.held.Load() <= speakers+8 && h.held.Load() <= 2*speakers || t.Failed()
		})
		t.Logf("%v later", time.Since(spoken).Round(time.Second))
		now := measure()
		for range 60 { // it is given back when the database is read again
			if first == (footprint{}) || !now.beyond(first) || t.Failed() {
				break
			}
			time.Sleep(time.Second)
			now = measure()
		}
		t.Logf("%d versions after %s: %+v", until, spoken.Sub(began).Round(time.Millisecond), now)
		if first == (footprint{}) {
			first = now
		}
		if now.beyond(first) {
			t.Errorf("more than after a tenth of it: %+v", first)
		}
	}
}

// footprint is what this process uses.
type footprint struct{ heap, goroutines, files int }

// beyond reports whether it is more than another one.
func (f footprint) beyond(o footprint) bool {
	return f.heap > o.heap+8<<20 || f.goroutines > o.goroutines || f.files > o.files
}

func measure() footprint {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	files, _ := os.ReadDir("/proc/self/fd")
	return footprint{int(m.HeapAlloc), runtime.NumGoroutine(), len(files)}
}

// receiver is the neighbor.
type receiver struct {
	m     *Medium
	heard atomic.Uint64
	held  atomic.Int64 // LSAs
}

func (h *receiver) take(e medium.Event) {
	if e, ok := e.(medium.Seen); ok {
		h.heard.Store(max(h.heard.Load(), e.Record.Version.Counter))
	}
	h.held.Store(int64(h.m.core.LSAs())) // safe: the sink runs on the core's goroutine
}

// speaker floods the next version of a record when the last one has come back.
type speaker struct {
	t    testing.TB
	m    *Medium
	held atomic.Int64 // opaque IDs that LSAs had when they were counted last

	mu      sync.Mutex
	records []medium.Record
	ready   []int // which of them have come back
	said    uint64
	limit   uint64
	counted time.Time // the opaque IDs
	few     bool      // of them are left
}

func (s *speaker) take(e medium.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch e := e.(type) {
	case medium.Up:
		for i := range speakers {
			s.ready = append(s.ready, i)
			s.records = append(s.records, medium.Record{
				Author: s.m.o.RouterID, Version: medium.Version{Incarnation: e.OwnHighest + 1},
				Instance: &medium.Instance{Service: strconv.Itoa(i), State: service.Stopped},
			})
		}
	case medium.Down:
		s.t.Error(e.Err)
	case medium.Refused:
		s.t.Errorf("after %d versions: %v", s.said, e.Err)
	case medium.Seen:
		i, err := strconv.Atoi(e.Record.Key().Service)
		if err == nil && s.records[i].Version == e.Record.Version {
			s.ready = append(s.ready, i)
		}
	}
	if now := time.Now(); now.Sub(s.counted) > time.Second/10 {
		held, resting := s.m.core.IDs(now) // safe: the sink runs on the core's goroutine
		s.held.Store(int64(held))
		s.counted, s.few = now, held+resting > mostIDs
	}
	s.next()
}

// speak allows versions up to a number.
func (s *speaker) speak(limit uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limit = limit
	s.next()
}

func (s *speaker) next() {
	before := s.said
	if s.few && time.Since(s.counted) > time.Second {
		s.few = false // a few more, so that an event triggers a recount
	}
	for ; len(s.ready) > 0 && s.said < s.limit && !s.few; s.ready = s.ready[1:] {
		s.said++
		s.records[s.ready[0]].Version.Counter = s.said
	}
	if s.said > before {
		s.m.Set(s.records)
	}
}
