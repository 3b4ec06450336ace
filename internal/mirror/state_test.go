package mirror_test

import (
	"io"
	"testing"
	"time"

	"srr/internal/mirror"
)

const region = 1 << 20

// disk is a mirror on n1 and n2 whose replicas respond only when the test makes them.
type disk struct {
	*testing.T
	*mirror.Primary
	now  time.Duration
	sent map[string][]mirror.Op
}

func newDisk(t *testing.T) *disk {
	r := mirror.Record{Mirror: "m", Size: 64 * region, Clean: true, Copies: []mirror.Replica{{Node: "n1", ID: "a", Good: true}, {Node: "n2", ID: "b", Good: true}}}
	g, err := mirror.NewGeometry(r.Size, 64)
	if err != nil {
		t.Fatal(err)
	}
	h, err := mirror.NewPrimary(0, mirror.Options{Node: "n1", Record: r, Geometry: g, Bitmap: mirror.NewDirtyBitmap(64), Until: time.Hour, Wall: time.Unix(1000, 0)})
	if err != nil {
		t.Fatal(err)
	}
	d := &disk{T: t, Primary: h, sent: map[string][]mirror.Op{}}
	d.Recorded(0)
	return d
}

// write writes to regions, and the local replica responds.
func (d *disk) write(regions ...int64) {
	for _, r := range regions {
		d.Write(d.now, uint64(r), r*region, mirror.BlockSize, false)
		d.drain("n1")
	}
}

// answer makes a replica respond to count ops.
func (d *disk) answer(node string, count int) {
	for range count {
		d.collect()
		if len(d.sent[node]) == 0 {
			d.Fatalf("%s has nothing to answer", node)
		}
		op := d.sent[node][0]
		d.sent[node] = d.sent[node][1:]
		d.Done(d.now, node, op.Number, nil)
	}
}

// drain makes a replica respond until no op is left.
func (d *disk) drain(node string) {
	for d.answer(node, 1); ; d.answer(node, 1) {
		d.collect()
		if len(d.sent[node]) == 0 {
			return
		}
	}
}

func (d *disk) collect() {
	for _, s := range d.Effects().Sends {
		d.sent[s.Node] = append(d.sent[s.Node], s.Op)
	}
}

// wait lets time pass, in steps that are not taken for a pause of this process.
func (d *disk) wait(total time.Duration) {
	for end := d.now + total; d.now < end; {
		d.now += 250 * time.Millisecond
		d.Tick(d.now)
	}
}

func (d *disk) other() mirror.ReplicaState { return d.Replicas(d.now)[1] }

// TestMarksOfOthersEnd: a new replica is dirty everywhere. If that stayed, it would get the whole disk again after each
// absence.
func TestMarksOfOthersEnd(t *testing.T) {
	d := newDisk(t)
	d.Connected(d.now, "n2", mirror.Welcome{Bitmap: mirror.All(64)})
	d.now = d.Primary.Deadline()
	d.Tick(d.now)
	d.answer("n1", 1)
	d.answer("n2", 1)
	d.Recorded(d.now)
	for _, s := range d.Effects().Sends {
		if s.Node == "n2" && s.Op.Kind == mirror.Clear && s.Op.Bitmap.Count() == 64 {
			return
		}
	}
	t.Error("all copies are good and have flushed, and n2 keeps its marks")
}

// TestLastGoodCopyStays: the primary's own device fails while the voters are busy, and then the other replica does.
// With none on the list the disk would start nowhere, though both have every write.
func TestLastGoodCopyStays(t *testing.T) {
	d := newDisk(t)
	d.Connected(d.now, "n2", mirror.Welcome{Bitmap: mirror.NewDirtyBitmap(64)})
	d.Edit(d.now, func(r *mirror.Record) { _ = r.Add("n3", "c", false) })
	d.ReadFailed(d.now, io.ErrUnexpectedEOF)
	d.Connected(d.now, "n2", mirror.Welcome{Bitmap: mirror.NewDirtyBitmap(64), CacheLost: true})
	d.Recorded(d.now)
	d.Recorded(d.now)
	if r := d.Record(); r.MayStart("n2") != nil || d.Ended() == nil {
		t.Errorf("the voters have %s, and the use has ended with %v", r.String(), d.Ended())
	}
}

// TestMarksBeyondTheEnd: the last word of the bitmap has room for regions that the disk does not have. A damaged
// header, or another node, may set them.
func TestMarksBeyondTheEnd(t *testing.T) {
	r := mirror.Record{Copies: []mirror.Replica{{Node: "n1", Good: true}, {Node: "n2"}}}
	h, err := mirror.NewPrimary(0, mirror.Options{Node: "n1", Record: r, Geometry: mirror.Geometry{Size: 8 * region, Region: region}, Until: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	h.Recorded(0)
	h.Connected(0, "n2", mirror.Welcome{Bitmap: mirror.DirtyBitmap{1 << 40}})
	h.Recorded(0)
	if sends := h.Effects().Sends; len(sends) != 1 || sends[0].Op.Kind != mirror.ResyncDone {
		t.Errorf("nothing is to be copied, and it sends %+v", sends)
	}
}

// TestMixedIsRecorded: the voters record a replica as Mixed before its resync sends any data, and until it is up to
// date.
func TestMixedIsRecorded(t *testing.T) {
	d := newDisk(t)
	mixed := func() bool { return d.Record().Copies[1].Mixed }
	d.Connected(d.now, "n2", mirror.Welcome{Bitmap: mirror.NewDirtyBitmap(64), CacheLost: true})
	d.Recorded(d.now)
	if mixed() {
		t.Error("a copy is mixed that is only out of date")
	}
	d.Connected(d.now, "n2", mirror.Welcome{Bitmap: mirror.NewDirtyBitmap(64), CacheLost: true})
	d.write(1)
	if len(d.sent["n2"]) > 0 {
		t.Fatalf("before the voters know, it gets %+v", d.sent["n2"])
	}
	d.Recorded(d.now)
	d.answer("n2", 1)
	d.Disconnected(d.now, "n2")
	d.Recorded(d.now)
	if !mixed() {
		t.Error("it was interrupted, and the voters do not know")
	}
	d.Effects()
	d.Connected(d.now, "n2", mirror.Welcome{Bitmap: mirror.NewDirtyBitmap(64), CacheLost: true})
	d.drain("n2")
	d.Recorded(d.now)
	if mixed() || !d.other().Good {
		t.Errorf("it has caught up: %+v", d.other())
	}
}

// TestGenerationBeforeClear: dirty bits stay until the voters have the generation that the sweep has raised.
func TestGenerationBeforeClear(t *testing.T) {
	d := newDisk(t)
	d.Connected(d.now, "n2", mirror.Welcome{Bitmap: mirror.All(64), Extended: true, Generation: 7})
	d.now = d.Primary.Deadline()
	d.Tick(d.now)
	d.answer("n1", 1)
	d.answer("n2", 1)
	if sends, r := d.Effects().Sends, d.Proposed(); len(sends) > 0 || r == nil || r.Of("n2").Generation != 8 {
		t.Fatalf("it sends %+v, and asks for %+v", sends, r)
	}
	d.Recorded(d.now)
	if sends := d.Effects().Sends; len(sends) != 2 || sends[0].Op.Kind != mirror.Clear {
		t.Errorf("it sends %+v", sends)
	}
}

// TestReplicaWithoutGenerations: one of an earlier version gets a plain flush, and is not taken for stale.
func TestReplicaWithoutGenerations(t *testing.T) {
	d := newDisk(t)
	d.Edit(d.now, func(r *mirror.Record) { r.Of("n2").Generation = 7 })
	d.Recorded(d.now)
	d.Connected(d.now, "n2", mirror.Welcome{})
	d.Leave(d.now)
	d.answer("n1", 1)
	if op := d.sent["n2"][0]; op.Kind != mirror.Flush || op.Generation != 0 {
		t.Errorf("it is sent %+v", op)
	}
	d.answer("n2", 1)
	d.Recorded(d.now)
	if r := d.Record(); !r.Clean || !r.Of("n2").Good || r.Of("n2").Generation != 7 {
		t.Errorf("the voters have %s", r.String())
	}
}

// TestOverwriteIsUsedUp: the permission ends before the resync begins, which can take hours. After a reboot
// the name of the device may lead to another disk.
func TestOverwriteIsUsedUp(t *testing.T) {
	d := newDisk(t)
	d.Edit(d.now, func(r *mirror.Record) { _ = r.Add("n2", "c", true) })
	d.Recorded(d.now)
	d.Connected(d.now, "n2", mirror.Welcome{Bitmap: mirror.All(64)})
	d.Recorded(d.now)
	if c := d.other(); !c.Joining || c.New || c.Overwrite {
		t.Errorf("%+v", c)
	}
}

// TestUnreadablePieceKeepsTargetOut: a replica that lacks a piece would return old data there.
func TestUnreadablePieceKeepsTargetOut(t *testing.T) {
	d := newDisk(t)
	marks := mirror.NewDirtyBitmap(64)
	marks.Set(3)
	d.Connected(d.now, "n2", mirror.Welcome{CacheLost: true})
	d.Recorded(d.now)
	d.Connected(d.now, "n2", mirror.Welcome{Bitmap: marks})
	d.Recorded(d.now)
	d.collect()
	fill := d.sent["n2"][0]
	d.sent["n2"] = d.sent["n2"][1:]
	d.drain("n2")
	d.wait(15 * time.Second) // a disk takes its time with a bad sector
	d.ResyncRead(d.now, "n2", fill.Number, 0, io.ErrUnexpectedEOF)
	repair := d.Effects().Sends[0].Op
	if repair.Kind != mirror.Repair || repair.Sources != nil {
		t.Fatalf("it goes on with %+v", repair)
	}
	d.wait(4 * time.Second)
	d.Done(d.now, "n1", repair.Number, io.ErrUnexpectedEOF)
	if sends := d.Effects().Sends; len(sends) > 0 || d.Ended() != nil || d.Proposed() != nil {
		t.Errorf("it sends %+v, and has ended with %v", sends, d.Ended())
	}
	d.wait(2 * time.Second)
	d.collect()
	if len(d.sent["n2"]) == 0 || d.sent["n2"][len(d.sent["n2"])-1].Kind != mirror.Resync {
		t.Errorf("it does not try again: %+v", d.sent["n2"])
	}
}

// TestFullResyncIsRecorded: it stays a full one if the replica returns without a generation, and the
// dirty bits that it has set are cleared afterwards.
func TestFullResyncIsRecorded(t *testing.T) {
	d := newDisk(t)
	d.Edit(d.now, func(r *mirror.Record) { r.Of("n2").Generation = 7 })
	d.Recorded(d.now)
	for range 2 { // it is taken out, and connects again
		d.Connected(d.now, "n2", mirror.Welcome{Extended: true, Generation: 6})
		d.Recorded(d.now)
	}
	d.Disconnected(d.now, "n2")
	d.Effects()
	d.Connected(d.now, "n2", mirror.Welcome{})
	d.drain("n2")
	d.Recorded(d.now)
	if !d.other().Good || d.other().Full {
		t.Fatalf("%+v", d.other())
	}
	d.wait(20 * time.Second)
	d.answer("n1", 1)
	d.answer("n2", 1)
	d.Recorded(d.now)
	if sends := d.Effects().Sends; len(sends) != 2 || sends[1].Op.Bitmap.Count() != 64 {
		t.Errorf("it sends %+v", sends)
	}
}
