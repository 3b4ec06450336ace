package daemon

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/status"
)

func TestRosterFile(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	f := newRosterFile(dir, "shop", slog.New(slog.DiscardHandler))
	if got, err := f.read(); got != nil || err != nil {
		t.Errorf("the state of an older version: %v, %v", got, err)
	}
	want := []status.Member{{RouterID: 2, Name: "n2", LastSeen: time.Unix(1e9, 0).UTC()}, {RouterID: 3, Forgotten: true}}
	f.put(want[:1])
	f.put(want)
	if f.Wait(t.Context()) == nil {
		t.Error("written without a directory")
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := f.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got, err := f.read(); err != nil || !slices.Equal(got, want) {
		t.Errorf("%v, %v, want %v", got, err, want)
	}
	if got, err := newRosterFile(dir, "other", f.Log).read(); got != nil || err != nil {
		t.Errorf("in another cluster: %v, %v", got, err)
	}
}

func TestDetachDoesNotWriteRoster(t *testing.T) {
	for _, detach := range []bool{false, true} {
		d := &Daemon{log: slog.New(slog.DiscardHandler), exit: exit{detach: detach}}
		d.config.Store(subsystem.Index(&config.Config{Cluster: "shop", Paths: config.Paths{State: t.TempDir()}}))
		d.openRoster()
		d.view.builder.Restore([]status.Member{{RouterID: 2}})
		if err := d.closers[0].do(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got, err := d.roster.read(); err != nil || (got == nil) != detach {
			t.Errorf("detach %t: %v, %v", detach, got, err)
		}
	}
}
