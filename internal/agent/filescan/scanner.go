// Package filescan describes the files of a service on this node, for package drift. Its work is bounded, it opens only
// regular files and directories, and it reads a file again only after a change.
package filescan

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"srr/internal/agent"
	"srr/internal/drift"
)

// Timeout is the time after which an access to a file counts as hung.
const Timeout = 10 * time.Second

// Spec says what to scan for a service.
type Spec struct {
	Root             string         // the directory that stands for /
	Agent            agent.FileUser // may be nil
	Include, Exclude []string       // the key files
	// Mounts is the storage that moves between the nodes. It is never accessed, which could fail an unmount.
	Mounts []string
	// HasDisk: files of the service move between the nodes, so the numeric IDs of its user matter.
	HasDisk bool
}

// Equal reports whether a scanner for one can serve the other.
func (s Spec) Equal(o Spec) bool {
	return s.Root == o.Root && s.Agent == o.Agent && s.HasDisk == o.HasDisk &&
		slices.Equal(s.Include, o.Include) && slices.Equal(s.Exclude, o.Exclude) && slices.Equal(s.Mounts, o.Mounts)
}

// Scanner scans the files of one service. Its methods are safe in any goroutine.
type Scanner struct {
	Spec Spec // constant

	manifest  atomic.Pointer[drift.Manifest]
	accessing atomic.Pointer[access] // nil between scans
	isRunning atomic.Bool

	// The running scan owns these.
	units    []agent.Files
	contents map[stamp]content
	accounts accounts
}

// access is an operation that may hang.
type access struct {
	name  string
	began time.Time
}

// Manifest returns the latest result, which is the same pointer while nothing changes; nil before the first one.
func (s *Scanner) Manifest() *drift.Manifest {
	m := s.manifest.Load()
	if a := s.accessing.Load(); a != nil && time.Since(a.began) >= Timeout {
		hung := s.failed(fmt.Sprintf("%s has not responded for %v; its file system may hang", a.name, Timeout))
		if !reflect.DeepEqual(m, hung) {
			s.manifest.CompareAndSwap(m, hung) // unless the scan has just ended
		}
	}
	return s.manifest.Load()
}

func (s *Scanner) failed(why string) *drift.Manifest {
	return &drift.Manifest{Include: s.Spec.Include, Exclude: s.Spec.Exclude, Fault: why}
}

// Scan updates the manifest, and reports whether it has changed. It may block forever; further calls then return at once.
func (s *Scanner) Scan(ctx context.Context, table MountTable) (changed bool) {
	if !s.isRunning.CompareAndSwap(false, true) {
		return false
	}
	defer s.isRunning.Store(false)
	if s.Spec.Agent != nil {
		if units, err := s.Spec.Agent.Files(ctx); err == nil { // the preflight reports a systemd that does not respond
			s.units = units
		}
		if s.units == nil {
			return false
		}
	}
	m := s.describe(ctx, table)
	s.accessing.Store(nil)
	if !m.IsBounded() {
		m = s.failed(fmt.Sprintf("the unit names more than %d paths", drift.MaxPaths))
	}
	if reflect.DeepEqual(m, s.manifest.Load()) {
		return false
	}
	s.manifest.Store(m)
	return true
}

// scan is one pass over the files.
type scan struct {
	*Scanner
	ctx     context.Context
	table   MountTable
	result  *drift.Manifest
	storage []string          // the mount points that are left out
	used    usage             // by the result
	read    map[stamp]content // the next Scanner.contents
	owners  map[string]bool   // the system users that own files
}

func (s *Scanner) describe(ctx context.Context, table MountTable) *drift.Manifest {
	sc := &scan{
		Scanner: s, ctx: ctx, table: table, read: map[stamp]content{}, owners: map[string]bool{},
		result: &drift.Manifest{Include: s.Spec.Include, Exclude: s.Spec.Exclude, Entries: map[string]drift.Entry{}},
	}
	sc.storage = slices.Concat(s.Spec.Mounts, sc.unmounted())
	sc.expireAccounts()
	for i := range s.units {
		sc.addUnit(&s.units[i])
	}
	for _, pattern := range s.Spec.Include {
		sc.addTree(pattern, false)
	}
	sc.addAccounts()
	s.contents = sc.read
	return sc.result
}

// begin notes what the scan is about to wait for.
func (s *Scanner) begin(name string) { s.accessing.Store(&access{name, time.Now()}) }
