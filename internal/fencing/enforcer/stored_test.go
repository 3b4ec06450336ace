package enforcer

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"srr/internal/lease"
)

// TestDeadlinesSurvive: without an enforcer, the next srrd of the same boot finds the renewed deadlines.
func TestDeadlinesSurvive(t *testing.T) {
	opt := Options{Dir: t.TempDir(), Boot: [16]byte{1}, Log: slog.New(slog.DiscardHandler)}
	b, memory, err := newSharedDeadlines()
	if err != nil {
		t.Fatal(err)
	}
	defer memory.Close()
	f := newClient(opt, b, memory) // it starts no process
	ended, end := context.WithCancel(t.Context())
	end()
	f.Set([]Unit{{Name: "db", At: lease.Deadlines{Kill: time.Second}, Text: "epoch 7"}})
	f.keepStored(ended)
	renewed := lease.Deadlines{Stop: 5 * time.Second, Kill: 8 * time.Second, Reset: 9 * time.Second, End: 10 * time.Second}
	f.Renew("db", renewed)
	f.keepStored(ended)

	found := func(opt Options) []Unit {
		next, units, err := Open(opt)
		if err != nil {
			t.Fatal(err)
		}
		next.Close()
		return units
	}
	if units := found(opt); len(units) != 1 || units[0].At != renewed || units[0].Text != "epoch 7" {
		t.Errorf("after a restart: %+v", units)
	}
	rebooted := opt
	rebooted.Boot = [16]byte{2}
	if units := found(rebooted); units != nil {
		t.Errorf("after a reboot: %+v", units)
	}
	Dismiss(opt.Dir, opt.Log)
	if units := found(opt); units != nil {
		t.Errorf("after Dismiss: %+v", units)
	}
}
