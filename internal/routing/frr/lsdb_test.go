package frr

import (
	"slices"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
)

// TestAgeGoesOn: ospfd shows an LSA again with the age that it had when it arrived.
func TestAgeGoesOn(t *testing.T) {
	b := NewLSDB(1)
	l := packet.LSA{Header: packet.Header{Age: 1, Type: packet.TypeOpaqueAS, AdvRouter: 2, Seq: 5}, Body: &packet.Opaque{Data: []byte("data")}}
	raw, err := l.Seal()
	if err != nil {
		t.Fatal(err)
	}
	const since = 25 * time.Minute
	if _, err := b.db.Install(clock.SinceBoot()-since, lsdb.Where{}, l); err != nil {
		t.Fatal(err)
	}
	show := func(change func(raw []byte)) time.Duration {
		t.Helper()
		again := slices.Clone(raw)
		change(again)
		b.Update(lsdb.Where{}, again)
		e, there := b.db.Get(lsdb.KeyOf(lsdb.Where{}, l.Header))
		if !there {
			t.Fatal("it is not there")
		}
		return e.Age(clock.SinceBoot())
	}
	if age := show(func([]byte) {}); age < since {
		t.Errorf("the same again: it is %s old", age)
	}
	if age := show(func(raw []byte) { raw[15]++ }); age > time.Minute {
		t.Errorf("a refresh: it is %s old", age)
	}
	if age := show(func(raw []byte) { raw[15]++; raw[0], raw[1] = 0x0e, 0x10 }); age != packet.MaxAge {
		t.Errorf("flushed: it is %s old", age)
	}
}

// TestAnnouncedAgain: an address is withdrawn, and announced again after ospfd has forgotten that. From FRR 10.4 on the
// latter is not notified, and a sync in between shows it at MaxAge.
func TestAnnouncedAgain(t *testing.T) {
	b := NewLSDB(1)
	l := packet.LSA{
		Header: packet.Header{Type: packet.TypeExternal, ID: 0x0a476401, AdvRouter: 2, Seq: packet.InitialSeq},
		Body:   &packet.External{Mask: 0xffffffff, ExternalMetric: packet.ExternalMetric{Type2: true, Metric: 1000}},
	}
	raw, err := l.Seal()
	if err != nil {
		t.Fatal(err)
	}
	flushed := append([]byte{0x0e, 0x10}, raw[2:]...)
	announced := func(what string, want int) {
		t.Helper()
		if n := len(b.HostRoutes()); n != want {
			t.Errorf("%s: %d addresses are announced, want %d", what, n, want)
		}
	}
	b.Update(lsdb.Where{}, raw)
	announced("announced", 1)
	b.Delete(lsdb.Where{}, flushed)
	b.Update(lsdb.Where{}, flushed)
	announced("withdrawn", 0)
	b.Update(lsdb.Where{}, raw)
	announced("again", 1)
	b.Update(lsdb.Where{}, raw)
	announced("shown again", 1)
}

// TestForgottenByOSPFD: an LSA at MaxAge leaves the view, although ospfd does not notify its removal.
func TestForgottenByOSPFD(t *testing.T) {
	b := NewLSDB(1)
	l := packet.LSA{Header: packet.Header{Age: 3600, Type: packet.TypeOpaqueAS, AdvRouter: 2, Seq: 5}, Body: &packet.Opaque{}}
	for _, c := range []struct {
		since time.Duration
		want  int
	}{{lsdb.Linger / 2, 1}, {2 * lsdb.Linger, 0}} {
		b.Reset()
		if _, err := b.db.Install(clock.SinceBoot()-c.since, lsdb.Where{}, l); err != nil {
			t.Fatal(err)
		}
		if n := b.Clone().Len(); n != c.want {
			t.Errorf("%s at MaxAge: %d LSAs, want %d", c.since, n, c.want)
		}
	}
}
