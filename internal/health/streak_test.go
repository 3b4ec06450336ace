package health

import (
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/service"
)

// oneStreak stores the streak of a single service.
type oneStreak struct{ Streak }

func (o *oneStreak) Load(string) Streak      { return o.Streak }
func (o *oneStreak) Save(_ string, s Streak) { o.Streak = s }

func TestNewSchedulerContinuesTheStreak(t *testing.T) {
	const fresh = "unknown|down 1 of 3: no answer in time"
	for name, c := range map[string]struct {
		before []string // in the first scheduler, after a success
		next   string   // the first check of the next one
		want   string
	}{
		"a timeout counts":                {[]string{"timeout"}, "timeout", "unknown|down 2 of 3: no answer in time"},
		"timeouts reach the verdict":      {[]string{"timeout", "timeout"}, "timeout", "down|no answer in time"},
		"an unknown result is left out":   {[]string{"timeout", "unknown"}, "timeout", "unknown|down 2 of 3: no answer in time"},
		"a refusal continues no streak":   {[]string{"timeout", "timeout"}, "down", "unknown|down 1 of 3: down"},
		"a refusal begins no streak":      {[]string{"down"}, "timeout", fresh},
		"an old streak has expired":       {[]string{"timeout", "absence"}, "timeout", fresh},
		"a success ends the streak":       {[]string{"timeout", "up"}, "timeout", fresh},
		"a verdict ends the streak":       {[]string{"timeout", "timeout", "timeout"}, "timeout", fresh},
		"a stop ends the streak":          {[]string{"timeout", "stop"}, "timeout", fresh},
		"a start ends the streak":         {[]string{"timeout", "start"}, "timeout", fresh},
		"a start's timeouts are not kept": {[]string{"start", "timeout"}, "timeout", fresh},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newProbe(service.Up)
				cfg := Config{Check: p, Interval: 24 * time.Hour, Timeout: time.Second, Streaks: &oneStreak{}}
				cfg.Fall = 3
				prepare := func(result string) {
					p.answer(map[string]service.Health{"up": service.Up, "down": service.Down}[result])
					p.take(map[string]time.Duration{"timeout": time.Hour}[result])
				}
				first := NewScheduler(1, func(Report) {})
				first.Set(map[string]Config{"web": cfg})
				for _, event := range c.before {
					time.Sleep(2 * cfg.Timeout)
					switch event {
					case "absence":
						first.Close()
						time.Sleep(2 * cfg.Interval)
					case "stop":
						first.Set(nil)
					case "start":
						starting := cfg
						starting.IsStarting = true
						first.Set(map[string]Config{"web": starting})
					default:
						prepare(event)
						first.Now("web")
					}
				}
				time.Sleep(2 * cfg.Timeout)
				first.Close()

				var out sink
				prepare(c.next)
				next := NewScheduler(2, out.take)
				defer next.Close()
				next.Set(map[string]Config{"web": cfg})
				time.Sleep(2 * cfg.Timeout)
				out.expect(t, c.want)
			})
		})
	}
}
