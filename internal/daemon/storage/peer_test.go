package storage

import (
	"cmp"
	"testing"

	"srr/internal/mirror/disk"
	"srr/internal/mirror/drbd"
	"srr/internal/mirror/server"
)

func retiredByMirror(s *drbd.Superblock) {
	*s = drbd.Superblock{Size: s.Size, Current: 4, Earlier: []uint64{0x20}}
}

func TestFormerPeer(t *testing.T) {
	const recognized, needsFlag, refused = "recognized", "needs the flag", "refused"
	untouched := func(*drbd.Superblock) {}
	marked := func(s *drbd.Superblock) { s.Current, s.Earlier = 0x90, []uint64{0x20} }
	older := func(before int64) func(*drbd.Superblock) {
		return func(s *drbd.Superblock) { *s = drbd.Superblock{Current: 0x10, Before: before, Consistent: true} }
	}
	for name, c := range map[string]struct {
		own, peer  func(*drbd.Superblock)
		metadataOf string
		marks      bool
		digest     string // of the peer, if it differs from that at the adoption
		earlier    bool   // the adoption was that of an earlier version
		want       string
	}{
		"nothing written":                    {own: untouched, peer: untouched, want: recognized},
		"marked":                             {own: marked, peer: untouched, want: recognized},
		"third peer":                         {own: retiredByMirror, peer: untouched, want: recognized},
		"after the way back":                 {own: marked, peer: untouched, metadataOf: "m", marks: true, want: recognized},
		"unmarked writes":                    {own: marked, peer: untouched, metadataOf: "m", want: needsFlag},
		"written without DRBD":               {own: marked, peer: untouched, digest: "e", want: needsFlag},
		"earlier adoption":                   {own: untouched, peer: untouched, earlier: true, want: needsFlag},
		"older":                              {own: untouched, peer: older(4096), digest: "e", want: recognized},
		"external, and maybe another device": {own: untouched, peer: older(0), digest: "e", want: needsFlag},
		"removed replica":                    {own: retiredByMirror, peer: retiredByMirror, want: needsFlag},
		"new metadata":                       {own: marked, peer: func(s *drbd.Superblock) { *s = drbd.Superblock{Current: 4} }, want: needsFlag},
		"crashed":                            {own: marked, peer: func(s *drbd.Superblock) { s.Primary = true }, want: needsFlag},
		"promoted meanwhile":                 {own: marked, peer: func(s *drbd.Superblock) { s.Current, s.Earlier = 0x30, []uint64{0x20} }, want: refused},
		"of another resource":                {own: marked, peer: func(s *drbd.Superblock) { s.Current, s.Earlier = 0x50, nil }, want: refused},
	} {
		peer := leftByDRBD(c.peer).Candidate
		peer.Mirror = c.metadataOf
		peer.Marks = c.marks
		peer.Digest = cmp.Or(c.digest, peer.Digest)
		own := leftByDRBD(c.own)
		if !c.earlier {
			own.Candidate.Origin = &disk.Origin{Digest: own.Candidate.Digest, Generation: 0x20}
		}
		found, err := judgePeer("n2", peer, []server.Response{own})
		got := needsFlag
		if err != nil {
			got = refused
		} else if found.recognized {
			got = recognized
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
