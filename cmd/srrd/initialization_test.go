package main

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
)

// TestInitializationBudget: every process of this program pays for the package variables, also the enforcer and the
// mirror process.
func TestInitializationBudget(t *testing.T) {
	const budget = 7 << 20
	cmd := exec.CommandContext(t.Context(), os.Args[0], "--version")
	cmd.Env = append(os.Environ(), asDaemon+"=1", "GODEBUG=inittrace=1")
	trace, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, trace)
	}
	total := 0
	for _, m := range regexp.MustCompile(`(?m)^init (\S+) .* (\d+) bytes,`).FindAllSubmatch(trace, -1) {
		size, _ := strconv.Atoi(string(m[2])) // it has only digits
		total += size
		if size > budget/50 {
			t.Logf("%s allocates %d bytes", m[1], size)
		}
	}
	if total == 0 {
		t.Fatalf("the output has no allocations, want the trace of the initialization:\n%s", trace)
	}
	if total > budget {
		t.Errorf("the initialization allocates %d bytes, want at most %d", total, budget)
	}
}
