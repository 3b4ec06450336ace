package daemontest

import (
	"strings"
	"testing"
	"time"
)

// TestRenamingBackRevivesNoCommand: the state file still has the last stop or move of the former name.
func TestRenamingBackRevivesNoCommand(t *testing.T) {
	for command, undo := range map[string]string{"stop web": "run shop", "move web n2": "unmove shop"} {
		runEachCase(t, command, func(t *testing.T) {
			p := operate(t, Features{Shared: true, Preferred: true})
			n1 := p.member("n1")
			for _, line := range []string{command, "config rename web shop --yes", undo, "config rename shop web --yes"} {
				if output, code := n1.Srrctl(strings.Fields(line)...); code != 0 {
					t.Fatalf("%s exits with %d, want 0:\n%s", line, code, output)
				}
				time.Sleep(p.SettleTime())
			}
			p.expectHolder("web", n1)
		})
	}
}
