package switchover

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/config"
)

func TestUnusable(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	headless := filepath.Join(dir, "headless")
	if err := os.WriteFile(headless, []byte("exit 0\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	sh := func(line string) []string { return []string{"/bin/sh", "-c", line} }
	for name, c := range map[string]struct {
		check, weight, hook []string
		timeout             time.Duration
		want                string
	}{
		"a check that passes":           {check: sh(`[ "$HOME $SRR_SERVICE" = "/ vip" ]`)},
		"a check that fails":            {check: sh("echo no proxy >&2; exit 3"), want: "exit status 3: no proxy"},
		"a check without #!":            {check: []string{headless}, want: "exec format error"},
		"a check that hangs":            {check: sh("sleep 60"), timeout: 20 * time.Millisecond, want: "no result within 20ms"},
		"a weight that fails":           {weight: sh("exit 1")},
		"a weight without its program":  {weight: []string{"/usr/bin/env", filepath.Join(dir, "none")}, want: "a weight of vip cannot run"},
		"a hook is not run":             {hook: sh("exit 1")},
		"a hook that never had a file":  {hook: []string{filepath.Join(dir, "none")}},
		"a hook that cannot be trusted": {hook: []string{"/dev/null"}, want: "a hook of vip would not run"},
	} {
		if c.timeout == 0 {
			c.timeout = time.Minute
		}
		s := config.Service{Weights: []config.Weight{{Command: c.weight, Timeout: c.timeout}}}
		s.Name, s.Required = "vip", c.check != nil
		s.Check = config.CheckSpec{Kind: config.CheckCommand, Command: c.check, Timeout: c.timeout}
		if c.hook != nil {
			s.Hooks = []config.Hook{{Command: c.hook}}
		}
		got := strings.Join(unusable(t.Context(), &config.Config{Services: []config.Service{s}}), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
