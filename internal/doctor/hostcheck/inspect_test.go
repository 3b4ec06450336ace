package hostcheck

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// denyClone3 makes clone3 fail in the calling thread, for the rest of its life.
func denyClone3(errno unix.Errno) error {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_CLONE3, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(errno)},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if _, _, err := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(&program))); err != 0 {
		return err
	}
	return nil
}

// TestProbeUnderSeccomp: filters deny a system call with ENOSYS or, as older container engines do, with EPERM.
func TestProbeUnderSeccomp(t *testing.T) {
	for _, errno := range []unix.Errno{unix.ENOSYS, unix.EPERM, unix.EACCES} {
		t.Run(unix.ErrnoName(errno), func(t *testing.T) {
			runtime.LockOSThread() // never unlocked: the thread ends with the subtest
			if err := denyClone3(errno); err != nil {
				t.Fatal(err)
			}
			if got := probeClone(); got != Absent {
				t.Errorf("support is %d", got)
			}
		})
	}
}

// TestVersionOf: a program that others can modify is not run, and the one that is run cannot notify systemd as srrd.
func TestVersionOf(t *testing.T) {
	t.Setenv("NOTIFY_SOCKET", filepath.Join(t.TempDir(), "notify"))
	script := func(name string, mode os.FileMode) string {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte("#!/bin/sh\necho "+name+" $1 $NOTIFY_SOCKET\n"), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		return path
	}
	if got := versionOf(t.Context(), script("writable", 0o777), script("trusted", 0o755)); got != "trusted --version\n" {
		t.Errorf("got %q", got)
	}
}

func TestParseOSPFd(t *testing.T) {
	const options = "\nCopyright 1996-2005\nconfigured with:\n\t'--prefix=/usr' "
	for _, c := range []struct {
		text, version string
		api           Support
	}{
		{"ospfd version 8.4.4" + options + "'--enable-ospfapi'", "8.4.4", Present},
		{"ospfd version 10.3" + options + "'--disable-ospfclient'", "10.3", Present},
		{"ospfd version 8.5.3" + options + "'--disable-ospfapi'", "8.5.3", Absent},
		{"FRRouting 7.5.1 (n1)." + options + "'--enable-ospfapi=no'", "7.5.1", Absent},
		{"ospfd version 9.1" + options + "'--disable-ospfapi' '--enable-ospfapi=yes'", "9.1", Present},
		{"ospfd version 9.1\n", "9.1", Undetermined},
		{"permission denied", "", Undetermined},
	} {
		if version, api := parseOSPFd(c.text); version != c.version || api != c.api {
			t.Errorf("%q: version %q, API %d", c.text, version, api)
		}
	}
}
