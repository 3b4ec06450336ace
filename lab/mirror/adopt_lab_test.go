//go:build lab

package mirror

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"srr/internal/mirror/disk"
	"srr/lab/labtest"
)

// TestAdopt: all voters lose their state. The data can be read without a cluster, and the disk continues
// from a replica whose header has a higher epoch than any new lease.
func TestAdopt(t *testing.T) {
	b := newBed(t, 4*time.Second, "")
	p := b.start()
	hosts := []string{first, second, witness}
	for _, host := range hosts {
		b.Must(b.Lab.PowerOff(host))
	}
	device := b.Lab.Path(second, "disk", "copy")
	b.Eventually("the epoch is raised", func() bool { // once the killed process has closed the device
		d, err := disk.Open(device)
		if err != nil {
			return false
		}
		h := d.Head()
		h.Epoch, h.Resyncing = 1000, true
		return errors.Join(d.SaveHead(h), d.Close()) == nil
	})
	b.checkExposed(device)
	for _, host := range hosts {
		state := b.Lab.Path(host, "state")
		b.Must(errors.Join(os.RemoveAll(state), os.Mkdir(state, 0o700), b.Lab.PowerOn(host)))
	}
	b.Eventually("it points to accept only", func() bool {
		out, _ := b.Srrctl(second, "explain", service)
		status, _ := b.Srrctl(second, "status")
		return strings.Contains(out, "srrctl mirror accept disk n2") && strings.Contains(status, "srrctl mirror accept disk n2") && !strings.Contains(out, "mirror create")
	})
	b.Eventually("accept shows the replicas", func() bool {
		out, code := b.Srrctl(first, "mirror", "accept", service, second)
		return code == 4 && strings.Contains(out, "n1: generation") && strings.Contains(out, "epoch 1000") && strings.Contains(out, "pi: its mirror process is unreachable")
	})
	for _, c := range []string{"status", "show disk", "explain disk", "mirror create disk", "mirror accept disk n2"} {
		out, _ := b.Srrctl(first, strings.Fields(c)...)
		t.Logf("srrctl %s\n%s", c, out)
		if strings.Contains(out, "--overwrite") || strings.Contains(out, "mirror create") {
			t.Errorf("srrctl %s leads away from the data", c)
		}
	}
	b.command(first, "mirror", "accept", service, second, "--yes")
	p.check()
	p.write(50)
	b.awaitReplicas("set aside")
	b.Eventually("n1 is discarded", func() bool { _, code := b.Srrctl(second, "mirror", "discard", service, first); return code == 0 })
	b.awaitReplicas("[UU]")
	p.check()
	b.compareReplicas()
}

// checkExposed compares the loop device of srrd expose-replica with the data of a replica whose resync was interrupted.
func (b *bed) checkExposed(device string) {
	b.Helper()
	var warnings strings.Builder
	cmd := exec.CommandContext(b.Ctx, labtest.Built("srrd"), "expose-replica", device)
	cmd.Stderr = &warnings
	out, err := cmd.Output()
	b.Must(err)
	if !strings.Contains(warnings.String(), "this replica is inconsistent") {
		b.Errorf("no warning of the interrupted resync: %s", &warnings)
	}
	loop := strings.TrimSpace(string(out))
	defer func() { b.Must(exec.Command("losetup", "--detach", loop).Run()) }()
	exposed, err := os.ReadFile(loop)
	b.Must(err)
	whole, err := os.ReadFile(device)
	b.Must(err)
	if !bytes.Equal(exposed, whole[1<<20:]) {
		b.Errorf("%s does not have the data of the replica", loop)
	}
	if os.WriteFile(loop, make([]byte, block), 0) == nil {
		b.Errorf("%s is writable", loop)
	}
}

// TestAdoptRenamed: a disk continues under a new name, but not while a node has it under the old one.
func TestAdoptRenamed(t *testing.T) {
	b := newBed(t, 4*time.Second, "")
	b.start()
	b.compareReplicas()
	rename := func(host string) {
		path := b.Lab.Path(host, "srr.yaml")
		text, err := os.ReadFile(path)
		b.Must(err)
		b.Must(os.WriteFile(path, bytes.Replace(text, []byte(" disk:"), []byte(" store:"), 1), 0o600))
		b.command(host, "deactivate", service, "--yes")
		b.Eventually("it is renamed", func() bool { _, code := b.Srrctl(host, "reload-config"); return code == 0 })
	}
	rename(first)
	b.Eventually("the old name is in the way", func() bool {
		out, _ := b.Srrctl(first, "mirror", "accept", "store", first)
		return strings.Contains(out, "n2 has this mirror as the service disk")
	})
	rename(second)
	b.Eventually("it is accepted", func() bool {
		out, _ := b.Srrctl(first, "mirror", "accept", "store", first)
		return strings.Contains(out, "n2: generation") && strings.Contains(out, "--yes")
	})
	b.command(first, "mirror", "accept", "store", first, "--yes")
	b.Eventually("it runs", func() bool { return b.Holder(b.Ctx, "store") == first })
}
