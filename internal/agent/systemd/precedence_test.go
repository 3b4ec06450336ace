package systemd

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestYield(t *testing.T) {
	for name, c := range map[string]struct{ lasts, timeout, want time.Duration }{
		"until the request ends":   {5 * time.Second, time.Hour, 5 * time.Second},
		"to a request that hangs":  {time.Hour, time.Hour, maxPrecedence},
		"until the caller's limit": {time.Hour, 3 * time.Second, 3 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			var p precedence
			time.AfterFunc(c.lasts, p.take())
			time.AfterFunc(time.Second, func() { p.take() }) // a later request, which never ends
			ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
			defer cancel()
			began := time.Now()
			p.yield(ctx)
			if waited := time.Since(began); waited != c.want {
				t.Errorf("%s: waited %v, want %v", name, waited, c.want)
			}
		})
	}
}
