package journey

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"srr/lab/poll"
)

// The directory exists only on the shared disk, so a write fails where that is not mounted.
const (
	appendDirectory = "/srv/data/journey"
	appendFile      = appendDirectory + "/numbers"
)

// appender has guests append numbers to a file, each with an fsync. It does not use their network, so a guest in a
// partition writes for as long as it has the mount.
type appender struct {
	mu           sync.Mutex
	last         int
	acknowledged map[string][]string // by guest
}

// start writes on a guest until stop is called.
func (a *appender) start(ctx context.Context, name string, h host) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			pause, began := 200*time.Millisecond, time.Now()
			if a.write(ctx, name, h) != nil {
				pause = time.Second
			}
			_ = poll.Sleep(ctx, max(pause, 2*time.Since(began))) // a slow guest keeps most of its CPU time for the agents
		}
	})
	return func() { cancel(); running.Wait() }
}

func (a *appender) write(ctx context.Context, name string, h host) error {
	a.mu.Lock()
	a.last++
	number := strconv.Itoa(a.last)
	a.mu.Unlock()
	// The first newline separates the number from what a torn write has left.
	_, err := h.RunWith(ctx, strings.NewReader("\n"+number+"\n"), "dd", "status=none", "oflag=append", "conv=notrunc,fsync", "of="+appendFile)
	if err == nil {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.acknowledged[name] = append(a.acknowledged[name], number)
	}
	return err
}

// count returns how many writes a guest has acknowledged.
func (a *appender) count(name string) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.acknowledged[name])
}

// lost returns the acknowledged numbers that are missing from the content of the file.
func (a *appender) lost(content string) (missing []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	found := strings.Fields(content)
	for _, numbers := range a.acknowledged {
		for _, n := range numbers {
			if !slices.Contains(found, n) {
				missing = append(missing, n)
			}
		}
	}
	return missing
}
