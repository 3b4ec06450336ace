package preflight

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/agent"
	"srr/internal/medium"
	"srr/internal/node"
)

// bench is a runner, and a host whose faults the test sets. It needs a synctest bubble.
type bench struct {
	*testing.T
	*Runner
	logs strings.Builder

	mu     sync.Mutex
	faults map[string]error         // by item
	hangs  map[string]chan struct{} // by source
	calls  map[string]int           // by source
}

func inBench(t *testing.T, f func(*bench)) {
	synctest.Test(t, func(t *testing.T) {
		b := &bench{T: t, faults: map[string]error{}, hangs: map[string]chan struct{}{}, calls: map[string]int{}}
		b.Runner = New(slog.New(slog.NewTextHandler(&b.logs, nil)))
		defer b.Close()
		f(b)
	})
}

func (b *bench) need(source, item string) agent.Need {
	return agent.Need{Source: source, Item: item, Validate: func(_ context.Context, items []string) (errs []error) {
		b.mu.Lock()
		b.calls[source]++
		hang := b.hangs[source]
		for _, item := range items {
			errs = append(errs, b.faults[item])
		}
		b.mu.Unlock()
		if hang != nil {
			<-hang // like a system call, whatever the context says
		}
		return errs
	}}
}

func (b *bench) fail(item string, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.faults[item] = err
}

var levelNames = map[medium.Preflight]string{
	medium.PreflightPending: "pending", medium.PreflightPassed: "passed", medium.PreflightFailed: "failed", medium.PreflightOverdue: "overdue",
}

// after lets time pass, and compares the levels.
func (b *bench) after(d time.Duration, want ...string) {
	b.Helper()
	time.Sleep(d)
	synctest.Wait()
	var got []string
	for _, in := range b.Levels() {
		p := in.(node.Preflight)
		got = append(got, strings.TrimSpace(p.Service+" "+levelNames[p.Result]+" "+p.Fault))
	}
	if !slices.Equal(got, want) {
		b.Errorf("got %q, want %q", got, want)
	}
}

func (b *bench) called(source string, want int) {
	b.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	if got := b.calls[source]; got != want {
		b.Errorf("%s was examined %d times, want %d", source, got, want)
	}
}

func TestFaultComesAndGoes(t *testing.T) {
	inBench(t, func(b *bench) {
		b.Set(map[string][]agent.Need{"vip": nil, "db": {b.need("systemd", "db")}, "web": {b.need("systemd", "web")}})
		b.after(0, "db passed", "vip passed", "web passed")
		<-b.Changed()
		b.after(Every, "db passed", "vip passed", "web passed")
		b.called("systemd", 2)
		if len(b.Changed()) > 0 {
			b.Error("a change is signalled at rest")
		}
		b.fail("web", errors.New("masked"))
		b.after(Every, "db passed", "vip passed", "web failed masked")
		<-b.Changed()
		b.after(5*Retry, "db passed", "vip passed", "web failed masked")
		b.fail("web", nil)
		b.after(Retry, "db passed", "vip passed", "web passed")
		b.after(Every, "db passed", "vip passed", "web passed")
		if logs := b.logs.String(); strings.Count(logs, "\n") != 2 || !strings.Contains(logs, "why=masked") || !strings.Contains(logs, "passes again") {
			b.Errorf("want one line for each change:\n%s", logs)
		}
	})
}

func TestHungSource(t *testing.T) {
	inBench(t, func(b *bench) {
		hang := make(chan struct{})
		b.hangs["/nfs/a"] = hang
		needs := map[string][]agent.Need{"a": {b.need("/nfs/a", "a")}, "b": {b.need("/bin/b", "b")}}
		b.Set(needs)
		began := time.Now()
		b.Await(time.Second)
		if time.Since(began) != time.Second {
			b.Errorf("Await took %v", time.Since(began))
		}
		const overdue = " overdue /nfs/a: no response within 10s"
		b.after(0, "a pending", "b passed")
		b.after(Timeout, "a"+overdue, "b passed")

		b.Set(nil) // neither reloads nor activations begin a second validation
		b.fail("b", errors.New("gone"))
		b.Set(map[string][]agent.Need{"a": {b.need("/nfs/a", "new")}, "b": {b.need("/nfs/a", "a"), b.need("/bin/b", "b")}})
		b.Repeat("a")
		b.after(time.Hour, "a"+overdue, "b failed gone")
		b.called("/nfs/a", 1)

		close(hang)
		b.after(0, "a passed", "b failed gone")
	})
}

func TestUnexaminedIsNoFailure(t *testing.T) {
	inBench(t, func(b *bench) {
		b.fail("web", &agent.Unvalidated{Why: "connection refused"})
		b.Set(map[string][]agent.Need{"web": {b.need("systemd", "web")}})
		b.after(0, "web overdue connection refused")
	})
}

func TestSetAndRepeatExamineEarly(t *testing.T) {
	inBench(t, func(b *bench) {
		needs := map[string][]agent.Need{}
		for i := range 1000 {
			needs[fmt.Sprint(i)] = []agent.Need{b.need("shared", "")}
		}
		b.Set(needs)
		began := time.Now()
		b.Await(time.Second)
		if time.Since(began) != 0 {
			b.Errorf("Await took %v", time.Since(began))
		}
		for name := range needs {
			b.Repeat(name)
		}
		time.Sleep(2 * minGap)
		b.called("shared", 2)

		b.Set(map[string][]agent.Need{"0": needs["0"]})
		b.after(0, "0 passed")
		b.fail("", errors.New("gone"))
		b.Set(map[string][]agent.Need{"0": needs["0"], "new": {b.need("shared", "new")}})
		b.after(0, "0 passed", "new pending")
		b.after(minGap, "0 failed gone", "new passed")

		b.Set(nil)
		b.after(time.Hour)
		b.called("shared", 4)
	})
}

func TestReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*medium.ReportEvery+time.Second)
		defer cancel()
		reports := 0
		Report(ctx, func(node.Input) { reports++ })
		if reports != 10 {
			t.Errorf("%d reports in ten intervals", reports)
		}
	})
}

func TestShorten(t *testing.T) {
	long := "/opt" + strings.Repeat("/directory", 15) + "/run"
	for fault, want := range map[string]string{
		"unit web.service is masked; unmask it": "unit web.service is masked; unmask it",
		"there is no " + long:                   "directory/run",
		"trust " + long + ": " + long + " does not belong to root (chown root " + long + ")":     "/run does not belong to root",
		"the image web is not on this node; as root: " + strings.Repeat("podman pull image ", 9): "is not on this node",
		strings.Repeat("ü ", 100): "...",
	} {
		if got := shorten(fault); len(got) > maxFault || !strings.HasSuffix(got, want) || got[:3] != fault[:3] {
			t.Errorf("%q became %q", fault, got)
		}
	}
}

func TestChangeValidatesOnlyItsOwnItems(t *testing.T) {
	inBench(t, func(b *bench) {
		needs := map[string][]agent.Need{"old": {b.need("systemd", "old"), b.need("files of old", "")}}
		b.Set(needs)
		b.after(minGap, "old passed")
		b.fail("old", errors.New("masked"))
		needs["new"] = []agent.Need{b.need("systemd", "new")}
		b.Update(needs, map[string]bool{"old": true})
		b.after(minGap, "new passed", "old passed")
		b.called("files of old", 1)

		for range Every / minGap { // these do not postpone the periodic validation
			b.Repeat("new")
			time.Sleep(minGap)
		}
		b.after(0, "new passed", "old failed masked")
	})
}
