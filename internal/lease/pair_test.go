package lease

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/base/tolerance"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

var lun = Member{Node: "lun", Device: "/dev/disk/by-id/wwn-0x5000c5001234", StorageID: StorageID{9}}

func samplePair() Set {
	return Set{Version: 7, Members: []Member{member("n1"), member("n2")}, Storage: lun}
}

func TestCheckStorage(t *testing.T) {
	other := Member{Node: "nas", Device: "/mnt/nas/witness"}
	for want, voters := range map[string][]Member{
		"":                         {member("n1"), member("n2"), lun},
		"only one voter can be":    {member("n1"), other, lun},
		"exactly two other voters": {member("n1"), member("n2"), member("pi"), member("n3"), lun},
	} {
		if err := Check(voters); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", listed(voters), err, want)
		}
	}
}

// TestFormat2: only a value with a storage witness has the new format, which earlier versions refuse.
func TestFormat2(t *testing.T) {
	pair := samplePair()
	head := Head{StorageID: StorageID{1}, Set: pair.alone(1), Next: pair, Conceded: true}
	b := head.Encode(nil)
	got, err := DecodeHead(b)
	if diff := cmp.Diff(head, got, cmpopts.EquateComparable(Member{})); err != nil || diff != "" || b[0] != LatestFormat {
		t.Errorf("format %d, %v\n%s", b[0], err, diff)
	}
	afterwards := Head{Set: Set{Version: 8, Members: trio.Members, Former: pair.Members}}
	if b := afterwards.Encode(nil); b[0] != format {
		t.Errorf("a set of hosts has format %d", b[0])
	}
	head.Set.Absent = Member{}
	if _, err := DecodeHead(head.Encode(nil)); err == nil {
		t.Error("a storage witness with one server was decoded")
	}
}

// TestManyRacesAreNoRecovery: a mirror does not trust a record from before a recovery.
func TestManyRacesAreNoRecovery(t *testing.T) {
	s := Set{Version: 3 << changeBits}
	for range 3 << changeBits {
		s = s.successor()
	}
	if s.recovery() != 3 {
		t.Errorf("%d recoveries, want 3", s.recovery())
	}
}

func TestDamagedBlocks(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	payload := []byte{0, 0, 0, 0, 0, 0, 1, 0}
	block := append(encodeBlock(lun.StorageID, 5, payload), make([]byte, 100)...)
	if got, state := decodeBlock(lun.StorageID, 5, block); state != intact || !slices.Equal(got, payload) {
		t.Fatalf("%v, state %d", got, state)
	}
	if _, state := decodeBlock(lun.StorageID, 6, block); state != damaged {
		t.Error("a block is intact at another position")
	}
	for range 1000 {
		spoiled := slices.Clone(block)
		spoiled[random.IntN(len(spoiled))] ^= 1 << random.IntN(8)
		if _, state := decodeBlock(lun.StorageID, 5, spoiled); state != damaged {
			t.Fatalf("%x has state %d", spoiled, state)
		}
	}
}

// TestOutdatedServerDoesNotBid: its write would erase the bid of the server that has replaced it.
func TestOutdatedServerDoesNotBid(t *testing.T) {
	later, req := race{version: 7 + slots}, StorageRequest{}
	later.write(lun.StorageID, 1, &req)
	r := race{version: 7, row: 1, ready: true}
	r.observe(decodeSlot(lun.StorageID, 7, [][]byte{nil, req.Write, nil}))
	if row := r.nextWrite(); row >= 0 {
		t.Errorf("it writes row %d", row)
	}
}

// TestPatience: the holder bids first and in time, and never within the tolerance.
func TestPatience(t *testing.T) {
	shares := func(length, stall time.Duration) pairTiming { return pairTiming{term{length: length}, stall} }
	sums := func(stopTime, stall time.Duration) pairTiming {
		return pairTiming{term{length: tolerance.LeaseFor(stall, stopTime), stopTime: stopTime}, stall}
	}
	for _, timing := range []pairTiming{
		shares(MinLength, 0), shares(10*time.Second, 0), shares(MaxLength, 0), shares(12*time.Second, time.Second), shares(70*time.Second, 30*time.Second),
		sums(time.Second, 0), sums(2*time.Minute, 0), sums(5*time.Second, 2*time.Minute),
	} {
		holder, standby := timing.earliest(true), timing.earliest(false)
		if holder <= timing.tolerance {
			t.Errorf("%+v: the holder bids after %v, want more than the tolerance", timing, holder)
		}
		if standby < holder+timing.grace() || standby > timing.stopAfter() {
			t.Errorf("%+v: the standby bids after %v, want that between the holder's race and its stop", timing, standby)
		}
		if timing.latest() < standby+timing.grace() {
			t.Errorf("%+v: the worse server bids after %v, want that after the standby's race", timing, timing.latest())
		}
	}
}

func TestForeignStorage(t *testing.T) {
	hosts := Set{Version: 4, Members: trio.Members}
	s := storage{id: lun.StorageID}
	s.marks[2] = mark{node: "n9", voter: StorageID{99}}
	if user := s.foreign(&hosts, StorageID{1}); user != "" {
		t.Errorf("storage that was only tested belongs to %s", user)
	}
	s.marks[0] = mark{node: "n8", voter: StorageID{98}, set: 3}
	if user := s.foreign(&hosts, StorageID{1}); user != "n8" {
		t.Errorf("the storage of another quorum belongs to %q", user)
	}
	s.marks[1] = mark{node: "n2", voter: member("n2").StorageID, set: 2}
	if user := s.foreign(&hosts, StorageID{1}); user != "" {
		t.Errorf("storage that this quorum has used belongs to %s", user)
	}
}

func TestDeadlinesWithStopTime(t *testing.T) {
	const s = time.Second
	got := term{length: tolerance.LeaseFor(20*s, 5*s), stopTime: 5 * s}.deadlines(100 * s)
	if want := (Deadlines{Stop: 122*s + s/2, Kill: 127*s + s/2, Reset: 128*s + s/2, End: 129 * s}); got != want {
		t.Errorf("the deadlines are %+v, want %+v", got, want)
	}
}
