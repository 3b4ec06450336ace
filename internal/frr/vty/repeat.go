package vty

import (
	"context"
	"time"
)

// Repeat runs one command again and again in one session, which costs half of what sessions of their own do. After each
// answer it waits for as long as next says; a negative pause ends it. next receives the time when the command was sent.
// An error is that of the session, or of the context.
func (c *Client) Repeat(ctx context.Context, daemon, command string, next func(sent time.Time, out []byte) (pause time.Duration)) error {
	conn, err := c.connect(ctx, daemon)
	if err != nil {
		return err
	}
	s := newSession(ctx, conn, daemon, c.opt.MaxOutput)
	defer s.close()
	run := func(command string) ([]byte, error) {
		_ = conn.SetDeadline(time.Now().Add(c.opt.Timeout))
		if err := ctx.Err(); err != nil { // whose own deadline may just have been overwritten
			return nil, err
		}
		return s.run(command)
	}
	if _, err := run("enable"); err != nil {
		return err
	}
	for {
		sent := time.Now()
		out, err := run(command)
		if err != nil {
			return err
		}
		pause := next(sent, out)
		if pause < 0 {
			return nil
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
