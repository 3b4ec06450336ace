package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"srr/internal/mirror"
	"srr/internal/mirror/drbd"
	"srr/internal/mirror/drbd/drbdtest"
)

// adoptedSize ends within a block.
const adoptedSize = 4<<20 + 1024

func contentOf(t *testing.T, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	check(t, err)
	return b
}

// writeOutside writes like a program that ignores SRR's claim.
func writeOutside(t *testing.T, path string, p []byte, off int64) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	check(t, err)
	_, err = f.WriteAt(p, off)
	check(t, errors.Join(err, f.Sync(), f.Close()))
}

// plainDevice has random data, and then zeros.
func plainDevice(t *testing.T, size int64) Location {
	t.Helper()
	l := Location{file(t, size), filepath.Join(t.TempDir(), "metadata")}
	data := make([]byte, adoptedSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	writeOutside(t, l.Device, data, 0)
	return l
}

func upToDate(format string) drbdtest.Metadata {
	return drbdtest.Metadata{Format: format, Index: "internal", Size: adoptedSize, Current: 0x101, Bitmap: 0x200, History: 0x300, Flags: drbdtest.UpToDate, DeviceID: 77}
}

func headFor(t *testing.T, s *Survey) mirror.Head {
	t.Helper()
	r := mirror.Record{Mirror: "m", Copies: []mirror.Replica{{ID: "c"}}}
	r.Externalize(s.Size(), s.Sector)
	g, err := Plan(r.Size)
	check(t, err)
	return r.NewHead(&r.Copies[0], g)
}

func (l Location) adopted(t *testing.T) *Disk {
	t.Helper()
	s, err := l.Survey(false)
	check(t, err)
	check(t, l.Adopt(headFor(t, s), s.Fingerprint, false, MetaDisk{}))
	return l.opened(t)
}

func (l Location) opened(t *testing.T) *Disk {
	t.Helper()
	d, err := l.Open()
	check(t, err)
	t.Cleanup(func() { d.Close() })
	return d
}

func blockOf(b byte) []byte { return filled(b, mirror.BlockSize) }

func TestSurveyReadsDRBD(t *testing.T) {
	for _, format := range []string{"v08", "v09"} {
		l := plainDevice(t, 8<<20+1536)
		for flags, unfit := range map[string]string{drbdtest.UpToDate: "", drbdtest.Outdated: "Outdated", drbdtest.Inconsistent: "Inconsistent", drbdtest.Primary: "crashed"} {
			m := upToDate(format)
			m.Flags = flags
			m.Write(t, l.Device)
			s, err := l.Survey(false)
			check(t, err)
			if why := s.DRBD.Unfit(); !strings.Contains(why, unfit) || (why == "") != (unfit == "") {
				t.Errorf("%s with %s: %q", format, flags, why)
			}
			const metadata = 40 << 10 // superblock, activity log, and one block of the bitmap
			if s.Size() != adoptedSize || s.Room > 8<<20-metadata || s.Room < 8<<20-2*metadata || s.DRBD.Device != 77 {
				t.Errorf("%s: %+v, %+v", format, s, s.DRBD)
			}
			for peer, want := range map[uint64]drbd.Relation{0x100: drbd.Same, 0x200: drbd.Older, 0x300: drbd.Older, 4: drbd.Older, 0x400: drbd.Diverged} {
				if got := s.DRBD.Compare(&drbd.Superblock{Current: peer}); got != want {
					t.Errorf("%s and %#x: %v, want %v", format, peer, got, want)
				}
			}
		}
		writeOutside(t, l.Device, binary.BigEndian.AppendUint64(nil, 8<<20/512), drbd.InternalAt(8<<20)) // drbdmeta refuses that size
		if _, err := l.Survey(false); err == nil {
			t.Errorf("%s: the data may overlap the metadata", format)
		}
	}
}

func TestSurveyReadsExternalDRBD(t *testing.T) {
	for index, suffix := range map[string]string{"flex-external": "", "1": "[1]"} {
		l, metaDisk, m := plainDevice(t, 8<<20), file(t, 256<<20), upToDate("v08")
		m.Index = index
		m.Write(t, metaDisk)
		s, err := l.Survey(false)
		check(t, err)
		if err := s.ReadDRBD(l.Device); !errors.Is(err, drbd.ErrNone) {
			t.Errorf("without metadata: %v", err)
		}
		check(t, s.ReadDRBD(metaDisk+suffix))
		if s.Size() != adoptedSize || s.Room != 8<<20 || s.DRBD.Unfit() != "" {
			t.Errorf("%s: %+v, %+v", index, s, s.DRBD)
		}
	}
}

// TestNothingBehindTheDataIsWritten: neither by the adoption, nor by writes or zeroing, except for DRBD's superblock.
func TestNothingBehindTheDataIsWritten(t *testing.T) {
	l := plainDevice(t, 8<<20)
	writeOutside(t, l.Device, blockOf(0xee), adoptedSize)
	upToDate("v08").Write(t, l.Device)
	before := contentOf(t, l.Device)
	d := l.adopted(t)
	if !bytes.Equal(contentOf(t, l.Device), before) {
		t.Fatal("the adoption has changed the device")
	}
	size, got := d.Head().Size, blockOf(1)
	last := size - mirror.BlockSize
	check(t, d.WriteAt(blockOf(7), last, true))
	if _, err := d.ReadAt(got, last); err != nil || !bytes.Equal(got[:1024], blockOf(7)[:1024]) || !bytes.Equal(got[1024:], blockOf(0)[1024:]) {
		t.Errorf("the last block is not its data followed by zeros: %v", err)
	}
	check(t, errors.Join(d.Zero(0, size, true), d.Zero(0, size, false), d.WriteSparse(blockOf(0), last)))
	check(t, os.Truncate(l.Device, 16<<20))
	for i, err := range []error{d.WriteAt(blockOf(7), size, true), d.Zero(last, 2*mirror.BlockSize, false)} {
		if err == nil {
			t.Errorf("attempt %d has succeeded", i)
		}
	}
	clear(before[:adoptedSize])
	if !bytes.Equal(contentOf(t, l.Device)[:superblockAt], before[:superblockAt]) {
		t.Error("the data are not zeros, or bytes behind them were changed")
	}

	check(t, errors.Join(d.WriteAt(blockOf(7), last, false), d.Sync()))
	if room, wayBack, err := l.RoomToGrow(); room != 16<<20 || !wayBack {
		t.Errorf("the room is %d and wayBack %v, want the whole device and true: %v", room, wayBack, err)
	}
	check(t, d.Grow(12<<20))
	if !IsZero(contentOf(t, l.Device)[superblockAt:][:drbd.BlockSize]) {
		t.Error("the disk has grown over DRBD's superblock without erasing it")
	}
	check(t, errors.Join(d.WriteAt(blockOf(9), drbd.InternalAt(8<<20), false), d.Sync(), d.Close()))
	if h := l.opened(t).Head(); h.Usable() != 12<<20 || h.Suspect != "" {
		t.Errorf("after DRBD's superblock was erased: %+v", h)
	}
}

// TestChangedOutside: Close writes nothing, so each case is also that of a crash.
func TestChangedOutside(t *testing.T) {
	for name, change := range map[string]func(l Location, snapshot []byte){
		"":         func(Location, []byte) {},
		"mounted":  func(l Location, _ []byte) { writeOutside(t, l.Device, []byte("mounted"), 1024) },
		"restored": func(l Location, snapshot []byte) { writeOutside(t, l.Device, snapshot, 0) },
		"DRBD":     func(l Location, _ []byte) { writeOutside(t, l.Device, []byte{0x55}, drbd.InternalAt(8<<20)+8) },
	} {
		for _, whileOpen := range []bool{false, true} {
			l := plainDevice(t, 8<<20)
			upToDate("v08").Write(t, l.Device)
			d, snapshot := l.adopted(t), contentOf(t, l.Device)
			check(t, errors.Join(d.WriteAt(blockOf(1), 1<<20, false), d.WriteAt(blockOf(1), 2<<20, false), d.Sync(), d.WriteAt(blockOf(2), 2<<20, false)))
			change(l, snapshot)
			if whileOpen && ((d.Sync() != nil) != (name != "") || d.Gone() != (name != "")) {
				t.Errorf("%q while it is open: gone is %v", name, d.Gone())
			}
			for range 2 { // the verdict lasts
				check(t, d.Close())
				d = l.opened(t)
				if h := d.Head(); (h.Suspect != "") != (name != "") || (h.Generation == 0) != (name != "") {
					t.Errorf("%q: %+v", name, h)
				}
			}
			check(t, d.Sync())
		}
	}
}

// TestOwnWritesKeepTheSeal: wherever writes and renewals are interrupted, the replica is trusted.
func TestOwnWritesKeepTheSeal(t *testing.T) {
	l := plainDevice(t, adoptedSize)
	check(t, l.adopted(t).Close())
	for round := range uint64(10) {
		d := l.opened(t)
		if why := d.Head().Suspect; why != "" {
			t.Fatalf("round %d: %s", round, why)
		}
		var running sync.WaitGroup
		for worker := range uint64(4) {
			running.Go(func() {
				random := rand.New(rand.NewPCG(round, worker))
				for range 30 {
					var err error
					switch off := random.Int64N(20) * mirror.BlockSize; random.IntN(6) {
					case 0:
						err = d.Sync()
					case 1:
						err = d.Zero(off, 3*mirror.BlockSize, false)
					default:
						err = d.WriteAt(blockOf(byte(random.Uint32())), off, false)
					}
					if err != nil {
						t.Error(err)
					}
				}
			})
		}
		running.Wait()
		check(t, d.Close())
	}
}

// TestCrashAfterWritesToSuperblock: only a first block that SRR has not written costs a comparison of the whole disk.
func TestCrashAfterWritesToSuperblock(t *testing.T) {
	const all = 5
	original := contentOf(t, plainDevice(t, adoptedSize).Device)[:mirror.BlockSize]
	for name, c := range map[string]struct {
		found []byte
		dirty int
	}{
		"no write is durable": {original, 1},
		"the first is":        {blockOf(1), 1},
		"the zeroing is":      {blockOf(0), 1},
		"the last is":         {blockOf(2), 1},
		"torn, or mounted":    {blockOf(1)[:512], all},
	} {
		l := plainDevice(t, adoptedSize)
		d := l.adopted(t)
		d.Clear(d.Bitmap())
		check(t, errors.Join(d.WriteAt(blockOf(1), 0, false), d.Zero(0, mirror.BlockSize, false), d.WriteAt(blockOf(2), 0, false), d.Close()))
		writeOutside(t, l.Device, c.found, 0)
		d = l.opened(t)
		if got := d.Bitmap().Count(); got != c.dirty {
			t.Errorf("%s: %d regions are dirty, want %d", name, got, c.dirty)
		}
		if why := d.Head().Suspect; why != "" {
			t.Errorf("%s: the replica is distrusted: %s", name, why)
		}
	}
}

func TestNoDataWithoutMetadata(t *testing.T) {
	for _, off := range []int64{0, 1 << 20} { // a sealed block in a dirty region, and a clean region
		l := plainDevice(t, adoptedSize)
		d, before := l.adopted(t), contentOf(t, l.Device)
		if off != 0 {
			d.Clear(d.Bitmap())
		}
		check(t, d.header().file.Close())
		if d.WriteAt(blockOf(1), off, false) == nil || d.Zero(off, mirror.BlockSize, false) == nil || !bytes.Equal(contentOf(t, l.Device), before) {
			t.Errorf("data at %d were changed although the metadata cannot be written", off)
		}
	}
}

func TestAnotherDeviceIsRefused(t *testing.T) {
	l, other := plainDevice(t, adoptedSize), plainDevice(t, adoptedSize)
	s, err := l.Survey(false)
	check(t, err)
	if err := other.Adopt(headFor(t, s), s.Fingerprint, true, MetaDisk{}); mirror.CodeOf(err) != mirror.FaultForeign {
		t.Errorf("adoption of a device that was not examined: %v", err)
	}
	d := l.adopted(t)
	check(t, errors.Join(os.Rename(l.Metadata, l.Metadata+".moved"), os.Rename(l.Device, l.Device+".moved")))
	if !d.Gone() {
		t.Error("it is not gone")
	}
	check(t, d.Close())
	if _, err := (Location{other.Device, l.Metadata + ".moved"}).Open(); mirror.CodeOf(err) != mirror.FaultForeign {
		t.Errorf("a clone: %v", err)
	}
	if h := (Location{l.Device + ".moved", l.Metadata + ".moved"}).opened(t).Head(); h.Suspect != "" {
		t.Errorf("under other names: %+v", h)
	}
}

func TestDeviceWithoutIdentity(t *testing.T) {
	for deviceID, foreign := range map[uint64]bool{0: true, 77: false} {
		l, m := plainDevice(t, 8<<20), upToDate("v08")
		m.DeviceID = deviceID
		m.Write(t, l.Device)
		d := l.adopted(t)
		d.external.seal.Identity = ""
		check(t, errors.Join(d.Sync(), d.Close()))
		writeOutside(t, l.Device, blockOf(1), 0)
		d, err := l.Open()
		if (mirror.CodeOf(err) == mirror.FaultForeign) != foreign || err == nil && d.Head().Suspect == "" {
			t.Errorf("DRBD's device UUID is %d: %v", deviceID, err)
		}
	}
}

func TestMetadataReplacesOnlyMetadata(t *testing.T) {
	l, whole := plainDevice(t, adoptedSize), file(t, 8<<20)
	create(t, whole)
	for _, path := range []string{plainDevice(t, adoptedSize).Device, whole, filepath.Join(l.Metadata, "missing")} {
		if err := (Location{l.Device, path}).CheckMetadata(true); err == nil {
			t.Errorf("%s is accepted", path)
		}
	}
	check(t, l.adopted(t).Close())
	if l.CheckMetadata(false) == nil || l.CheckMetadata(true) != nil {
		t.Error("existing metadata must need overwrite, and yield to it")
	}
	if _, err := Open(l.Metadata); err == nil || !bytes.HasPrefix(contentOf(t, l.Metadata), []byte("SRRMIRR3")) {
		t.Errorf("the metadata passes for a whole replica: %v", err)
	}
}

func TestIdentityOfPartition(t *testing.T) {
	dir := t.TempDir()
	check(t, os.Mkdir(dir+"/vdb1", 0o700))
	check(t, errors.Join(os.WriteFile(dir+"/vdb1/partition", []byte("1\n"), 0o600), os.WriteFile(dir+"/vdb1/start", []byte("2048\n"), 0o600)))
	if id := identifyIn(dir + "/vdb1"); id != "" {
		t.Errorf("without a serial number: %s", id)
	}
	check(t, os.WriteFile(dir+"/serial", []byte("A1\n"), 0o600))
	if id := identifyIn(dir + "/vdb1"); id != `serial "A1" from sector 2048` {
		t.Error(id)
	}
}
