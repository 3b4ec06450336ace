package subprocess

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// runResident is a helper that creates a file when it runs, and exits when that is removed.
func runResident(kind, path string) {
	if kind == "slow" {
		time.Sleep((runTicks + 1) * time.Second)
	}
	if kind == "gated" && AwaitRun() != nil || os.WriteFile(path, nil, 0o600) != nil {
		return
	}
	for Ready(slog.Default()); exists(path); {
		time.Sleep(10 * time.Millisecond)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// slowSystemd returns a helper whose requests for a scope get the results that are sent on the channel.
func slowSystemd(t *testing.T, kind string) (r *Resident, ran string, results chan<- error) {
	ran, c := filepath.Join(t.TempDir(), "ran"), make(chan error)
	return &Resident{
		Name: "test", Group: "srr", Args: []string{kind, ran}, Log: slog.Default(), NeedsScope: kind == "gated",
		Enclose: func(ctx context.Context, _ int, _, _ string) error {
			select {
			case err := <-c:
				return err
			case <-ctx.Done():
				return ctx.Err()
			}
		},
	}, ran, c
}

func respond(t *testing.T, results chan<- error, err error) {
	t.Helper()
	select {
	case results <- err:
	case <-time.After(time.Minute):
		t.Fatal("no request for a scope is pending")
	}
}

// TestHelperWaitsForScope: systemd fails once, and then takes longer than other helpers wait.
func TestHelperWaitsForScope(t *testing.T) {
	t.Parallel()
	r, ran, results := slowSystemd(t, "gated")
	started := make(chan error, 1)
	go func() { started <- r.Start(t.Context()) }()
	respond(t, results, errors.New("the connection to systemd was lost"))
	time.Sleep(scopeTime + 500*time.Millisecond)
	if exists(ran) {
		t.Error("it runs without its scope")
	}
	respond(t, results, nil)
	if err := <-started; err != nil || !exists(ran) {
		t.Errorf("it does not run: %v", err)
	}
}

// TestLateScope: a helper that runs at once still gets its scope.
func TestLateScope(t *testing.T) {
	t.Parallel()
	r, _, results := slowSystemd(t, "resident")
	if err := r.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	respond(t, results, errors.New("the connection to systemd was lost"))
	respond(t, results, nil)
}

// TestSlowHelperIsNotKilled: on an overloaded host its successor would be no faster.
func TestSlowHelperIsNotKilled(t *testing.T) {
	t.Parallel()
	r, _, _ := slowSystemd(t, "slow")
	r.Enclose = func(context.Context, int, string, string) error { return nil }
	if err := r.Start(t.Context()); err != nil {
		t.Error(err)
	}
}

// TestAbandonedHelperExits: the next srrd must not find a helper that never got its scope.
func TestAbandonedHelperExits(t *testing.T) {
	t.Parallel()
	r, ran, _ := slowSystemd(t, "gated")
	l, err := r.launch()
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	<-l.ended
	if exists(ran) {
		t.Error("it has run")
	}
}
