//go:build lab

package networks

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"srr/lab/cluster"
	"srr/lab/labtest"
)

// TestReplaceFirstNode follows the runbook: the CA host is reinstalled, and there is no backup of the CA.
func TestReplaceFirstNode(t *testing.T) {
	b := newBed(t, func(b *bed, c *cluster.Config) {
		c.PKI = func(host string) string { return b.Lab.Path(host, "pki") }
	})
	const original = "srrd init --peers n1=10.71.1.1,n2=10.71.1.2,n3=10.71.1.3"
	command := func(host, line string) string {
		return labtest.Built() + "/" + line + " --config " + b.Lab.Path(host, "srr.yaml")
	}
	// enrol runs the original command on the CA host, and each line that it prints on its node.
	enrol := func(host string) {
		lines := regexp.MustCompile(`(?m)^(n\d):\n  (.*)$`).FindAllStringSubmatch(b.run(host, command(host, original)), -1)
		b.AwaitNodeSrrctl(host, "status", "Medium peers is up")
		for _, line := range lines {
			b.run(line[1], command(line[1], line[2]))
		}
	}
	replace := func(host, step, want string) {
		b.AwaitNodeSrrctl(host, "ca replace "+step+" --dir "+b.Lab.Path(host, "pki"), want)
	}
	enrol("n1")
	b.awaitHealthy()

	daemon, err := b.Lab.Daemon("n1")
	b.Must(err)
	b.Must(b.Lab.StopDaemon("n1"))
	b.Must(os.RemoveAll(b.Lab.Path("n1", "pki")))
	if out, err := b.Lab.Exec(b.Ctx, "n1", strings.Fields(command("n1", original))...); err == nil || !strings.Contains(out+err.Error(), "already has a CA") {
		t.Fatalf("init beside running peers: %v\n%s", err, out)
	}

	replace("n2", "prepare", "created the new CA")
	replace("n3", "trust "+b.Lab.Path("n2", "pki", "next-ca.crt"), "trusts the old and the new CA")
	replace("n2", "activate", "activated")
	replace("n2", "finish", "old CA: n1;")
	replace("n3", "finish", "old CA: n1;")
	replace("n2", "finish --force", "trusts only the new CA")
	replace("n3", "finish --force", "trusts only the new CA")
	enrol("n2")
	b.Must(b.Lab.StartDaemon("n1", daemon))
	for _, host := range hosts {
		b.AwaitNodeSrrctl(host, "status", "3 of 3 nodes up, 1 of 1 services run")
		b.AwaitNodeSrrctl(host, "status", "Nothing is wrong")
	}
}
