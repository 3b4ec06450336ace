//go:build lab

package process

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/service"
)

// A check that writes to a hung disk cannot be killed. No second one is started, and nothing is left when the disk
// recovers.
func TestHungChecksDoNotPileUp(t *testing.T) {
	dir := t.TempDir()
	run := func(script string) {
		t.Helper()
		if out, err := exec.Command("sh", "-ec", "cd "+dir+"; "+script).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
	}
	run("truncate -s 16M img; mkfs.ext4 -q img; mkdir disk; mount -o loop img disk")
	t.Cleanup(func() { _ = exec.Command("umount", "-l", filepath.Join(dir, "disk")).Run() })
	// It thaws when its input ends, however this test does.
	freezer := exec.Command("sh", "-ec", "cd "+dir+"; fsfreeze -f disk; echo frozen; read line || fsfreeze -u disk")
	in, err := freezer.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := freezer.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := freezer.Start(); err != nil {
		t.Fatal(err)
	}
	thaw := sync.OnceFunc(func() { _, _ = in.Close(), freezer.Wait() })
	t.Cleanup(thaw)
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}

	s := labService(t, "")
	check := fmt.Sprintf("touch %s/disk/file", dir)
	if res := do(t, s, service.Check, 100*time.Millisecond, check); res.Outcome != service.TimedOut {
		t.Fatalf("%+v", res)
	}
	for range 3 {
		if res := do(t, s, service.Check, time.Minute, check); res.Outcome != service.CannotRun || !strings.Contains(res.Text, "has not finished") {
			t.Errorf("%+v", res)
		}
	}
	groups := func() int {
		calls, err := s.callGroups()
		if err != nil {
			t.Fatal(err)
		}
		return len(calls)
	}
	if n := groups(); n != 1 {
		t.Errorf("%d checks are left", n)
	}
	thaw()
	for began := time.Now(); groups() > 0; time.Sleep(time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatal("its control group is left")
		}
	}
	if res := do(t, s, service.Check, time.Minute, check); res.Outcome != service.OK {
		t.Errorf("when the disk is back: %+v", res)
	}
}
