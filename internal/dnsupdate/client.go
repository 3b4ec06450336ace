package dnsupdate

import (
	"context"
	"sync"
	"time"
)

// maxSessions limits the concurrent updates to one server, and also the preflights. By default, BIND accepts 150 TCP
// clients and queues 100 updates; it leaves further ones unanswered.
const maxSessions = 16

// Client creates updaters that share a limit of connections to each server. The zero value is ready for use.
type Client struct {
	mu      sync.Mutex
	servers map[string]queues
}

// queues are those of one server. They are separate so that a failover waits for no preflight.
type queues struct{ updates, preflights semaphore }

// Updater returns the updater of a record. It performs no I/O.
func (c *Client) Updater(r Record) *Updater {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.servers == nil {
		c.servers = map[string]queues{}
	}
	if _, known := c.servers[r.Server]; !known {
		c.servers[r.Server] = queues{make(semaphore, maxSessions), make(semaphore, maxSessions)}
	}
	return &Updater{record: r, now: time.Now, queues: c.servers[r.Server], reading: make(semaphore, 1)}
}

type semaphore chan struct{}

// acquire returns false if ctx ends first.
func (s semaphore) acquire(ctx context.Context) bool {
	select {
	case s <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s semaphore) release() { <-s }
