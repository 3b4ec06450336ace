//go:build lab

package packages

import (
	"os"
	"strings"
	"testing"

	"srr/lab/labtest"
)

// firstService returns the first block of commands for OSPF in the README.
func firstService(t *testing.T) []string {
	t.Helper()
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(readme), "\n### Across subnets\n")
	_, block, _ := strings.Cut(section, "```\n")
	block, _, found := strings.Cut(block, "\n```")
	commands := strings.Split(block, "\n")
	if !found || len(commands) > 6 || strings.ContainsAny(block, ";&|") {
		t.Fatalf("the README is to have at most six plain commands:\n%s", block)
	}
	return commands
}

// TestFirstService types what the README says on a fresh system, beside a router with OSPF's default
// timers. The machines reach no mirror, so apt-get finds FRR and nginx installed, as their packages leave them.
func TestFirstService(t *testing.T) {
	commands := firstService(t)
	n := boot(t, 1)
	n.routing(n.router, "10.0.0.251")
	m := n.nodes[0]
	for _, command := range commands {
		t.Logf("# %s\n%s", command, n.sh(m, "cd %s/packages-1 && %s", labtest.Built(), command))
	}
	n.until(m, "the service is announced", "ip -o addr show to 10.71.100.1 | grep .")
	const ask = `bash -c 'exec 3<>/dev/tcp/10.71.100.1/80 && printf "GET / HTTP/1.0\r\n\r\n" >&3 && grep "Welcome to nginx" <&3'`
	n.until(n.router, "nginx answers the router", ask)

	// A second time there is nothing left to do to FRR.
	const frr = "pidof ospfd; cat /etc/frr/daemons /etc/frr/frr.conf"
	before := n.sh(m, frr)
	said := n.sh(m, "srrd init --yes --force --cluster shop --ospf-interface eth0")
	if !strings.Contains(said, "is complete") || n.sh(m, frr) != before || !strings.Contains(before, "capability opaque") {
		t.Errorf("%s\nFRR had:\n%s", said, before)
	}

	// An invalid file with a secret stays out of the archive, and the remaining data is in it.
	n.write(m, "/etc/srr/conf.d/bad.yaml", "services:\n  bad: {run: [web --password hunter2]}\n")
	n.sh(m, "! srrctl reload-config && cd /tmp && srrctl support s.tar.gz && tar xf s.tar.gz")
	if wrong := n.sh(m, "cd /tmp/srr-support && grep -r hunter2 .; ls checks.json frr/ospf.txt 2>&1 >/dev/null; true"); wrong != "" {
		t.Errorf("in the archive for support:\n%s", wrong)
	}
}
