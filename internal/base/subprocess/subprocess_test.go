package subprocess

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestMain is the helper, too.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "grow" || len(os.Args) == 2 && os.Args[1] == "status" {
		if err := serve(os.Args[1]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	if len(os.Args) == 3 && (os.Args[1] == "resident" || os.Args[1] == "gated" || os.Args[1] == "slow") {
		runResident(os.Args[1], os.Args[2])
		os.Exit(0)
	}
	os.Exit(m.Run())
}

func serve(what string) error {
	if err := Confine(256 << 20); err != nil {
		return err
	}
	if what == "status" {
		threads, err := filepath.Glob("/proc/self/task/*/status")
		if err != nil {
			return err
		}
		for _, file := range threads {
			text, _ := os.ReadFile(file) // it may have ended
			fmt.Printf("%s", text)
		}
		dumpable, _ := unix.PrctlRetInt(unix.PR_GET_DUMPABLE, 0, 0, 0, 0)
		fmt.Printf("Dumpable: %d\nCalls: %v\n\n", dumpable, try())
		_, err = io.Copy(io.Discard, os.Stdin) // until srrd closes the pipe
		return err
	}
	var all [][]byte
	for range 64 {
		b := make([]byte, 16<<20)
		for i := 0; i < len(b); i += 4096 {
			b[i] = 1
		}
		all = append(all, b)
	}
	return fmt.Errorf("it got %d MiB", len(all)*16)
}

// try attempts the operations that a helper must be denied, and last those that it needs.
func try() []error {
	socket := func(family int) error {
		_, err := unix.Socket(family, unix.SOCK_DGRAM, 0)
		return err
	}
	child := exec.Command("true")
	child.SysProcAttr = &unix.SysProcAttr{Cloneflags: unix.CLONE_NEWUSER}
	_, _, personality := unix.Syscall(unix.SYS_PERSONALITY, 0xffffffff, 0, 0)
	return []error{personality, errors.Unwrap(child.Run()), socket(unix.AF_PACKET), socket(unix.AF_NETLINK), socket(unix.AF_INET), socket(unix.AF_UNIX)}
}

// TestRights: a helper is not root, has no capability, and can gain none, in any thread.
func TestRights(t *testing.T) {
	cmd := Command(t.Context(), "status")
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]string{}
	if err := Run(cmd, func() error {
		defer in.Close()
		for s := bufio.NewScanner(out); s.Scan() && s.Text() != ""; {
			key, value, _ := strings.Cut(s.Text(), ":")
			value = strings.Join(strings.Fields(value), " ")
			if seen[key] != value {
				seen[key] += value
			}
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if os.Geteuid() == 0 && seen["Uid"] != "65534 65534 65534 65534" || seen["CapEff"] != "0000000000000000" && os.Geteuid() == 0 || seen["NoNewPrivs"] != "1" {
		t.Errorf("user %s, capabilities %s, no new privileges: %s", seen["Uid"], seen["CapEff"], seen["NoNewPrivs"])
	}
	if seen["Dumpable"] != "0" {
		t.Error("other processes of its user may trace it")
	}
	if os.Geteuid() == 0 && seen["CapBnd"] != "0000000000000000" {
		t.Errorf("bounding set %s", seen["CapBnd"])
	}
	want := fmt.Sprint([]error{unix.EPERM, unix.EPERM, unix.EAFNOSUPPORT, nil, nil, nil})
	if _, known := architectures[runtime.GOARCH]; known && (seen["Seccomp"] != "2" || seen["Calls"] != want) {
		t.Errorf("seccomp %s; calls %s, want %s", seen["Seccomp"], seen["Calls"], want)
	}
}

// TestOthersKeepTheirRights: services that start after a helper may still call su.
func TestOthersKeepTheirRights(t *testing.T) {
	rights := func() string {
		out, err := exec.CommandContext(t.Context(), "grep", "-e", "NoNewPrivs", "-e", "CapBnd", "/proc/self/status").Output()
		if err != nil {
			t.Fatal(err)
		}
		return string(out)
	}
	before := rights()
	for range 10 {
		if err := Run(Command(t.Context(), "status"), func() error { return nil }); err != nil {
			t.Fatal(err)
		}
		if now := rights(); now != before {
			t.Fatalf("%q, and was %q", now, before)
		}
	}
}

// TestMemory: a helper that exceeds its limit exits, and nothing else does. Its error message depends on which
// allocation fails first: the heap, a new thread, or the race detector.
func TestMemory(t *testing.T) {
	err := Run(Command(t.Context(), "grow"), func() error { return nil })
	if err == nil || strings.Contains(err.Error(), "it got") {
		t.Errorf("%v", err)
	}
}

// TestEnd: the caller's context bounds the wait for a helper.
func TestEnd(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	cmd := Command(ctx, "status")
	if _, err := cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	gone := errors.New("gone")
	if err := Run(cmd, func() error { return gone }); !errors.Is(err, gone) || !strings.Contains(err.Error(), "killed") {
		t.Errorf("%v", err)
	}
}
