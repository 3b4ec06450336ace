package hostroute

import (
	"context"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/routing"
)

// busy is a bgpd that takes 3.5 s for each answer.
type busy struct {
	*router
	is atomic.Bool
}

func (b *busy) Show(ctx context.Context, daemon, command string) ([]byte, error) {
	if b.is.Load() {
		select {
		case <-time.After(3500 * time.Millisecond):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return b.router.Show(ctx, daemon, command)
}

// The test is the loop, which calls Set when it is woken.
func TestLeavingEndsBesideABusyDaemon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, k := &busy{router: &router{sends: true}}, &kernel{map[netip.Addr]bool{}}
		a := New(k, r, true, slog.New(slog.DiscardHandler))
		go a.Run(t.Context(), func() {})
		a.Set([]routing.Want{announced})
		synctest.Wait()
		r.is.Store(true)
		a.Set([]routing.Want{succeeded})
		<-time.After(leaveFor)
		if news, _ := a.Renew(); news {
			a.Set([]routing.Want{prepared})
		}
		if k.onLo[a4] {
			t.Error("the address of a stopped service stays on lo")
		}
	})
}
