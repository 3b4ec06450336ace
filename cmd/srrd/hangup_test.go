package main

import (
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/clock"
	"srr/internal/base/sighup"
	"srr/internal/daemon"
	"srr/internal/platform"
)

// TestHangupWhileItStarts: with many Makefiles srrd takes a second to start. A SIGHUP during that time must not kill
// it.
func TestHangupWhileItStarts(t *testing.T) {
	dir, err := os.MkdirTemp("", "srr-hangup") // make reads it as nobody
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	fifo, slow, file := filepath.Join(dir, "fifo"), filepath.Join(dir, "slow.mk"), filepath.Join(dir, "srr.yaml")
	err = errors.Join(os.Chmod(dir, 0o755), unix.Mkfifo(fifo, 0o644),
		os.WriteFile(slow, []byte("X := $(shell cat "+fifo+")\n%:\n"), 0o644),
		os.WriteFile(file, []byte("cluster: c\nnode: {name: n1, router-id: 10.0.0.1}\nservices:\n"+
			"  slow: {addresses: [10.1.0.1], make: "+slow+"}\n  wrong: {addresses: [10.1.0.1], make: "+slow+"}\n"), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() {
		ended <- run(t.Context(), daemon.Options{Config: file, Platform: platform.Linux(), Log: slog.New(slog.NewTextHandler(t.Output(), nil))})
	}()
	for range clock.Every(t.Context(), time.Millisecond) {
		f, err := os.OpenFile(fifo, os.O_WRONLY|unix.O_NONBLOCK, 0)
		if err == nil { // make has opened the FIFO
			err = unix.Kill(os.Getpid(), unix.SIGHUP)
			f.Close()
		}
		if err == nil {
			break
		}
		if !errors.Is(err, unix.ENXIO) {
			t.Fatal(err)
		}
	}
	if err := <-ended; !errors.As(err, new(*daemon.ConfigError)) {
		t.Errorf("one address for two services: %v", err)
	}
	<-sighup.Signals() // The signal is queued for the daemon.
}

// TestHangupIsCaughtEarly: the handler is installed before the packages whose initialization takes time.
func TestHangupIsCaughtEarly(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^$")
	cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	trace, err := cmd.CombinedOutput()
	before, _, found := strings.Cut(string(trace), "init srr/internal/base/sighup ")
	if err != nil || !found || strings.Contains(before, "init github.com/") || strings.Contains(before, "init net") || strings.Contains(before, "init srr/") {
		t.Errorf("%v; initialized earlier:\n%s", err, before)
	}
}
