//go:build lab

package mirror

import (
	"os"
	"strings"
	"testing"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/lab/labtest"
)

func (b *bed) awaitFormat(host string, format int) {
	b.Helper()
	b.Eventually("the header of "+host+" has its format", func() bool {
		h, err := disk.ReadHead(b.Lab.Path(host, "disk", "copy"))
		return err == nil && max(h.Format, 1) == format
	})
}

// replace installs another program, and waits until its mirror process runs.
func (b *bed) replace(host, program string) {
	b.Helper()
	b.Eventually("there is a mirror process", func() bool { return b.server(host) != 0 })
	old := b.server(host)
	b.install(host, program)
	b.awaitSuccessor(host, old)
}

// awaitOlder waits until the older mirror process of n2 responds, which shows as the reason for refusing grow.
func (b *bed) awaitOlder() {
	b.Helper()
	b.AwaitSrrctl(first, "n2 runs the mirror process of an older version", "mirror", "grow", service)
}

// TestFormat: a mirror keeps format 1 while an older version takes part. The upgrade converts it in use, and
// then a snapshot without a generation is detected.
func TestFormat(t *testing.T) {
	b := newBed(t, 10*time.Second, "")
	b.replace(second, b.released())
	p := b.start()
	b.awaitStatus("srrctl mirror upgrade disk", true)
	b.awaitOlder()
	if out, code := b.Srrctl(first, "mirror", "upgrade", service); code == 0 || !strings.Contains(out, "n2 runs the mirror process of an older version") {
		t.Errorf("beside an older version: exit %d: %s", code, out)
	}
	b.ExpectSrrctl(first, 4, "n2 runs the mirror process of an older version", "mirror", "verify", service)
	b.awaitFormat(first, 1)
	device := b.Lab.Path(second, "disk", "copy")
	snapshot, err := os.ReadFile(device)
	b.Must(err)

	b.replace(second, labtest.Built("srrd"))
	b.Eventually("it is upgraded", func() bool { _, code := b.Srrctl(first, "mirror", "upgrade", service); return code == 0 })
	b.awaitFormat(first, mirror.LatestFormat)
	b.awaitFormat(second, mirror.LatestFormat)
	b.awaitStatus("srrctl mirror upgrade disk", false)
	p.write(200)

	b.replace(second, b.released())
	b.awaitOlder() // add would accept a node that does not answer yet
	b.ExpectSrrctl(first, 4, "cannot use format 2", "mirror", "add", service, second)
	b.replace(second, labtest.Built("srrd"))
	b.awaitReplicas("[UU]")

	b.Must(b.Lab.PowerOff(second))
	p.write(1) // The replica is outdated from here on, so only the primary can detect the restore.
	b.Must(os.WriteFile(device, snapshot, 0))
	b.Must(b.Lab.PowerOn(second))
	b.Eventually("the restore is detected", func() bool {
		log, _ := os.ReadFile(b.Lab.Path(first, "log", "supervisor.out"))
		return strings.Contains(string(log), "a header from before the upgrade")
	})
	b.awaitFormat(second, mirror.LatestFormat)
	b.awaitReplicas("[UU]")
	p.check()
	b.compareReplicas()
}
