package health

import (
	"testing"
	"testing/synctest"

	"srr/internal/service"
)

// oneStreak stores the streak of a single service.
type oneStreak struct{ Streak }

func (o *oneStreak) Load(string) Streak      { return o.Streak }
func (o *oneStreak) Save(_ string, s Streak) { o.Streak = s }

func TestNewSchedulerContinuesTheStreak(t *testing.T) {
	const up, down, unknown = service.Up, service.Down, service.Unknown
	for name, c := range map[string]struct {
		before []service.Health
		want   string // the report of the next scheduler's first check, which fails
	}{
		"failures count":                {[]service.Health{up, down}, "unknown|down 2 of 3: down"},
		"they reach the verdict":        {[]service.Health{up, down, down}, "down|down"},
		"a success ends the streak":     {[]service.Health{down, up}, "unknown|down 1 of 3: down"},
		"a verdict ends the streak":     {[]service.Health{down, down, down}, "unknown|down 1 of 3: down"},
		"an unknown result is left out": {[]service.Health{up, down, unknown}, "unknown|down 2 of 3: down"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newProbe(c.before[0])
				cfg := every(p)
				cfg.Fall = 3
				cfg.Streaks = &oneStreak{}
				first := NewScheduler(1, func(Report) {})
				first.Set(map[string]Config{"web": cfg})
				for _, h := range c.before[1:] {
					synctest.Wait()
					p.answer(h)
					first.Now("web")
				}
				synctest.Wait()
				first.Close()

				var out sink
				p.answer(down)
				next := NewScheduler(2, out.take)
				defer next.Close()
				next.Set(map[string]Config{"web": cfg})
				out.expect(t, c.want)
			})
		})
	}
}
