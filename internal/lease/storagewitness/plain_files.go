package storagewitness

import (
	"context"
	"sync"

	"srr/internal/lease"
)

// PlainFiles is the Starter for daemons that share one process, as in tests. Its workers run in that process, and accept a
// file on any file system.
func PlainFiles(context.Context, string) (Worker, error) {
	return &inProcess{storage: storage{plainFiles: true}}, nil
}

type inProcess struct {
	mu sync.Mutex
	storage
}

func (w *inProcess) Perform(job *Job) (lease.StorageResponse, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.perform(job), nil
}

func (w *inProcess) Stop() <-chan struct{} {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.closeWriter()
	}()
	return ended
}
