//go:build lab

package blockdev

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == Command {
		if err := Run(os.Args[2:]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	// A mount namespace that another test creates would copy the mounts made here, and keep their devices busy.
	const isolated = "SRR_TEST_MOUNT_NAMESPACE"
	if os.Getenv(isolated) == "" {
		unshare, err := exec.LookPath("unshare")
		if err == nil {
			err = syscall.Exec(unshare, append([]string{"unshare", "--mount"}, os.Args...), append(os.Environ(), isolated+"=1"))
		}
		fmt.Fprintln(os.Stderr, "enter a mount namespace:", err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

func command(t *testing.T, argv ...string) string {
	t.Helper()
	out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%q: %v: %s", argv, err, out)
	}
	return strings.TrimSpace(string(out))
}

func loop(t *testing.T, file string) Device {
	t.Helper()
	path := command(t, "losetup", "--find", "--show", file)
	t.Cleanup(func() { _ = exec.Command("losetup", "--detach", path).Run() })
	return Device(filepath.Base(path))
}

// mounted is a loop device with a file system on a protected mount point.
func mounted(t *testing.T) (d Device, image, dir string) {
	t.Helper()
	image, dir = filepath.Join(t.TempDir(), "image"), t.TempDir()
	command(t, "mkfs.ext4", "-q", image, "16M")
	d = loop(t, image)
	t.Cleanup(func() {
		if err := errors.Join(d.Holders().Remove(), Unprotect(dir)); err != nil {
			t.Error(err)
		}
	})
	if err := errors.Join(Protect(dir), d.Mount(t.Context(), dir, "noatime"), Protect(dir)); err != nil {
		t.Fatal(err)
	}
	return d, image, dir
}

// sleeper runs a command that ends in sleep, until the result is called.
func sleeper(t *testing.T, cmd *exec.Cmd) (end func()) {
	t.Helper()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	end = func() { _ = cmd.Process.Kill(); _ = cmd.Wait() }
	t.Cleanup(end)
	for readLine(fmt.Sprintf("/proc/%d/comm", cmd.Process.Pid)) != "sleep" {
		time.Sleep(time.Millisecond)
	}
	return end
}

func wantBusy(t *testing.T, d Device, user string) {
	t.Helper()
	if err := d.Release(t.Context()); err == nil || !strings.Contains(err.Error(), user) {
		t.Errorf("release while %s uses it: %v", user, err)
	}
}

// wantReleased waits, because the kernel removes a mount namespace some time after its last process.
func wantReleased(t *testing.T, d Device) {
	t.Helper()
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		if err := d.Release(t.Context()); err == nil {
			return
		} else if time.Since(began) > time.Minute {
			t.Fatal(err)
		}
	}
}

// wantOnImage checks the data that would survive a loss of the device.
func wantOnImage(t *testing.T, image, text string) {
	t.Helper()
	if content, err := os.ReadFile(image); err != nil || !strings.Contains(string(content), text) {
		t.Errorf("%q is not on the device: %v", text, err)
	}
}

func TestMountOptions(t *testing.T) {
	_, _, dir := mounted(t)
	if options := command(t, "findmnt", "--noheadings", "--output", "OPTIONS", dir); !strings.Contains(options, "noatime") {
		t.Errorf("it is mounted with %s", options)
	}
}

// TestOtherNamespace: an unmount that is not the last one neither writes the file system out nor frees
// the device.
func TestOtherNamespace(t *testing.T) {
	d, image, dir := mounted(t)
	other := exec.Command("unshare", "--mount", "sleep", "300")
	end := sleeper(t, other)
	if err := os.WriteFile(filepath.Join(dir, "a"), []byte("written before"), 0o600); err != nil {
		t.Fatal(err)
	}
	wantBusy(t, d, "in the mount namespace of")
	wantOnImage(t, image, "written before")
	if err := os.WriteFile(filepath.Join(dir, "stray"), nil, 0o600); !errors.Is(err, os.ErrPermission) {
		t.Errorf("write to the bare mount point: %v", err)
	}
	inside := fmt.Sprintf("/proc/%d/root%s/b", other.Process.Pid, dir)
	if err := errors.Join(os.WriteFile(inside, []byte("written inside"), 0o600), d.Evict(t.Context())); err != nil {
		t.Fatal(err)
	}
	wantOnImage(t, image, "written inside")
	end()
	wantReleased(t, d)
}

// TestUsersAreNamed: each kind of user keeps the device from being released.
func TestUsersAreNamed(t *testing.T) {
	d, _, dir := mounted(t)
	shell := exec.Command("sleep", "300")
	shell.Dir = dir
	end := sleeper(t, shell)
	wantBusy(t, d, fmt.Sprintf("sleep (process %d)", shell.Process.Pid))
	end()
	wantReleased(t, d)

	opener := exec.Command("sh", "-c", `exec sleep 300 <"$0"`, d.Path())
	end = sleeper(t, opener)
	wantBusy(t, d, fmt.Sprintf("sleep (process %d)", opener.Process.Pid))
	end()

	wantBusy(t, d, loop(t, d.Path()).Path())
}
