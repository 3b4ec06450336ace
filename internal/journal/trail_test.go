package journal

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func mustOpenTrail(t *testing.T, dir string, size int64) *Trail {
	t.Helper()
	return openTrail(dir, size, slog.New(slog.DiscardHandler))
}

func commands(t *testing.T, dir string, q Query, by string) (out []string) {
	t.Helper()
	tr := mustOpenTrail(t, dir, trailBytes)
	defer tr.Close(t.Context())
	list, err := tr.Commands(t.Context(), q, by)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range list {
		out = append(out, e.Detail)
	}
	return out
}

func command(user, what string, at time.Duration) (string, string, Event) {
	return user, what, Event{Time: time.Now().Add(at), Node: "n1", Reason: "command", Detail: user + " (certificate) from 10.0.0.9: " + what}
}

// TestTrailOfEach: a user who floods the trail evicts only their own entries.
func TestTrailOfEach(t *testing.T) {
	const size = 512 << 10
	dir := filepath.Join(t.TempDir(), "commands")
	tr := mustOpenTrail(t, dir, size)
	tr.Add(command("anna", "drain", -time.Hour))
	tr.Add(command("anna as root", "undrain", -time.Minute))
	for i := range 3000 {
		tr.Add(command("olga", fmt.Sprintf("check s%d", i), 0))
	}
	if err := tr.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	got := strings.Join(commands(t, dir, Query{}, "anna"), "\n")
	if !strings.HasSuffix(got, ": undrain") || strings.Count(got, "\n") != 1 {
		t.Errorf("of anna is left:\n%s", got)
	}
	all := commands(t, dir, Query{}, "")
	if len(all) < 100 || !strings.HasSuffix(all[0], ": drain") || !strings.HasSuffix(all[len(all)-1], "check s2999") {
		t.Errorf("%d entries, from %q to %q", len(all), all[0], all[len(all)-1])
	}
	has := int64(0)
	files, _ := filepath.Glob(filepath.Join(dir, "*"))
	for _, f := range files {
		info, _ := os.Stat(f)
		has += info.Size()
	}
	if has > size || has < size/2 {
		t.Errorf("%d bytes in %d files", has, len(files))
	}
	if got := commands(t, dir, Query{Limit: 2}, "olga"); len(got) != 2 || !strings.HasSuffix(got[0], "check s2998") {
		t.Errorf("the last two of olga: %q", got)
	}
}

// TestTrailMerges a user's duplicates, and continues a file that a crash left torn.
func TestTrailMerges(t *testing.T) {
	dir := t.TempDir()
	for life := range 2 {
		tr := mustOpenTrail(t, dir, trailBytes)
		for range 5 {
			tr.Add(command("anna", "check web", 0))
			tr.Add(command("olga", "check web", 0))
		}
		if err := tr.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := commands(t, dir, Query{}, "anna"); len(got) != 2*(life+1) || !strings.Contains(got[len(got)-1], "check web (4 times since ") {
			t.Errorf("%q", got)
		}
		files, _ := filepath.Glob(filepath.Join(dir, "*"))
		if len(files) != 2 {
			t.Fatalf("%q", files)
		}
		for _, path := range files {
			f, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0)
			if err != nil {
				t.Fatal(err)
			}
			_, _ = f.WriteString(`{"sequence":17,"no`)
			f.Close()
		}
	}
}

// TestTrailEnds after a year.
func TestTrailEnds(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "commands")
	tr := mustOpenTrail(t, dir, trailBytes)
	tr.Add(command("anna", "drain", 0))
	tr.Add(command("olga", "drain", 0))
	if err := tr.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, filesOf("anna")+"*"))
	if len(files) != 1 {
		t.Fatalf("%q", files)
	}
	for _, age := range []time.Duration{364 * 24 * time.Hour, 370 * 24 * time.Hour} {
		then := time.Now().Add(-age)
		if err := os.Chtimes(files[0], then, then); err != nil {
			t.Fatal(err)
		}
		if got := commands(t, dir, Query{}, "anna"); len(got) == 1 != (age < trailFor) {
			t.Errorf("after %v: %q", age, got)
		}
	}
}

// TestOneLongListAtATime: slow readers do not each hold the whole trail, and do not block short queries.
func TestOneLongListAtATime(t *testing.T) {
	tr := OpenTrail(t.TempDir(), slog.New(slog.DiscardHandler))
	tr.Add("anna", "stop", Event{Time: time.Now(), Detail: "anna stop"})
	if err := tr.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	begin := func(q Query, patience time.Duration) bool {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		next, stop := iter.Pull2(tr.Events(ctx, q, ""))
		t.Cleanup(stop)
		_, err, ok := next()
		return ok && err == nil
	}
	if first, second, short := begin(Query{}, time.Minute), begin(Query{}, 50*time.Millisecond), begin(Query{Limit: 20}, time.Minute); !first || second || !short {
		t.Errorf("answered: a long list %v, another one %v, a short one %v", first, second, short)
	}
}
