package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/clock"
)

const (
	// burst exceeds the buffer of nbd's socket, so that the writer sleeps in the middle of a request.
	burst          = 2 << 20
	signalInterval = 20 * time.Millisecond
)

// writeUnderSignals rewrites a file, and prints a line after each sync. It rests for most of the time, since it shares an
// emulated CPU with the cluster.
func writeUnderSignals(ctx context.Context, file string) error {
	runtime.LockOSThread() // the signals must reach the thread that submits the requests
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	data := make([]byte, burst)
	_, _ = rand.Read(data) // it never fails
	for {
		began := time.Now()
		stop := signalThread(ctx, unix.Gettid())
		_, err := f.WriteAt(data, 0)
		err = errors.Join(err, f.Sync())
		stop()
		if err != nil {
			return err
		}
		fmt.Printf("synced under signals in %.1f s\n", time.Since(began).Seconds())
		if !clock.Pause(ctx, min(4*time.Since(began), 10*time.Second)) {
			return nil
		}
	}
}

// signalThread sends SIGURG, for which the Go runtime has a handler, until stop is called.
func signalThread(ctx context.Context, thread int) (stop func()) {
	ctx, stop = context.WithCancel(ctx)
	go func() {
		for clock.Pause(ctx, signalInterval) {
			_ = unix.Tgkill(os.Getpid(), thread, unix.SIGURG) // the thread is locked, so it exists
		}
	}()
	return stop
}
