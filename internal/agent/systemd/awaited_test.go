package systemd

import (
	"testing"
	"time"

	"srr/internal/service"
)

func TestWhichLongRunDelaysAMove(t *testing.T) {
	units := []string{"a.service"}
	for name, c := range map[string]struct {
		kind, restart string
		parts         []string
		isStrict      bool
		want          service.Job
	}{
		"oneshot":              {"oneshot", "no", units, false, service.JobRuns},
		"part":                 {"simple", "no", units, false, service.NoJob},
		"strict part":          {"simple", "no", units, true, service.NoJob},
		"spared":               {"simple", "no", nil, false, service.NoJob},
		"strict":               {"simple", "no", nil, true, service.JobRuns},
		"strict with Restart=": {"simple", "on-failure", nil, true, service.NoJob},
	} {
		m := members{
			{id: "a.timer", parts: c.parts, triggered: units, recurs: true},
			{id: units[0], kind: c.kind, restart: c.restart, active: "active", activeSince: monotonic() + time.Hour},
		}
		w := &jobWatch{report: func(service.Job) {}}
		again := w.observe(m.awaited(!c.isStrict))
		if w.job != service.JobRuns {
			t.Errorf("%s: a new run is reported as %v, want it running", name, w.job)
		}
		m[1].activeSince = monotonic() - presumedJobTime
		for polls := 0; again && polls < 3; polls++ {
			again = w.observe(m.awaited(!c.isStrict))
		}
		if w.job != c.want {
			t.Errorf("%s: a long run is reported as %v, want %v", name, w.job, c.want)
		}
	}
}
