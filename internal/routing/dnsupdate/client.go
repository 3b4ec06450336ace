package dnsupdate

import (
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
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
type queues struct{ updates, preflights *semaphore.Weighted }

// Updater returns the updater of a record. It performs no I/O.
func (c *Client) Updater(r Record) *Updater {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.servers == nil {
		c.servers = map[string]queues{}
	}
	if _, known := c.servers[r.Server]; !known {
		c.servers[r.Server] = queues{semaphore.NewWeighted(maxSessions), semaphore.NewWeighted(maxSessions)}
	}
	return &Updater{record: r, now: time.Now, queues: c.servers[r.Server], reading: semaphore.NewWeighted(1)}
}
