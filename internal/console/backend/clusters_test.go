package backend

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"srr/internal/api"
)

// TestClusterFilesOnHungDisk: callers return, few threads hang, and one hung file does not stop the others.
func TestClusterFilesOnHungDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o otherClusters
		var threads atomic.Int32
		disk := make(chan struct{})
		hang := func(what string) {
			_, err := readFiles(t.Context(), &o, what, func() (int, error) {
				threads.Add(1)
				<-disk
				return 0, nil
			})
			if e, ok := errors.AsType[*api.Error](err); !ok || e.Kind != api.KindBusy {
				t.Errorf("%s: %v", what, err)
			}
		}
		succeed := func(what string) {
			if got, err := readFiles(t.Context(), &o, what, func() (int, error) { return 1, nil }); got != 1 || err != nil {
				t.Errorf("%s: %d, %v", what, got, err)
			}
		}
		for range 2 * maxFileReads {
			hang("hung")
		}
		succeed("other")
		for i := range 2 * maxFileReads {
			hang(fmt.Sprint(i))
		}
		if got := threads.Load(); got != maxFileReads {
			t.Errorf("%d threads hang", got)
		}
		close(disk)
		synctest.Wait()
		succeed("hung")
		succeed(fmt.Sprint(maxFileReads))
	})
}
