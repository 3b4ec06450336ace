package config

import (
	"fmt"
	"strings"
	"testing"
)

// TestPortClash: it is a warning that names both keys, since such a file has always started.
func TestPortClash(t *testing.T) {
	const mirror = "services: {disk: {mirror: {device: /dev/a}}}\n"
	for _, c := range []struct{ votes, more, want string }{
		{"10.0.0.1", `console: {listen: "0.0.0.0:8444"}`, "console.listen and quorum.voters.n1 both use port 8444"},
		{"10.0.0.1", `console: {listen: "[::]:8446"}`, "console.listen and peers.n1 both use port 8446"},
		{"10.0.0.1", mirror + `console: {listen: "10.0.0.1:8445"}`, "console.listen and the mirror port, which follows that of quorum.voters.n1, both use port 8445"},
		{"10.0.0.1:8445", mirror, "peers.n1 and the mirror port, which follows that of quorum.voters.n1, both use port 8446"},
		{"10.0.0.1:8445", "", ""},
		{"10.0.0.1", `console: {listen: "10.0.0.1:8445"}`, ""},
		{"10.0.0.1", mirror + `console: {listen: "127.0.0.1:8444"}`, ""},
	} {
		inDir(t, head+fmt.Sprintf("peers: {n1: 10.0.0.1, n2: 10.0.0.2}\nquorum: {voters: {n1: %q, n2: 10.0.0.2, n3: 10.0.0.3}}\n%s\n", c.votes, c.more))
		warnings := mustLoad(t).Warnings
		if c.want == "" && len(warnings) > 0 || c.want != "" && (len(warnings) != 1 || !strings.Contains(warnings.Error(), c.want)) {
			t.Errorf("%s, %s: %v, want %q", c.votes, c.more, warnings, c.want)
		}
	}
}
