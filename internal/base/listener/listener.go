// Package listener ties a listener to a context.
package listener

import (
	"context"
	"io"
	"sync"
)

// CloseWith closes the listener when the context ends. The returned function closes it now, and returns when its
// address is free.
//
// Calling Close twice does not achieve that: the first call wakes Accept before it releases the socket, and the second
// returns at once.
func CloseWith(ctx context.Context, l io.Closer) (closeNow func()) {
	closeOnce := sync.OnceFunc(func() { l.Close() })
	stop := context.AfterFunc(ctx, closeOnce)
	return func() {
		stop()
		closeOnce()
	}
}
