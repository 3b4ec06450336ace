package atomicfile

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
)

// Background writes a file without making its caller wait for the disk. Of several contents, only the latest is written.
type Background struct {
	Path string
	Log  *slog.Logger

	writing sync.Mutex // held during a write
	mu      sync.Mutex
	next    []byte // nil: nothing is left to write
	flusher bool   // a goroutine is about to take next
}

// Put schedules a write.
func (f *Background) Put(content []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.next = content
	if f.flusher {
		return
	}
	f.flusher = true
	go func() {
		if err := f.flush(); err != nil {
			f.Log.Warn("a file was not saved", "path", f.Path, "err", err)
		}
	}()
}

// Wait returns when the latest content is durable, or when ctx ends, even if the disk hangs. After an error the write
// stays pending.
func (f *Background) Wait(ctx context.Context) error {
	done := make(chan error, 1)
	go func() { done <- f.flush() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("write %s: %w", f.Path, ctx.Err())
	}
}

func (f *Background) flush() error {
	f.writing.Lock()
	defer f.writing.Unlock()
	f.mu.Lock()
	content := f.next
	f.next = nil
	f.flusher = false
	f.mu.Unlock()
	if content == nil {
		return nil
	}
	err := f.write(content)
	f.mu.Lock()
	defer f.mu.Unlock()
	if err != nil && f.next == nil {
		f.next = content
	}
	return err
}

func (f *Background) write(content []byte) error {
	dir, err := os.OpenRoot(filepath.Dir(f.Path))
	if err != nil {
		return err
	}
	defer dir.Close()
	return WriteFile(dir, filepath.Base(f.Path), content, 0o600)
}
