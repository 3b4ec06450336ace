package witness

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/clock"
)

// A voter writes only when a lease changes hands, which is too late to find out that it cannot. So it tests
// its disk, with a file of its own: the votes and their count of saves are not touched, and a failed test
// holds up no renewal.
const (
	testEvery = alarm.VoterTestEvery // rarely enough for an SD card
	// testTimeout is when a test write counts as hung.
	testTimeout = 15 * time.Second
	testFile    = "write-test"
	// testSize needs a new block, also where small files are kept in the inode.
	testSize = 4096
)

// watchWrites runs a test write now and then every testEvery, until ctx ends. It reports each change of the fault;
// empty: there is none any more. While a write hangs, no other is begun.
func watchWrites(ctx context.Context, write func() error, report func(fault string)) {
	last := ""
	note := func(fault string) {
		if fault != last {
			last = fault
			report(fault)
		}
	}
	for ctx.Err() == nil {
		done := make(chan error, 1)
		go func() { done <- write() }()
		for hung, waiting := time.After(testTimeout), true; waiting; {
			select {
			case err := <-done:
				waiting = false
				note(faultText(err))
			case <-hung:
				note(fmt.Sprintf("its disk has not completed a write within %s", testTimeout))
			case <-ctx.Done():
				return
			}
		}
		clock.Pause(ctx, testEvery)
	}
}

func faultText(err error) string {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return filepath.Dir(e.Path) + ": " + e.Err.Error()
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// testWrite removes its file again: overwriting an allocated block would succeed on a full disk.
func testWrite(dir string) error {
	path := filepath.Join(dir, testFile)
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if _, err = f.Write(make([]byte, testSize)); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close(), os.Remove(path))
}
