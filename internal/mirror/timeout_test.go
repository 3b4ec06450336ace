package mirror_test

import (
	"testing"
	"time"

	"srr/internal/mirror"
)

// stallable is a disk whose replicas respond at once, unless they are stalled.
type stallable struct {
	*disk
	stalled map[string]bool
	acked   bool
}

func newStallable(t *testing.T, s mirror.Settings) *stallable {
	d := &stallable{disk: newDisk(t), stalled: map[string]bool{}}
	d.Configure(s)
	d.Connected(d.now, "n2", mirror.Welcome{Extended: true})
	d.run(time.Second)
	return d
}

func (d *stallable) run(total time.Duration) {
	for end := d.now + total; d.now < end; {
		d.now += 50 * time.Millisecond
		d.Tick(d.now)
		d.Recorded(d.now)
		out := d.Effects()
		for _, s := range out.Sends {
			d.sent[s.Node] = append(d.sent[s.Node], s.Op)
		}
		for _, r := range out.Responses {
			d.acked = r.OK
		}
		for node, ops := range d.sent {
			if d.stalled[node] {
				continue
			}
			for _, op := range ops {
				d.Done(d.now, node, op.Number, nil)
			}
			delete(d.sent, node)
		}
	}
}

func (d *stallable) beginWrite() { d.Write(d.now, 1, 0, mirror.BlockSize, false) }

func (d *stallable) expect(n1, n2 bool) {
	d.Helper()
	if r := d.Record(); r.Of("n1").Good != n1 || r.Of("n2").Good != n2 || (d.LocalFault() == nil) != n1 || d.Ended() != nil {
		d.Fatalf("at %v the voters have %s, and the primary has ended with %v", d.now, r.String(), d.Ended())
	}
}

func TestTimeouts(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		settings       mirror.Settings
		local, standby time.Duration
	}{
		{mirror.Settings{}, 10 * s, 2 * s},
		{mirror.Settings{Timeout: s}, 10 * s, s},
		{mirror.Settings{Timeout: 2 * s, Tolerance: 20 * s}, 30 * s, 22 * s},
		{mirror.Settings{Timeout: 30 * s, Tolerance: 3 * s}, 30 * s, 30 * s},
	} {
		for node, timeout := range map[string]time.Duration{"n1": c.local, "n2": c.standby} {
			d := newStallable(t, c.settings)
			d.stalled[node] = true
			d.beginWrite()
			d.run(timeout - 50*time.Millisecond)
			d.expect(true, true)
			d.run(100 * time.Millisecond)
			d.expect(node != "n1", node != "n2")
		}
	}
}

// TestSharedStall: the storage of both replicas stalls, and one returns a little earlier. Nothing is evicted.
func TestSharedStall(t *testing.T) {
	for name, begin := range map[string]func(*stallable) (returned func()){
		"write": func(d *stallable) func() { d.beginWrite(); return func() {} },
		"write that the local replica has completed": func(d *stallable) func() {
			d.beginWrite()
			d.answer("n1", 1)
			return func() {}
		},
		"read": func(d *stallable) func() { d.acked = true; return d.ReadWaits(d.now) },
	} {
		for _, first := range []string{"n1", "n2"} {
			t.Run(name+", "+first+" returns first", func(t *testing.T) {
				d := newStallable(t, mirror.Settings{})
				d.stalled["n1"], d.stalled["n2"] = true, true
				returned := begin(d)
				d.run(time.Minute)
				if !d.Replicas(d.now)[0].Stalled || !d.Waiting() {
					t.Error("the stall is not reported")
				}
				d.stalled[first] = false
				d.run(500 * time.Millisecond)
				clear(d.stalled)
				returned()
				d.run(time.Minute)
				d.expect(true, true)
				if !d.acked || d.Replicas(d.now)[0].Stalled || d.Waiting() {
					t.Errorf("acknowledged: %v; %+v", d.acked, d.Replicas(d.now)[0])
				}
			})
		}
	}
}

func TestHungReadFailsOver(t *testing.T) {
	d := newStallable(t, mirror.Settings{})
	d.ReadWaits(d.now)
	d.run(8 * time.Second)
	d.expect(true, true)
	d.run(2 * time.Second)
	d.expect(false, true)
}

// TestStandbyFailsBeforeFailover: it has the write, and has responded to the first probe.
func TestStandbyFailsBeforeFailover(t *testing.T) {
	d := newStallable(t, mirror.Settings{})
	d.stalled["n1"] = true
	d.beginWrite()
	d.run(8 * time.Second)
	d.stalled["n2"] = true
	d.run(time.Minute)
	d.expect(true, true)
	d.stalled["n1"] = false
	d.run(5 * time.Second)
	d.expect(true, false)
	if !d.acked {
		t.Error("the write still waits")
	}
}

func TestNoFailoverToIneligibleNode(t *testing.T) {
	d := newStallable(t, mirror.Settings{Successors: mirror.Successors{Ineligible: []string{"n2"}}})
	d.stalled["n1"] = true
	d.beginWrite()
	d.run(time.Minute)
	d.expect(true, true)
	d.Configure(mirror.Settings{})
	d.run(5 * time.Second)
	d.expect(false, true)
}

func TestPauseIsNoTimeout(t *testing.T) {
	for _, node := range []string{"n1", "n2"} {
		d := newStallable(t, mirror.Settings{})
		d.stalled[node] = true
		d.beginWrite()
		d.run(1500 * time.Millisecond)
		d.now += time.Minute
		d.run(200 * time.Millisecond)
		clear(d.stalled)
		d.run(time.Minute)
		d.expect(true, true)
	}
}

// TestDepartedReplica: writes do not wait for the timeout of a replica whose node has shut down.
func TestDepartedReplica(t *testing.T) {
	d := newStallable(t, mirror.Settings{Tolerance: 3 * time.Second, Absences: mirror.Absences{Departed: []string{"n2"}}})
	d.stalled["n2"] = true
	d.beginWrite()
	d.run(300 * time.Millisecond)
	d.expect(true, false)
	if !d.acked {
		t.Error("the write still waits, want it acknowledged")
	}
}
