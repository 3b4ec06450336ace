package disk

import (
	"bytes"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"srr/internal/mirror"
	"srr/internal/mirror/drbd"
	"srr/internal/mirror/drbd/drbdtest"
)

var formats = []string{"v08", "v09"}

const superblockAt = 8<<20 - drbd.BlockSize

func superblockOf(t *testing.T, l Location) *drbd.Superblock {
	t.Helper()
	s, err := l.Survey(true)
	check(t, err)
	return s.DRBD
}

// generations returns the current, bitmap and history UUIDs, and then the flags, as drbdmeta reads them.
func generations(t *testing.T, m drbdtest.Metadata, path string) []string {
	t.Helper()
	return strings.Split(strings.TrimSpace(string(m.Run(t, path, "get-gi"))), ":")
}

// TestDRBDIsMarkedBeforeTheFirstWrite: DRBD resyncs a peer in full whose current UUID is in the history, and is no bitmap UUID.
func TestDRBDIsMarkedBeforeTheFirstWrite(t *testing.T) {
	for _, format := range formats {
		l, m := plainDevice(t, 8<<20), upToDate(format)
		m.Write(t, l.Device)
		d := l.adopted(t)
		check(t, errors.Join(d.Zero(1<<20, mirror.BlockSize, false), d.Close()))
		got := generations(t, m, l.Device)
		if want := []string{"0000000000000000", "0000000000000100", "0000000000000200", "1", "1", "0"}; !slices.Equal(got[1:7], want) {
			t.Errorf("%s: drbdmeta reads %q, want a new UUID and then %q", format, got, want)
		}
		if peer := (&drbd.Superblock{Current: 0x100}); peer.Compare(superblockOf(t, l)) != drbd.Newer {
			t.Errorf("%s: the peer does not find the replica newer", format)
		}
		marked := contentOf(t, l.Device)[adoptedSize:]
		d = l.opened(t)
		check(t, errors.Join(d.WriteAt(blockOf(1), 0, false), d.Sync()))
		if d.Head().Suspect != "" {
			t.Errorf("%s: the mark has broken the seal: %s", format, d.Head().Suspect)
		}
		if !bytes.Equal(contentOf(t, l.Device)[adoptedSize:], marked) {
			t.Errorf("%s: it was marked twice", format)
		}
	}
}

// TestFullSyncFlagsAreThoseOfDRBD: drbdmeta invalidate sets the same flags as a retirement.
func TestFullSyncFlagsAreThoseOfDRBD(t *testing.T) {
	flags := regexp.MustCompile(`flags 0x\w+`)
	for _, format := range formats {
		l, other, m := plainDevice(t, 8<<20), file(t, 8<<20), upToDate(format)
		m.Write(t, l.Device)
		m.Write(t, other)
		m.Run(t, other, "invalidate")
		d := l.adopted(t)
		check(t, errors.Join(d.RetireDRBD(false), d.WriteAt(blockOf(1), 0, false), d.Close()))
		got, want := flags.FindAllString(string(m.Run(t, l.Device, "dump-md")), -1), flags.FindAllString(string(m.Run(t, other, "dump-md")), -1)
		if len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("%s: the flags are %q, want %q", format, got, want)
		}
		if s := superblockOf(t, l); !s.Retired() || !slices.Contains(s.Earlier, 0x100) {
			t.Errorf("%s: %+v, want it retired, with the peer's generation in its history", format, s)
		}
		if why := l.opened(t).Head().Suspect; why != "" {
			t.Errorf("%s: the retirement has broken the seal: %s", format, why)
		}
	}
}

// TestCrashWhileMarking: any sectors of any step may have reached the device.
func TestCrashWhileMarking(t *testing.T) {
	const generation, sectors = 0x9000, 3
	for _, format := range formats {
		l := plainDevice(t, 8<<20)
		upToDate(format).Write(t, l.Device)
		d := l.adopted(t)
		interrupted := d.external.seal
		interrupted.Former = &former{Marked: generation}
		interrupted.DRBD.Sum = 0
		check(t, errors.Join(d.external.saveSeal(interrupted), d.Close()))
		metadata, before := contentOf(t, l.Metadata), contentOf(t, l.Device)[superblockAt:]
		for step, after := range drbd.MarkNewer(before, generation) {
			for written := range 1 << sectors {
				torn := bytes.Clone(before)
				for i := range sectors {
					if written>>i&1 != 0 {
						copy(torn[i*512:][:512], after[i*512:])
					}
				}
				writeOutside(t, l.Device, torn, superblockAt)
				writeOutside(t, l.Metadata, metadata, 0)
				peer := &drbd.Superblock{Current: 0x100}
				if s := superblockOf(t, l); peer.Compare(s) == drbd.Diverged || !slices.Contains(s.Earlier, 0x200) {
					t.Errorf("%s, step %d, sectors %b: DRBD has lost track of a peer: %+v", format, step, written, s)
				}
				d := l.opened(t)
				check(t, errors.Join(d.WriteAt(blockOf(1), 1<<20, false), d.Close()))
				if why := d.Head().Suspect; why != "" {
					t.Errorf("%s, step %d, sectors %b: %s", format, step, written, why)
				}
				block := contentOf(t, l.Device)[superblockAt:]
				if !drbd.IsMarked(block, d.external.seal.Former.Marked) || peer.Compare(superblockOf(t, l)) != drbd.Newer {
					t.Errorf("%s, step %d, sectors %b: data were written without the mark", format, step, written)
				}
			}
			before = after
		}
	}
}

// TestMarkedAgain: repeated adoptions keep the peer's generation, and a write after DRBD has run starts another one.
func TestMarkedAgain(t *testing.T) {
	for _, format := range formats {
		l, m := plainDevice(t, 8<<20), upToDate(format)
		m.Write(t, l.Device)
		for range 4 {
			check(t, os.RemoveAll(l.Metadata))
			d := l.adopted(t)
			check(t, errors.Join(d.WriteAt(blockOf(1), 0, false), d.Close()))
		}
		s := superblockOf(t, l)
		if !slices.Contains(s.Earlier, 0x100) {
			t.Errorf("%s: the history %x lacks the generation of the peer", format, s.Earlier)
		}
		m.Current = s.Current // DRBD has resynced the peer
		m.Write(t, l.Device)
		check(t, l.opened(t).WriteAt(blockOf(2), 0, false))
		if s.Compare(superblockOf(t, l)) != drbd.Newer {
			t.Errorf("%s: a write after the way back is not marked", format)
		}
	}
}

func TestExternalDRBDIsMarked(t *testing.T) {
	for found, marked := range map[uint64]bool{0x100: true, 0x700: false} { // the latter: another resource has the slot now
		l, metaDisk, m := plainDevice(t, 8<<20), file(t, 256<<20), upToDate("v08")
		m.Index = "1"
		m.Write(t, metaDisk)
		s, err := l.Survey(false)
		check(t, err)
		check(t, l.Adopt(headFor(t, s), s.Fingerprint, false, MetaDisk{metaDisk + "[1]", found}))
		d := l.opened(t)
		check(t, d.WriteAt(blockOf(1), 0, false))
		if got := generations(t, m, metaDisk); (got[2] == "0000000000000100") != marked {
			t.Errorf("for the generation %#x, drbdmeta reads %q; want marked to be %v", found, got, marked)
		}
		check(t, d.RetireDRBD(false))
		if got := generations(t, m, metaDisk); (got[4] == "0") != marked {
			t.Errorf("for the generation %#x, drbdmeta reads %q; want Inconsistent to be %v", found, got, marked)
		}
	}
}

// TestEarlierAdoptionStaysUnmarked: its seal lacks Former.
func TestEarlierAdoptionStaysUnmarked(t *testing.T) {
	l := plainDevice(t, 8<<20)
	upToDate("v08").Write(t, l.Device)
	d, before := l.adopted(t), contentOf(t, l.Device)
	d.external.seal.Former = nil
	check(t, errors.Join(d.Sync(), d.Close()))
	d = l.opened(t)
	check(t, errors.Join(d.WriteAt(blockOf(1), 0, false), d.RetireDRBD(false), d.Sync()))
	if !bytes.Equal(contentOf(t, l.Device)[adoptedSize:], before[adoptedSize:]) {
		t.Error("DRBD's metadata was changed")
	}
	if l.MarksDRBD() {
		t.Error("it claims that DRBD's metadata shows its writes")
	}
}

func TestDigestShowsMount(t *testing.T) {
	for off, differs := range map[int64]bool{1024: true, 1<<20 + 1024: true, 3 << 20: false} {
		l := plainDevice(t, 8<<20)
		before, err := l.Survey(false)
		check(t, err)
		writeOutside(t, l.Device, []byte("mounted"), off)
		after, err := l.Survey(false)
		check(t, err)
		if (after.Digest != before.Digest) != differs {
			t.Errorf("after a write at %d: want a change of the digest to be %v", off, differs)
		}
	}
}

// adoptedWithMetaDisk returns a closed replica, and the file with DRBD's external metadata.
func adoptedWithMetaDisk(t *testing.T) (Location, string) {
	t.Helper()
	l, metaDisk, m := plainDevice(t, 8<<20), file(t, 256<<20), upToDate("v08")
	m.Index = "1"
	m.Write(t, metaDisk)
	s, err := l.Survey(false)
	check(t, err)
	check(t, l.Adopt(headFor(t, s), s.Fingerprint, false, MetaDisk{metaDisk + "[1]", 0x100}))
	return l, metaDisk
}

// TestLostMetaDisk: no data are written without the mark, but a marked replica does not depend on the meta-disk.
func TestLostMetaDisk(t *testing.T) {
	for name, lose := range map[string]func(string) error{
		"missing":        os.Remove,
		"another device": func(path string) error { return os.Truncate(path, 1<<20) },
	} {
		for _, marked := range []bool{false, true} {
			l, metaDisk := adoptedWithMetaDisk(t)
			if marked {
				d := l.opened(t)
				check(t, errors.Join(d.WriteAt(blockOf(1), 0, false), d.Close()))
			}
			check(t, lose(metaDisk))
			d := l.opened(t)
			if err := d.WriteAt(blockOf(2), 0, false); (err == nil) != marked {
				t.Errorf("%s: a write returns %v, want success to be %v", name, err, marked)
			}
			if err := d.RetireDRBD(false); (err == nil) != marked {
				t.Errorf("%s: the retirement returns %v, want success to be %v", name, err, marked)
			}
			if d.RetiredDRBD() {
				t.Errorf("%s: it claims that the metadata is Inconsistent", name)
			}
		}
	}
}

// TestMarkedAfterTheLateWayBack: the metadata of a retired replica is created again, and DRBD runs for a while.
func TestMarkedAfterTheLateWayBack(t *testing.T) {
	l, m := plainDevice(t, 8<<20), upToDate("v08")
	m.Write(t, l.Device)
	d := l.adopted(t)
	check(t, errors.Join(d.RetireDRBD(false), d.Close()))
	m.Current = 0x500
	m.Write(t, l.Device)
	d = l.opened(t)
	if d.RetiredDRBD() {
		t.Error("it still claims that the metadata is Inconsistent")
	}
	check(t, d.WriteAt(blockOf(1), 0, false))
	if peer := (&drbd.Superblock{Current: 0x500}); peer.Compare(superblockOf(t, l)) != drbd.Newer {
		t.Error("the write is not marked")
	}
}

// TestPeerChangedSinceExamined: add may have given the permission to overwrite only because of what it found.
func TestPeerChangedSinceExamined(t *testing.T) {
	for current, accepted := range map[uint64]bool{0x100: true, 0x500: false, 0: false} {
		l, m := plainDevice(t, 8<<20), upToDate("v08")
		m.Current = current
		if current != 0 {
			m.Write(t, l.Device)
		}
		s, err := l.Survey(false)
		check(t, err)
		if err := l.Create(headFor(t, s), true, MetaDisk{Found: 0x100}); (err == nil) != accepted {
			t.Errorf("with the generation %#x: %v, want success to be %v", current, err, accepted)
		}
	}
}

// TestRetirementFollowsThePeer: beside an Inconsistent peer, DRBD would take an unmarked replica for the best one.
func TestRetirementFollowsThePeer(t *testing.T) {
	l := plainDevice(t, 8<<20)
	upToDate("v08").Write(t, l.Device)
	d := l.adopted(t)
	d.external.seal.Former = nil
	check(t, errors.Join(d.Sync(), d.Close()))
	d = l.opened(t)
	check(t, d.RetireDRBD(false))
	if d.RetiredDRBD() {
		t.Error("the unmarked replica claims that its metadata is Inconsistent")
	}
	check(t, errors.Join(d.RetireDRBD(true), d.Close()))
	if s := superblockOf(t, l); !s.Retired() {
		t.Errorf("%+v, want it retired", s)
	}
	if !l.opened(t).RetiredDRBD() {
		t.Error("it has forgotten the retirement")
	}
}
