//go:build lab

package networks

import (
	"os"
	"strings"
	"testing"

	"srr/lab/cluster"
)

// TestMissingOnAStandby: the preferred node starts without the program of a service. It runs its other
// service, leaves the holder alone, and takes over when the program is installed.
func TestMissingOnAStandby(t *testing.T) {
	t.Parallel()               // it mostly waits
	const program = "/run/job" // each host has its own /run
	install := func(b *bed, host string) { b.Must(os.Symlink("/bin/sleep", b.Lab.Path(host, "run/job"))) }
	b := newBed(t, func(b *bed, c *cluster.Config) {
		c.Services = append(c.Services, cluster.Service{
			Name: "job", On: c.Services[0].On, Settings: []string{"run: [" + program + `, "1000"]`},
		})
		install(b, "n2")
		install(b, "n3")
	})
	b.served("n1")
	b.Must(b.WaitOn(b.Ctx, "job", "n2"))
	b.AwaitNodeSrrctl("n1", "status", "there is no "+program)
	b.AwaitNodeSrrctl("n1", "status", "n1 inactive")

	install(b, "n1")
	b.Must(b.WaitOn(b.Ctx, "job", "n1"))
	b.EventuallyClear("the end of the problem", func() string {
		if out := b.NodeSrrctl("n1", "status"); strings.Contains(out, "there is no ") {
			return out
		}
		return ""
	})
}
