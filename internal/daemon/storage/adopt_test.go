package storage

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/drbd"
	"srr/internal/mirror/server"
)

func surveyed(s disk.Survey, metadataOf string) server.Response {
	s.Room, s.Sector, s.Fingerprint = 8<<20, 512, "f"
	return server.Response{External: true, Candidate: &server.Candidate{Survey: s, Mirror: metadataOf}}
}

func leftByDRBD(change func(*drbd.Superblock)) server.Response {
	s := &drbd.Superblock{Size: 4<<20 + 512, Current: 0x20, Earlier: []uint64{0x10}, Consistent: true, UpToDate: true}
	change(s)
	return surveyed(disk.Survey{DRBD: s, Digest: "d"}, "")
}

func withDigest(digest string) server.Response {
	r := leftByDRBD(func(*drbd.Superblock) {})
	r.Candidate.Digest = digest
	return r
}

func TestAdoption(t *testing.T) {
	const never = "never"
	current := leftByDRBD(func(*drbd.Superblock) {})
	outdated := leftByDRBD(func(s *drbd.Superblock) { s.UpToDate = false })
	primary := leftByDRBD(func(s *drbd.Superblock) { s.Primary = true })
	plain, empty := surveyed(disk.Survey{}, ""), surveyed(disk.Survey{Empty: true}, "")
	firstAttempt := surveyed(current.Candidate.Survey, "m")
	firstAttempt.Candidate.Marks = true
	newer := leftByDRBD(func(s *drbd.Superblock) { s.Current, s.Earlier = 0x30, []uint64{0x20} })
	inUse := server.Response{External: true, Unfit: "in use", UnfitCode: mirror.FaultInUse}
	for name, c := range map[string]struct {
		own, peer server.Response
		down      error
		record    string
		needs     string // the flags
	}{
		"equal":           {own: current, peer: current},
		"older peer":      {own: current, peer: leftByDRBD(func(s *drbd.Superblock) { s.Current, s.Earlier = 0x10, nil })},
		"single server":   {own: plain, peer: empty},
		"newer peer":      {own: current, peer: leftByDRBD(func(s *drbd.Superblock) { s.Current, s.Earlier = 0x30, []uint64{0x20} }), needs: never},
		"split brain":     {own: current, peer: leftByDRBD(func(s *drbd.Superblock) { s.Current = 0x30 }), needs: never},
		"outdated":        {own: outdated, peer: current, needs: never},
		"crashed":         {own: primary, peer: current, needs: never},
		"in use":          {own: inUse, peer: current, needs: never},
		"peer in use":     {own: current, peer: inUse, needs: never},
		"older version":   {own: server.Response{Room: 1 << 30}, peer: empty, needs: never},
		"invalidated":     {own: current, peer: leftByDRBD(func(s *drbd.Superblock) { s.Current, s.Consistent = 0x30, false }), needs: "yes"},
		"other data":      {own: current, peer: withDigest("e"), needs: "yes"},
		"not compared":    {own: current, peer: withDigest(""), needs: "yes"},
		"retired":         {own: leftByDRBD(retiredByMirror), peer: leftByDRBD(retiredByMirror), needs: "yes"},
		"retired peer":    {own: current, peer: leftByDRBD(retiredByMirror), needs: "yes"},
		"peer crashed":    {own: current, peer: primary, needs: "yes"},
		"peer down":       {own: current, down: errors.New("no answer"), needs: "yes"},
		"no DRBD peer":    {own: current, peer: empty, needs: "yes"},
		"unknown data":    {own: plain, peer: plain, needs: "yes"},
		"wrong node":      {own: empty, peer: current, needs: "yes"},
		"recorded":        {own: current, peer: current, record: "{}", needs: "yes overwrite"},
		"record was lost": {own: plain, peer: surveyed(disk.Survey{Empty: true}, "m"), needs: "yes overwrite"},
		"DRBD went on":    {own: firstAttempt, peer: newer, needs: never},
		"resynced since":  {own: surveyed(outdated.Candidate.Survey, "m"), peer: current, needs: "yes overwrite"},
	} {
		for _, flags := range []string{"", "yes", "overwrite", "yes overwrite"} {
			a := adoption{
				MirrorChange: &api.MirrorChange{Service: "disk", Node: "n1", Accepted: strings.Contains(flags, "yes"), Overwrite: strings.Contains(flags, "overwrite")},
				nodes:        []string{"n1", "n2"}, answers: []server.Response{c.own, c.peer}, failed: []error{nil, c.down},
			}
			data, err := a.record(lease.Value{Data: c.record}, "m2", "a")
			if (err == nil) != strings.Contains(flags, c.needs) {
				t.Errorf("%s with %q: %v", name, flags, err)
			}
			if r, _ := mirror.Parse(data); err == nil && (len(r.Copies) != 1 || r.MayStart("n1") != nil || r.Usable() != c.own.Candidate.Size() || r.Make != "") {
				t.Errorf("%s: %s", name, data)
			}
		}
	}
}

// again adopts the device of n1, which has a replica in the record.
func again(old mirror.Record, size int64, accepted bool) (mirror.Record, error) {
	old.Mirror = "m"
	old.Externalize(size, mirror.SectorSize)
	current := leftByDRBD(func(*drbd.Superblock) {})
	a := adoption{
		MirrorChange: &api.MirrorChange{Service: "disk", Node: "n1", Accepted: accepted, Overwrite: true},
		nodes:        []string{"n1", "n2"}, answers: []server.Response{current, current}, failed: []error{nil, nil},
	}
	data, err := a.record(lease.Value{Data: old.String()}, "m2", "a")
	r, _ := mirror.Parse(data)
	return r, err
}

// TestAdoptionKeepsTheSize: DRBD's external metadata still has the size from before the mirror has grown.
func TestAdoptionKeepsTheSize(t *testing.T) {
	const ofDRBD = 4<<20 + 512
	for size, want := range map[int64]int64{6 << 20: 6 << 20, 2 << 20: ofDRBD, 16 << 20: ofDRBD} {
		r, err := again(mirror.Record{Copies: []mirror.Replica{{Node: "n1", Good: true}}}, size, true)
		if err != nil || r.Usable() != want {
			t.Errorf("a mirror of %d bytes has %d afterwards: %v", size, r.Usable(), err)
		}
	}
}

// TestAdoptionOfOutdatedReplica: DRBD's metadata calls both replicas up to date, however old one is by now.
func TestAdoptionOfOutdatedReplica(t *testing.T) {
	for want, own := range map[string]mirror.Replica{
		"has been outdated since":      {Node: "n1", Since: 5},
		"has never completed a resync": {Node: "n1"},
		"inconsistent":                 {Node: "n1", Since: 5, Mixed: true},
	} {
		_, err := again(mirror.Record{Copies: []mirror.Replica{own, {Node: "n2", Good: true}}}, 4<<20, false)
		if r, is := errors.AsType[*api.Refusal](err); !is || !strings.Contains(strings.Join(r.List, "\n"), want) {
			t.Errorf("no %q in %#v", want, err)
		}
	}
}

func TestAdoptionBeforeTheMirrorProcessListens(t *testing.T) {
	a := adoption{
		MirrorChange: &api.MirrorChange{Service: "disk", Node: "n1"},
		nodes:        []string{"n1"}, answers: make([]server.Response, 1), failed: []error{syscall.ECONNREFUSED},
	}
	_, err := a.record(lease.Value{}, "m", "a")
	if r, is := errors.AsType[*api.Refusal](err); !is || !r.Transient {
		t.Errorf("the error is %#v, want a refusal that srrctl waits out", err)
	}
}
