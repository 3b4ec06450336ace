//go:build lab

package faults

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/lab/labtest"
	"srr/lab/shard"
	"srr/lab/statuscheck"
)

var (
	slow = flag.Bool("slow", true, "also run the scripts that take minutes")
	part = shard.Flag()
)

func TestMain(m *testing.M) { labtest.Main(m) }

// TestFaults plays testdata/*.txt on one running cluster. After a script that
// failed or does not end green, the next one gets a new cluster.
func TestFaults(t *testing.T) {
	labtest.RequireRoot(t)
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	var b *bed
	defer func() { b.down() }()
	for i, file := range files {
		if !part.Has(i) {
			continue
		}
		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		t.Run(name, func(t *testing.T) {
			s, err := parse(file)
			if err != nil {
				t.Fatal(err)
			}
			if s.slow && !*slow {
				t.Skip("takes minutes")
			}
			ctx, cancel := context.WithTimeout(t.Context(), s.limit()+*insiderFor)
			defer cancel()
			if b != nil && b.topology != s.topology {
				b.down()
				b = nil
			}
			if b == nil {
				if b, err = newBed(ctx, s.topology, labtest.LogDir(t)); err != nil {
					t.Fatal(err)
				}
			}
			reusable := play(ctx, t, b, s)
			if t.Failed() {
				b.save(labtest.LogDir(t))
			}
			if !reusable {
				b.down()
				b = nil
			}
		})
	}
}

// play runs one script and prints its result in one line.
func play(ctx context.Context, t *testing.T, b *bed, s *script) (reusable bool) {
	r, err := newRun(ctx, b)
	if err != nil {
		t.Error(err)
		return false
	}
	began := time.Now()
	for _, c := range s.commands {
		if err := r.do(ctx, c); err != nil {
			t.Errorf("%s:%d: %s: %v", s.file, c.line, c.text, err)
			break
		}
	}
	if !t.Failed() {
		for _, err := range r.audit(ctx) {
			t.Errorf("%s: %v", s.file, err)
		}
	}
	endsGreen := r.except[statuscheck.Green] == ""
	if !t.Failed() && endsGreen {
		if err := r.recovered(ctx); err != nil {
			t.Errorf("%s: %v", s.file, err)
		}
	}
	b.l.BeforePowerOff = nil
	status, err := r.monitor.Stop()
	if err != nil {
		t.Errorf("%s: %v", s.file, err)
	}
	gaps := r.end()
	result := "ok  "
	if t.Failed() {
		result = "FAIL"
	}
	row, _, _ := strings.Cut(filepath.Base(s.file), "_")
	fmt.Printf("%s %-4s %-58s %5.1f s  dark: %s; %v\n", result, row, s.title, time.Since(began).Seconds(), gaps, status)
	return !t.Failed() && endsGreen && !s.killsOSPFd()
}
