// Package labtest is the fixture of the lab's tests: it starts a topology, runs the programs under test, polls for
// conditions, saves the logs of a failed test and cleans up. A test package embeds [Fixture] by value in a type of its
// own, and adds only what its subject needs.
package labtest

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/poll"
)

// Main is the TestMain of a package whose tests start a lab.
func Main(m *testing.M) {
	lab.RunHelper()
	os.Exit(m.Run())
}

// Built returns the absolute path of a file in the build directory, which `make lab-build` fills. The test's package
// must be directly below lab.
func Built(elem ...string) string { return filepath.Join(append([]string{buildDir}, elem...)...) }

var buildDir = filepath.Join(packageDir, "../../build")

// packageDir is the directory in which go test starts a test.
var packageDir, _ = os.Getwd()

// RequireRoot fails the test unless it may create namespaces. It does not skip, so that a suite cannot pass unrun.
func RequireRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Fatal("this test makes namespaces: run it as root, or by its target in docs/internals/testing.md")
	}
}

// Must ends the test if any of errs is not nil.
func Must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// Options configure a [Fixture].
type Options struct {
	Topology, Timers string        // see [lab.Options]
	Timeout          time.Duration // of Fixture.Ctx; 0: none
	Poll             poll.Policy
	CheckClose       bool // the test fails if the lab cannot be taken down; otherwise that is only logged
}

// Fixture is a test with its environment.
type Fixture struct {
	*testing.T
	Ctx  context.Context // ends with the test, before its cleanup functions run
	Lab  *lab.Lab        // nil after New
	Poll poll.Policy     // of Eventually and its variants
	// Diagnose returns text to add to the message of a wait that timed out. It may be nil.
	Diagnose func(*Fixture) string
}

// New returns a fixture without a lab, for tests that build their own environment.
func New(t *testing.T, o Options) Fixture {
	t.Helper()
	RequireRoot(t)
	f := Fixture{T: t, Ctx: t.Context(), Poll: o.Poll}
	if o.Timeout > 0 {
		ctx, cancel := context.WithTimeout(f.Ctx, o.Timeout)
		t.Cleanup(cancel)
		f.Ctx = ctx
	}
	return f
}

// Up starts a lab that is taken down with the test. It does not wait for routes, see [lab.Lab.WaitReady].
func Up(t *testing.T, o Options) Fixture {
	t.Helper()
	f := New(t, o)
	l, err := lab.Up(f.Ctx, lab.Options{Topology: o.Topology, Timers: o.Timers})
	f.Must(err)
	t.Cleanup(func() {
		SaveLogsIfFailed(t, l)
		if err := l.Close(); err != nil && o.CheckClose {
			t.Error(err)
		} else if err != nil {
			t.Log(err)
		}
	})
	f.Lab = l
	return f
}

// LogDir is where the logs of a failed test are saved: build/failed/PACKAGE/TEST.
func LogDir(t *testing.T) string { return Built("failed", filepath.Base(packageDir), t.Name()) }

// SaveLogsIfFailed copies the logs of all nodes to [LogDir] if the test has failed.
func SaveLogsIfFailed(t *testing.T, l *lab.Lab) {
	if !t.Failed() {
		return
	}
	t.Logf("the logs of all nodes are in %s", LogDir(t))
	if err := l.SaveLogs(LogDir(t)); err != nil {
		t.Log(err)
	}
}

// Machine is a host with its own systemd, see package machine.
type Machine interface {
	Journal() string
	FullJournal() string
	Close() error
}

// CleanupMachine closes a machine at the end of the test. If the test has failed, it first logs the end of the
// machine's journal, and saves all of it in [LogDir].
func (f *Fixture) CleanupMachine(name string, m Machine) {
	t := f.T
	t.Cleanup(func() {
		if t.Failed() {
			file := filepath.Join(LogDir(t), name+".journal")
			t.Logf("the journal of %s, in full in %s:\n%s", name, file, m.Journal())
			if err := errors.Join(os.MkdirAll(LogDir(t), 0o755), os.WriteFile(file, []byte(m.FullJournal()), 0o644)); err != nil {
				t.Log(err)
			}
		}
		if err := m.Close(); err != nil {
			t.Error(err)
		}
	})
}

// Run runs a subtest on a shallow copy of f, which embeds a Fixture. The copy reports to the subtest.
func Run[F any, P interface {
	*F
	base() *Fixture
}](f P, name string, test func(P)) bool {
	return f.base().Run(name, func(t *testing.T) {
		sub := *f
		P(&sub).base().T = t
		test(&sub)
	})
}

func (f *Fixture) base() *Fixture { return f }

// Must ends the test if any of errs is not nil.
func (f *Fixture) Must(errs ...error) {
	f.Helper()
	Must(f.T, errs...)
}

// Eventually waits until cond is true, and returns how long that took.
func (f *Fixture) Eventually(what string, cond func() bool) time.Duration {
	f.Helper()
	began := time.Now()
	f.awaited(f.Poll.WaitTrue(f.Ctx, what, cond))
	return time.Since(began)
}

// EventuallyClear waits until problem returns "".
func (f *Fixture) EventuallyClear(what string, problem func() string) {
	f.Helper()
	f.awaited(f.Poll.WaitClear(f.Ctx, what, problem))
}

// Retry repeats try until it succeeds.
func (f *Fixture) Retry(what string, try func() error) {
	f.Helper()
	f.awaited(f.Poll.Wait(f.Ctx, what, try))
}

func (f *Fixture) awaited(err error) {
	f.Helper()
	if err != nil && f.Diagnose != nil {
		f.Error(err) // first, because Diagnose may end the test
		f.Fatal(f.Diagnose(f))
	}
	f.Must(err)
}
