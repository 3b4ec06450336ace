package health

import (
	"context"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/service"
)

// stalling is a check whose first run stops this process beyond the timeout.
type stalling struct{ runs int }

func (s *stalling) Check(ctx context.Context) Result {
	s.runs++
	if s.runs > 1 {
		return Upf("responds")
	}
	if err := exec.Command("sh", "-c", `kill -STOP $0; sleep 0.6; kill -CONT $0`, strconv.Itoa(os.Getpid())).Run(); err != nil {
		return Unknownf("%v", err)
	}
	return FromError(ctx, ctx.Err())
}

func TestCheckIsRepeatedAfterAStall(t *testing.T) {
	if r := measure(t.Context(), &stalling{}, 300*time.Millisecond); r.Last.Health != service.Up {
		t.Errorf("%+v", r)
	}
}

// A long interval does not delay the verdict that only the tolerance holds back.
func TestTimeoutsCountAfterTheTolerance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out sink
		s := NewScheduler(1, out.take)
		defer s.Close()
		p := newProbe(service.Up)
		cfg := Config{Check: p, Interval: 24 * time.Hour, Timeout: time.Second}
		cfg.Tolerance = 5 * time.Second
		s.Set(map[string]Config{"web": cfg})
		out.expect(t, "up|up")
		p.take(time.Hour)
		s.Now("web")
		time.Sleep(6900 * time.Millisecond)
		out.expect(t, "up|within the tolerance: no answer in time")
		time.Sleep(200 * time.Millisecond)
		out.expect(t, "down|no answer in time")
	})
}

// A check that would begin just before the tolerance has passed does not hold up the one that decides.
func TestVerdictFollowsTheToleranceByOneTimeout(t *testing.T) {
	for tolerance := 4 * time.Second; tolerance < 8*time.Second; tolerance += 500 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			var out sink
			s := NewScheduler(1, out.take)
			defer s.Close()
			p := newProbe(service.Up)
			p.takes = time.Hour
			cfg := Config{Check: p, Interval: time.Second, Timeout: 3 * time.Second}
			cfg.Tolerance = tolerance
			s.Set(map[string]Config{"web": cfg})
			time.Sleep(2*cfg.Timeout + tolerance)
			synctest.Wait()
			if got := out.last["web"].Health; got != service.Down {
				t.Errorf("with a tolerance of %s the verdict is %s, want down", tolerance, got)
			}
		})
	}
}

// Clients wait for a leader's check, so none is skipped.
func TestLeaderIsCheckedDuringTheTolerance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out sink
		s := NewScheduler(1, out.take)
		defer s.Close()
		p := newProbe(service.Up)
		p.takes = time.Hour
		cfg := Config{Check: p, Interval: time.Second, Timeout: 10 * time.Second}
		cfg.Tolerance = 10 * time.Second
		cfg.Leader = true
		s.Set(map[string]Config{"db": cfg})
		time.Sleep(cfg.Timeout / 2)
		p.take(0)
		time.Sleep(cfg.Timeout/2 + cfg.Interval)
		synctest.Wait()
		if got := out.last["db"].Health; got != service.Up {
			t.Errorf("an interval after the timeout the verdict is %s, want up", got)
		}
	})
}
