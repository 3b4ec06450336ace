package cli

import (
	"strings"
	"testing"
)

// TestInputIsNeverAltered: each command that sends a file refuses one that would not arrive as it was saved.
func TestInputIsNeverAltered(t *testing.T) {
	s := sharedShell(t, map[string]string{"latin1.yaml": "services:\n  ftp: {run: [/srv/b\xfcro]}\n", "large.yaml": strings.Repeat("#", maxText+1)})
	for _, command := range []string{"configure ftp --file ", "what-if config ", "config apply -y "} {
		s.expect(t, command+"latin1.yaml", exitFailed, "latin1.yaml, line 2: the text is not UTF-8")
	}
	s.expect(t, "configure ftp --file large.yaml", exitRefused, "large.yaml is too large")
}
