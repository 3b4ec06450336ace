package config

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/kinds"
)

// services returns a configuration with one service for each path.
func services(paths ...string) string {
	var b strings.Builder
	b.WriteString(head + "services:\n")
	for i, p := range paths {
		fmt.Fprintf(&b, "  s%d: {addresses: [10.1.0.%d], exec: %s}\n", i, i+1, p)
	}
	return b.String()
}

// sleepy is a prober whose behaviour is selected by the path.
func sleepy(ctx context.Context, a kinds.Spec) error {
	switch a.Exec {
	case "/hangs": // as on a dead file server
		time.Sleep(time.Hour)
	case "/slow":
		<-ctx.Done()
		return fmt.Errorf("run make: %w", &agent.Unvalidated{Why: "too slow"})
	case "/pruned":
		return &agent.Absent{Why: "no image"}
	case "/wrong":
		return errors.New("no target start")
	}
	return nil
}

// TestLoadAtStart: a check that is impossible or hangs delays the start by at most a second, whereas an error prevents
// it. For all other callers both are errors.
func TestLoadAtStart(t *testing.T) {
	for name, c := range map[string]struct {
		paths       []string
		unvalidated string // in order of their lines
		wantErr     string
		takes       time.Duration
	}{
		"sound": {paths: []string{"/a", "/b"}},
		"slow": {
			paths: []string{"/a", "/slow", "/b", "/slow"}, takes: startValidationTimeout,
			unvalidated: "srr.yaml:6:37: run make: could not be examined: too slow, srr.yaml:8:37: run make: could not be examined: too slow",
		},
		"hangs": {
			paths: []string{"/hangs", "/a"}, takes: startValidationTimeout + validationGrace,
			unvalidated: "srr.yaml:5:37: could not be examined: timed out",
		},
		"pruned":         {paths: []string{"/pruned"}, unvalidated: "srr.yaml:5:37: no image"},
		"wrong":          {paths: []string{"/a", "/wrong"}, wantErr: "srr.yaml:6:37: no target start"},
		"wrong and slow": {paths: []string{"/slow", "/wrong"}, wantErr: "srr.yaml:6:37: no target start", takes: startValidationTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			inDir(t, services(c.paths...))
			var got *Config
			var err error
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				got, err = Load(t.Context(), "srr.yaml", Source{Prober: prober(sleepy), AtStart: true})
				if took := time.Since(start); took != c.takes {
					t.Errorf("it took %s, want %s", took, c.takes)
				}
				time.Sleep(2 * time.Hour) // until the hung checks have ended
			})
			if c.wantErr != "" {
				if err == nil || !strings.Contains(err.Error(), c.wantErr) {
					t.Errorf("%v, want %q", err, c.wantErr)
				}
				return
			}
			if err != nil || len(got.Services) != len(c.paths) {
				t.Fatalf("%+v, %v", got, err)
			}
			var words []string
			for _, p := range got.Unvalidated {
				words = append(words, p.Position.String()+": "+p.Message)
			}
			if s := strings.Join(words, ", "); s != c.unvalidated {
				t.Errorf("not examined: %s, want %s", s, c.unvalidated)
			}
		})
	}
}

// TestCheckRefusesWhatCouldNotBeValidated: check-config must not report success without validating.
func TestCheckRefusesWhatCouldNotBeValidated(t *testing.T) {
	inDir(t, services("/a"))
	busy := prober(func(context.Context, kinds.Spec) error { return &agent.Unvalidated{Why: "no answer"} })
	var out strings.Builder
	if err := Check(t.Context(), "srr.yaml", busy, &out); !errors.Is(err, ErrInvalid) || !strings.Contains(out.String(), "srr.yaml:5:37: could not be examined: no answer; try again") {
		t.Errorf("%v: %s", err, out.String())
	}
	if c, err := Load(t.Context(), "srr.yaml", Source{Prober: busy}); err == nil || c != nil {
		t.Errorf("a reload takes it: %v, %v", c, err)
	}
}

// TestRunChecks: at most maxParallelChecks run at a time, and results keep the order of the checks.
func TestRunChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var now, most atomic.Int32
		var checks []hostCheck
		var want, got []string
		for i := range 3 * maxParallelChecks {
			want = append(want, fmt.Sprint(i))
			checks = append(checks, hostCheck{run: func(context.Context) error {
				most.Store(max(most.Load(), now.Add(1)))
				time.Sleep(time.Duration(100-i) * time.Millisecond)
				now.Add(-1)
				return errors.New(fmt.Sprint(i))
			}})
		}
		for _, err := range runChecks(t.Context(), checks) {
			got = append(got, err.Error())
		}
		if !slices.Equal(got, want) || most.Load() != maxParallelChecks {
			t.Errorf("%d at once, got %q", most.Load(), got)
		}
	})
}

// TestLateWarning: a warn-only check that times out gives no warning.
func TestLateWarning(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	killed := func(context.Context) error { cancel(); return errors.New("signal: killed") }
	hangs := func(context.Context) error { <-t.Context().Done(); return nil }
	for i, err := range runChecks(ctx, []hostCheck{{run: killed, policy: advisory}, {run: hangs, policy: advisory}}) {
		if err != nil {
			t.Errorf("question %d: %v", i, err)
		}
	}
}
