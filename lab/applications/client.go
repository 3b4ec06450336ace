package applications

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"srr/lab/poll"
)

const (
	requestTimeout = 4 * time.Second
	requestPause   = time.Second
	steadyRequests = 3 // successes in a row that end an outage
)

// client repeats the request of an application, and keeps the results.
type client struct {
	mu       sync.Mutex
	attempts []attempt
}

type attempt struct {
	began time.Time
	err   error
}

func (c *client) run(ctx context.Context, h *host, request string) {
	for poll.Sleep(ctx, requestPause) == nil {
		began := time.Now()
		_, err := h.output(ctx, requestTimeout, request)
		c.mu.Lock()
		c.attempts = append(c.attempts, attempt{began, err})
		c.mu.Unlock()
	}
}

// steady returns an error unless the latest requests began after since, and succeeded.
func (c *client) steady(since time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	first := len(c.attempts) - steadyRequests
	if first < 0 || c.attempts[first].began.Before(since) {
		return errors.New("the client has made too few requests")
	}
	for _, a := range c.attempts[first:] {
		if a.err != nil {
			return fmt.Errorf("the client fails: %w", a.err)
		}
	}
	return nil
}

// outage adds up the time from each failed request to the next request.
func (c *client) outage(since time.Time) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	var sum time.Duration
	for i := 1; i < len(c.attempts); i++ {
		previous := c.attempts[i-1]
		if next := c.attempts[i].began; previous.err != nil && next.After(since) {
			sum += next.Sub(previous.began)
		}
	}
	return sum
}
