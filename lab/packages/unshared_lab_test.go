//go:build lab

package packages

import (
	"strings"
	"testing"

	"srr/lab/labtest"
)

// ospfRecipe returns the commands that install SRR and start a service with OSPF and local files.
func ospfRecipe(t *testing.T) []string {
	t.Helper()
	for _, section := range page(t, "docs/unshared.md") {
		for _, block := range section {
			if strings.Contains(block, "apt-get install") && strings.Contains(block, "--ospf-interface eth0") {
				return strings.Split(strings.TrimSpace(block), "\n")
			}
		}
	}
	t.Fatal("docs/unshared.md has no commands that install SRR for OSPF")
	return nil
}

// TestUnsharedOSPF runs that recipe on a fresh system, beside a router with OSPF's default timers. The machines reach
// no mirror, so apt-get finds FRR and nginx installed, as their packages leave them.
func TestUnsharedOSPF(t *testing.T) {
	commands := ospfRecipe(t)
	n := boot(t, 1)
	n.routing(n.router, "10.0.0.251")
	m := n.nodes[0]
	for _, command := range commands {
		t.Logf("# %s\n%s", command, n.sh(m, "cd %s && %s", labtest.Built(*packages), command))
	}
	n.until(m, "the service is announced", "ip -o addr show to 10.71.100.1 | grep .")
	n.awaitPage("10.71.100.1", "Welcome to nginx")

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
