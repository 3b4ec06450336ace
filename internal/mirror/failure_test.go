package mirror_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/mirror"
)

// commitFor rewrites a few blocks, and returns how much of that time the writes have waited for more than 100 ms.
func (b *bed) commitFor(d time.Duration) (stalled time.Duration) {
	for end, i := b.now+d, int64(0); b.now < end; i++ {
		if took := b.write(i%8*block, block); took > 100*time.Millisecond {
			stalled += took
		}
		b.run(50 * time.Millisecond)
	}
	return stalled
}

// TestDyingStandby: it stalls the application once. Its resyncs fail too, but no write waits for them.
func TestDyingStandby(t *testing.T) {
	b := newNetwork(t).mirror(gib, "n1", "n2").hold(nil)
	b.replicas["n2"].writeDelay = 3 * time.Second
	if stalled := b.commitFor(5 * time.Minute); stalled > 3*time.Second {
		t.Errorf("writes have waited for %v", stalled)
	}
	b.replicas["n2"].writeDelay = 0
	b.resynced("n2", 5*time.Second)
}

// TestFlappingStandby: it completes each resync, and then times out again.
func TestFlappingStandby(t *testing.T) {
	b := newNetwork(t).mirror(gib, "n1", "n2").hold(nil)
	var stalled time.Duration
	var absences []time.Duration
	for range 7 {
		b.stall("n2", false)
		stalled += b.write(0, block)
		b.resume("n2")
		if s := b.Replicas(b.now)[1]; absences != nil && (s.Mixed || !strings.Contains(s.Problem, "its resync waits until")) {
			t.Errorf("during the back-off: %+v", s)
		}
		absences = append(absences, b.resynced("n2", time.Hour).Round(10*time.Second)/time.Second)
	}
	if want := []time.Duration{0, 40, 80, 160, 320, 600, 600}; !slices.Equal(absences, want) || stalled > b.now/20 {
		t.Errorf("it was absent for %d s, want %d; writes have waited for %v of %v", absences, want, stalled, b.now)
	}
	for what, before := range map[string]func(){
		"a quiet time":       func() { b.run(45 * time.Second); b.stall("n2", false) },
		"a reboot":           func() { b.stall("n2", true) },
		"the service's stop": func() { b.stall("n2", false); b.at(b.now+3*time.Second, func() { b.Readmit(b.now); b.act() }) },
	} {
		before()
		b.write(0, block)
		b.resume("n2")
		if took := b.resynced("n2", time.Hour); took > 2*time.Second {
			t.Errorf("after %s it was absent for %v", what, took)
		}
	}
}

// TestResyncUnderSustainedWrites: the application writes faster than the resync may copy.
func TestResyncUnderSustainedWrites(t *testing.T) {
	n := newNetwork(t)
	n.budget.SetRate(4 * mib)
	b := n.mirror(64*mib, "n1", "n2").outdated().hold(nil)
	for i := int64(0); !b.good("n2"); i++ {
		if b.now > time.Minute {
			t.Fatalf("%+v", b.Replicas(b.now)[1])
		}
		b.write(i%256*(256<<10), 256<<10)
		b.run(20 * time.Millisecond)
	}
	b.resynced("n2", 0)
}

// TestDistantResync: scattered blocks fill a link with a long round trip.
func TestDistantResync(t *testing.T) {
	n := newNetwork(t)
	b := n.mirror(gib, "n1", "n2").hold(nil)
	b.write(0, block)
	b.stall("n2", false)
	for i := range int64(8192) {
		b.write(i*8*block, block)
	}
	b.run(2 * time.Second)
	n.roundTrip = 40 * time.Millisecond
	b.resume("n2")
	if took := b.resynced("n2", time.Minute); took > time.Second {
		t.Errorf("32 MiB took %v", took)
	}
}

// TestRestartedStandby: its device may have been restored to a snapshot with the current generation, unless the process
// was replaced while it ran.
func TestRestartedStandby(t *testing.T) {
	for _, inherited := range []bool{false, true} {
		b := newNetwork(t).mirror(gib, "n1", "n2").hold(nil)
		b.write(0, block)
		b.run(time.Second)
		b.write(5*mib, block)
		r := b.replicas["n2"]
		r.gate = mirror.NewGate(r.gate.Head(), "boot")
		if inherited {
			r.gate.Inherit()
		} else {
			delete(r.blocks, 5*mib)
			r.marks.Unset(5)
		}
		b.resume("n2")
		if b.good("n2") != inherited {
			t.Errorf("inherited %t: %s", inherited, b.record.String())
		}
		b.resynced("n2", time.Second)
		b.write(0, block)
		if r.gate.Welcome(nil).Inherited {
			t.Error("the upgrade would excuse a later snapshot of the whole machine")
		}
	}
}

// TestPrimaryWithoutAnyReplica: it gives up its lease only if a standby waits for that.
func TestPrimaryWithoutAnyReplica(t *testing.T) {
	b := newNetwork(t).mirror(gib, "n1", "n2").hold(nil)
	b.replicas["n1"].broken = true
	b.write(0, block)
	b.stall("n2", false)
	b.Write(b.now, 100, 0, block, false)
	b.act()
	b.run(time.Minute)
	if b.Ended() != nil || !b.Replicas(b.now)[0].Stalled {
		t.Errorf("while the standby is connected: %v, %+v", b.Ended(), b.Replicas(b.now))
	}
	b.Disconnected(b.now, "n2")
	b.run(time.Minute)
	if b.Ended() != nil || !b.Replicas(b.now)[0].Stalled {
		t.Errorf("while no node would take over: %v, %+v", b.Ended(), b.Replicas(b.now))
	}
	b.Configure(mirror.Settings{Successors: mirror.Successors{Standby: true}})
	took := b.until(time.Minute, func() bool { return b.Ended() != nil })
	if took < 10*time.Second || took > 11*time.Second || !b.good("n2") {
		t.Errorf("it has ended after %v: %s", took, b.record.String())
	}
}

// TestPrimaryLosesItsDevice: no request fails, the stop is clean, and no replica is resynced from the failed one.
func TestPrimaryLosesItsDevice(t *testing.T) {
	n := newNetwork(t)
	n.budget.SetRate(4 * mib)
	b := n.mirror(64*mib, "n1", "n2", "n3").outdated().hold(nil)
	b.run(time.Second)
	b.replicas["n1"].broken = true
	b.write(0, block)
	b.flush()
	received := b.replicas["n2"].received
	b.run(time.Minute)
	if b.good("n1") || b.LocalFault() == nil || !slices.Equal(b.ReadSources(), []string{"n3"}) || b.replicas["n2"].received != received {
		t.Errorf("it reads from %v: %+v", b.ReadSources(), b.Replicas(b.now))
	}
	b.Leave(b.now)
	b.act()
	b.until(time.Second, b.Left)
	if b.record.MayStart("n3") != nil {
		t.Error(b.record.String())
	}
}

// TestOutdatedReplicaRanksLower: its resync has given it a higher generation than the primary's replica had.
func TestOutdatedReplicaRanksLower(t *testing.T) {
	b := newNetwork(t).mirror(4*mib, "n1", "n2").outdated().hold(nil)
	b.resynced("n2", time.Minute)
	b.replicas["n2"].broken = true
	b.replicas["n2"].delay = time.Millisecond
	b.write(0, block)
	n1, n2 := b.replicas["n1"].gate.Head(), b.replicas["n2"].gate.Head()
	if b.good("n2") || !n1.Newer(&n2) || n2.Newer(&n1) {
		t.Errorf("n1 has %+v, n2 has %+v", n1, n2)
	}
}

func TestDiscardKeepsLastCandidate(t *testing.T) {
	r := mirror.Record{Copies: []mirror.Replica{{Node: "n1", Good: true}, {Node: "n2", Good: true}}}
	r.After(1)
	if err := r.Discard("n1"); err == nil || !r.Of("n1").Aside {
		t.Errorf("without an up-to-date replica: %v", err)
	}
	if one := (mirror.Record{Copies: r.Copies[:1]}); one.Remove("n1") == nil {
		t.Error("the last replica was removed")
	}
	if err := r.Accept("n2", time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}
	if err := r.Discard("n1"); err != nil {
		t.Error(err)
	}
}
