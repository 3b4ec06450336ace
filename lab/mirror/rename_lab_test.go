//go:build lab

package mirror

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"
)

// TestRenameWithID: a disk is renamed on one node at a time between writes. It keeps its record and both replicas.
func TestRenameWithID(t *testing.T) {
	b := newBed(t, 4*time.Second, "")
	p := b.start()
	rename := func(host string) {
		path := b.Lab.Path(host, "srr.yaml")
		text, err := os.ReadFile(path)
		b.Must(err)
		b.Must(os.WriteFile(path, bytes.Replace(text, []byte(" disk:\n"), []byte(" store:\n    id: disk\n"), 1), 0o600))
		b.command(host, "deactivate", service, "--yes")
		b.Eventually("it is renamed", func() bool {
			p.write(20)
			_, code := b.Srrctl(host, "reload-config")
			return code == 0
		})
	}
	rename(second)
	p.write(200)
	if p.host != first {
		t.Errorf("the disk has moved to %s", p.host)
	}
	rename(first)
	p.write(200)
	b.Eventually("both replicas are up to date", func() bool {
		out, _ := b.Srrctl(p.host, "show", "store")
		return strings.Contains(out, "[UU]")
	})
	p.check()
}
