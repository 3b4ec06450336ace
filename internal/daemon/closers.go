package daemon

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"time"
)

// closers release resources in reverse order.
type closers []closer

type closer struct {
	name string
	do   func(context.Context) error
}

const closeTimeout = 3 * time.Second

func (c *closers) add(name string, do func() error) {
	c.addContext(name, func(context.Context) error { return do() })
}

func (c *closers) addContext(name string, do func(context.Context) error) {
	*c = append(*c, closer{name, do})
}

func (c *closers) close(log *slog.Logger) {
	for i := len(*c) - 1; i >= 0; i-- {
		ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
		if err := (*c)[i].do(ctx); err != nil && !errors.Is(err, net.ErrClosed) && !errors.Is(err, os.ErrClosed) {
			log.Warn("close", "what", (*c)[i].name, "err", err)
		}
		cancel()
	}
	*c = nil
}
