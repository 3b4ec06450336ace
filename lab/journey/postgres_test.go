package journey

import (
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"srr/lab/manual"
)

// TestTutorial: the page can be extracted, and has the sections and hosts of the journey. It catches a bad edit in a
// second, where the journey takes minutes.
func TestTutorial(t *testing.T) {
	sections, err := manual.Read("../../docs/postgresql.md")
	if err != nil {
		t.Fatal(err)
	}
	if err := unmatched(sections, new(postgres).hooks()); err != nil {
		t.Error(err)
	}
	if unmatched(sections[:len(sections)-1], new(postgres).hooks()) == nil {
		t.Error("a missing section is not noticed")
	}
	for _, section := range sections {
		for _, step := range section.Steps {
			for _, name := range step.Hosts {
				if !slices.Contains(slices.Concat(servers, witnesses), name) {
					t.Errorf("%s: the journey has no host %s", step.Place, name)
				}
			}
		}
	}
}

func TestTutorialProtectsADatabaseWithFourteenCommands(t *testing.T) {
	sections, err := new(storageWitness).readSetup("../../docs/postgresql.md")
	if err != nil {
		t.Fatal(err)
	}
	commands := 0
	files := 0
	for _, section := range slices.DeleteFunc(sections, titled("Install")) {
		for _, step := range section.Steps {
			switch step.Action {
			case manual.Write, manual.Append:
				files++
			case manual.Wait, manual.WaitGone:
				t.Errorf("%s: the reader has to wait, want a command that does", step.Place)
			default:
				commands += len(step.Hosts) * strings.Count(step.Text, "\n")
			}
		}
	}
	if commands > 14 {
		t.Errorf("the servers run %d commands in all, want at most 14", commands)
	}
	if files != 1 {
		t.Errorf("files are edited %d times, want once", files)
	}
}

func TestLost(t *testing.T) {
	const confirmed, unconfirmed = existingRows + 1, existingRows + 2
	row := func(id int) string { return fmt.Sprint(id, " ", note(id)) }
	var all []string
	for id := 1; id <= unconfirmed; id++ {
		all = append(all, row(id))
	}
	without := func(id int) []string { return slices.Delete(slices.Clone(all), id-1, id) }
	for name, c := range map[string]struct {
		rows []string
		want []int
	}{
		"all rows":                      {all, nil},
		"an unconfirmed row is missing": {without(unconfirmed), nil},
		"a confirmed row is missing":    {without(confirmed), []int{confirmed}},
		"an existing row is missing":    {without(1), []int{1}},
		"a row is altered":              {append(without(7), "7 "+note(8)), []int{7}},
	} {
		r := result{committed: 1, lost: lost([]int{confirmed}, c.rows)}
		if !slices.Equal(r.lost, c.want) || (r.err() != nil) != (c.want != nil) {
			t.Errorf("%s: lost %v with error %v, want %v", name, r.lost, r.err(), c.want)
		}
	}
}

// TestObserver: servers that accept connections count as running, even if they refuse sessions.
func TestObserver(t *testing.T) {
	for want, states := range map[string][]string{
		"committed 0, lost 0, ran twice 0": {"a", "", "b", "", "a"},
		"committed 0, lost 0, ran twice 1": {"a", "ab", "b"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var running atomic.Value
			running.Store("")
			began := time.Now()
			o := observer{now: func() time.Duration { return time.Since(began) }}
			o.dial = func(_ context.Context, _, addr string) (net.Conn, error) {
				if !slices.Contains([]byte(running.Load().(string)), addr[0]) {
					return nil, io.EOF
				}
				near, far := net.Pipe()
				return near, far.Close()
			}
			go o.watch(t.Context(), "a", "a")
			go o.watch(t.Context(), "b", "b")
			for _, state := range states {
				running.Store(state)
				time.Sleep(time.Second)
			}
			r := result{runs: o.history()}
			if r.String() != want || (r.err() != nil) != (r.runs.Overlaps() > 0) || len(r.runs) < 2 {
				t.Errorf("%q: %s with error %v, want %s; runs: %s", states, r, r.err(), want, r.runs)
			}
		})
	}
}
