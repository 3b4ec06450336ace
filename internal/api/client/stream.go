package client

import (
	"context"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"time"

	"srr/internal/api"
)

// streamIdleTimeout is how long a stream may be silent before the daemon is considered gone. It covers three
// heartbeats.
const streamIdleTimeout = 50 * time.Second

// Watch yields the current snapshot and a new one after each change, until ctx or the connection ends. An error ends
// the sequence.
func (c *Client) Watch(ctx context.Context) iter.Seq2[api.Snapshot, error] {
	return Stream[api.Snapshot](ctx, c, "watch", nil)
}

// Events yields events, oldest first; with q.Follow it continues until ctx ends. An error ends the sequence.
func (c *Client) Events(ctx context.Context, q api.EventQuery) iter.Seq2[api.Event, error] {
	return Stream[api.Event](ctx, c, "events", q.Values())
}

// Stream yields the messages of a streaming API path until ctx or the connection ends. An error ends the sequence.
func Stream[T any](ctx context.Context, c *Client, path string, q url.Values) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		var zero T
		resp, err := c.send(ctx, http.MethodGet, path, q, nil)
		if err != nil {
			yield(zero, err)
			return
		}
		defer resp.Body.Close()
		gone := c.unreachable(fmt.Errorf("no answer for %v", streamIdleTimeout))
		quiet := time.AfterFunc(streamIdleTimeout, func() { cancel(gone) })
		defer quiet.Stop()
		for v, err := range api.Lines[T](resp.Body, "the daemon", func() { quiet.Reset(streamIdleTimeout) }) {
			if err != nil && context.Cause(ctx) == gone {
				err = gone
			}
			if !yield(v, err) {
				return
			}
		}
	}
}
