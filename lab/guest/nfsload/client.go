package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/clock"
)

// recordSize is a page. With smaller records, the NFS client could resend a lost one together with its successor.
const recordSize = 4096

// interval separates two writes, and two attempts to take the lock.
const interval = 250 * time.Millisecond

func record(i int) []byte { return bytes.Repeat(fmt.Appendf(nil, "%15d\n", i), recordSize/16) }

// writeLocked logs one line for each event: "written SECONDS", "refused", "lock-lost" or "error TEXT".
func writeLocked(ctx context.Context, file, same string, events *log.Logger) error {
	holder, err := os.OpenFile(file, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	defer holder.Close()
	if err := setLock(holder, unix.F_WRLCK); err != nil {
		return fmt.Errorf("lock %s: %w", file, err)
	}
	rival, err := os.OpenFile(same, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer rival.Close()

	var contending sync.WaitGroup
	defer contending.Wait()
	contending.Go(func() {
		for clock.Pause(ctx, interval) {
			events.Print(contend(rival))
		}
	})
	for i := 0; clock.Pause(ctx, interval); {
		began := time.Now()
		if err := writeRecord(holder, i); err != nil {
			events.Print("error ", err)
			continue
		}
		events.Printf("written %.1f", time.Since(began).Seconds())
		i++
	}
	return nil
}

func writeRecord(f *os.File, i int) error {
	if _, err := f.WriteAt(record(i), int64(i)*recordSize); err != nil {
		return err
	}
	return f.Sync()
}

// contend tries to take the lock, and returns the event.
func contend(rival *os.File) string {
	switch err := setLock(rival, unix.F_WRLCK); {
	case errors.Is(err, unix.EAGAIN):
		return "refused"
	case err != nil:
		return "error lock: " + err.Error()
	}
	_ = setLock(rival, unix.F_UNLCK) // the loss is reported either way
	return "lock-lost"
}

// setLock sets a lock that belongs to the open file rather than to the process. It does not wait for another holder.
func setLock(f *os.File, kind int16) error {
	for {
		if err := unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: kind}); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// lostRecords returns those of the first n records that the file lacks.
func lostRecords(file string, n int) (lost []int, err error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	for i := range n {
		if !bytes.HasPrefix(content[min(i*recordSize, len(content)):], record(i)) {
			lost = append(lost, i)
		}
	}
	return lost, nil
}
