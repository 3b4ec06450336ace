package storagewitness

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/subprocess"
	"srr/internal/lease"
)

func TestMain(m *testing.M) {
	if len(os.Args) < 2 || os.Args[1] != Command {
		m.Run()
		return
	}
	if err := Run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

var helpers = Helpers(subprocess.Resident{Log: slog.Default()})

func TestHelperRefusesPaths(t *testing.T) {
	dir := t.TempDir()
	must(t, unix.Mkfifo(dir+"/fifo", 0o600))
	must(t, os.WriteFile(dir+"/file", make([]byte, areaSize), 0o600))
	p := newPool(t, helpers)
	for path, want := range map[string]string{
		dir + "/new":         "not on NFS or SMB",
		dir + "/file":        "not on NFS or SMB",
		dir + "/missing/new": "mount the share",
		dir + "/fifo":        "neither a block device nor a file",
		dir:                  "is a directory",
		"/dev/srr-test-none": "does not exist",
	} {
		wantText(t, Check(t.Context(), Cluster{Name: "main"}, path), want)
		wantText(t, p.Perform(t.Context(), cluster, lease.StorageRequest{Device: path, Create: true}).Fault, want)
	}
	if files, _ := filepath.Glob(dir + "/*"); len(files) != 2 {
		t.Errorf("files: %v", files)
	}
}

func TestHelperIsReplaced(t *testing.T) {
	var last Worker
	p := newPool(t, func(ctx context.Context, device string) (w Worker, err error) {
		last, err = helpers(ctx, device)
		return last, err
	})
	req := lease.StorageRequest{Device: t.TempDir()}
	wantText(t, p.Perform(t.Context(), cluster, req).Fault, "is a directory")
	<-last.(*helper).process.Kill()
	wantText(t, p.Perform(t.Context(), cluster, req).Fault, "helper process has exited")
	wantText(t, p.Perform(t.Context(), cluster, req).Fault, "is a directory")
}

// unkillable is a worker in uninterruptible sleep, until the storage returns.
type unkillable struct {
	storageReturns chan struct{}
	stops          *int
}

func (w unkillable) Perform(job *Job) (lease.StorageResponse, error) {
	<-w.storageReturns
	return lease.StorageResponse{Number: job.Number}, nil
}

func (w unkillable) Stop() <-chan struct{} {
	*w.stops++
	return w.storageReturns
}

func TestStuckWorkersDoNotPileUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		starts, w := 0, unkillable{make(chan struct{}), new(int)}
		p := NewPool(func(context.Context, string) (Worker, error) {
			starts++
			return w, nil
		})
		req := lease.StorageRequest{Number: 3, Device: "/dev/a"}
		for range 10 {
			if resp := p.Perform(t.Context(), cluster, req); resp.Number != 3 || resp.Fault != "/dev/a "+errHangs.Error() {
				t.Fatalf("%+v", resp)
			}
		}
		if starts != maxStuck || *w.stops != maxStuck {
			t.Errorf("%d starts, %d stops", starts, *w.stops)
		}
		close(w.storageReturns)
		for range 3 {
			wantText(t, p.Perform(t.Context(), cluster, req).Fault, "")
			time.Sleep(idleTimeout / 2)
		}
		time.Sleep(idleTimeout)
		synctest.Wait()
		if starts != maxStuck+1 || *w.stops != starts {
			t.Errorf("after the return and an idle time: %d starts, %d stops", starts, *w.stops)
		}
	})
}
