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
