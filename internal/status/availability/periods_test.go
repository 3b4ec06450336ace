package availability

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"srr/internal/api"
)

func sampleAt(c *chronicle, second int64, kind Kind, node string) {
	s := api.Snapshot{At: time.Unix(second, 0), Services: []api.Service{{Name: "web", Served: &api.Verdict{Node: node}}}}
	c.sample(&s, map[string]Kind{"web": kind})
}

// TestChronicle: a failover, a gap in the samples, and a clock that is set back.
func TestChronicle(t *testing.T) {
	c := &chronicle{periods: map[string][]api.Period{}}
	sampleAt(c, 100, Up, "n1")
	sampleAt(c, 102, Up, "n1")
	sampleAt(c, 104, Down, "n1")
	sampleAt(c, 107, Up, "n2")
	sampleAt(c, 109, Up, "n2")
	sampleAt(c, 200, Up, "n2")
	sampleAt(c, 202, Up, "n1")
	sampleAt(c, 150, Up, "n1")
	var got []string
	for _, p := range c.periods["web"] {
		got = append(got, fmt.Sprintf("%d-%d %s %s", p.From.Unix(), p.Until.Unix(), p.State, p.Node))
	}
	want := []string{"100-104 up n1", "104-107 down ", "107-109 up n2", "200-202 up n2", "202-202 up n1", "150-150 up n1"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestChronicleIsBounded(t *testing.T) {
	c := &chronicle{periods: map[string][]api.Period{"removed": {{Until: time.Unix(0, 0).Add(-forgetAfter)}}}}
	for i := range int64(2 * maxPeriods) {
		sampleAt(c, i, Up, fmt.Sprint("n", i%2))
	}
	if kept := c.prune(); len(kept) != 1 || len(kept["web"]) != maxPeriods || kept["web"][0].From.Unix() != maxPeriods {
		t.Errorf("%d services, %d periods", len(kept), len(kept["web"]))
	}
}

// TestPeriodsSurviveARestart, which leaves a gap.
func TestPeriodsSurviveARestart(t *testing.T) {
	dir, log := t.TempDir(), new(strings.Builder)
	run(t, dir, log, 0, time.Minute)
	run(t, dir, log, time.Hour, time.Minute)
	m, err := Open(dir, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer m.disk.root.Close()
	m.warn(m.loadPeriods())
	if got := m.Periods("web"); len(got) != 2 || got[1].From.Sub(got[0].Until) < 58*time.Minute {
		t.Errorf("%+v", got)
	}
}

// TestPeriodsSurviveAReadError at startup. A directory in place of the file causes it.
func TestPeriodsSurviveAReadError(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	file := filepath.Join(dir, periodsFile)
	run(t, dir, new(strings.Builder), 0, time.Minute)
	must(os.Rename(file, file+".aside"))
	must(os.Mkdir(file, 0o700))
	m, err := Open(dir, nil, slog.New(slog.DiscardHandler))
	must(err)
	defer m.disk.root.Close()
	m.warn(m.loadPeriods())
	sampleAt(&m.seen, time.Date(2000, 1, 2, 0, 0, 0, 0, time.UTC).Unix(), Up, "n2")
	must(os.Remove(file))
	must(os.Rename(file+".aside", file))
	must(m.savePeriods())
	got, err := m.disk.readPeriods()
	if err != nil || len(got["web"]) != 2 || got["web"][1].Node != "n2" {
		t.Errorf("%+v: %v", got, err)
	}
}

func TestOutageCountsFromItsBeginning(t *testing.T) {
	outage := api.Interruption{Began: time.Unix(103, 0)}
	m := InMemory()
	for k, s := range []api.Snapshot{two(), two(), interrupted(outage), interrupted(outage), two(), interrupted(api.Interruption{Planned: true})} {
		s.At = time.Unix(100+5*int64(k), 0)
		m.Observe(time.Duration(k)*5*time.Second, &s)
	}
	if got, want := *m.today.sums["web"], (Sum{Up: 8, Down: 17}); got != want {
		t.Errorf("the sums are %v, want %v", got, want)
	}
	var got []string
	for _, p := range m.Periods("web") {
		got = append(got, fmt.Sprintf("%d-%d %s", p.From.Unix(), p.Until.Unix(), p.State))
	}
	if diff := cmp.Diff([]string{"100-103 up", "103-120 down", "120-125 up", "125-125 planned"}, got); diff != "" {
		t.Errorf("the periods, -want +got:\n%s", diff)
	}
}
