package clock

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func TestTimeoutExpiresOnTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ctx, cancel := WithTimeout(t.Context(), 1234*time.Millisecond)
		defer cancel()
		<-ctx.Done()
		if took := time.Since(began); took != 1234*time.Millisecond || !errors.Is(ctx.Err(), context.DeadlineExceeded) {
			t.Errorf("%v after %v", ctx.Err(), took)
		}
		ctx, cancel = WithTimeout(t.Context(), time.Second)
		cancel()
		if !errors.Is(ctx.Err(), context.Canceled) {
			t.Errorf("cancelled: %v", ctx.Err())
		}
	})
}

func TestTimeoutDoesNotCountAStall(t *testing.T) {
	const limit, stall = time.Second, 1200 * time.Millisecond
	began := time.Now()
	ctx, cancel := WithTimeout(t.Context(), limit)
	defer cancel()
	if err := exec.Command("sh", "-c", `kill -STOP $0; sleep 1.2; kill -CONT $0`, strconv.Itoa(os.Getpid())).Run(); err != nil {
		t.Fatal(err)
	}
	<-ctx.Done()
	if took := time.Since(began); took < limit+stall/2 {
		t.Errorf("it expired after %v, of which this process was stopped for %v", took, stall)
	}
}

// TestTimeoutExtensions: each stall takes up a whole wait, so the work gets no time before the stalls end.
func TestTimeoutExtensions(t *testing.T) {
	const limit = 2 * time.Second
	for _, c := range []struct {
		name          string
		stalled, want time.Duration
	}{
		{name: "no stall", want: limit},
		{name: "five stalls leave the whole limit", stalled: 5 * limit, want: 6 * limit},
		{name: "endless stalls", stalled: time.Hour, want: 6 * limit},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			awaitExtended(t.Context(), began.Add(limit), func() time.Duration { return min(time.Since(began), c.stalled) })
			if took := time.Since(began); took != c.want {
				t.Errorf("%s: the timeout expired after %v, want %v", c.name, took, c.want)
			}
		})
	}
}
