//go:build lab

package systemd

import (
	"os"
	"sync/atomic"
	"testing"

	"srr/internal/agent"
	"srr/internal/service"
)

func TestServiceOfASocketIsAPart(t *testing.T) {
	b := newBench(t)
	program := b.unit("demand.service", sleeps)
	b.write("demand.socket", "[Socket]\nListenStream=/run/demand.sock\n")
	a := b.agent("demand.socket")
	b.call(a, service.Start, service.OK, false, "")
	for _, p := range []service.Primitive{service.Restart, service.Stop} {
		systemctl(t, "start", program.unit)
		b.call(a, p, service.OK, p == service.Stop, "")
		b.probe(program, false)
	}
}

func TestStopWaitsForAJobOnlyIfAsked(t *testing.T) {
	for name, c := range map[string]struct {
		tie, seconds string
		waits        bool
	}{"awaited": {"PartOf=awaited.timer", "2", true}, "ended": {"", "1000", false}} {
		b := newBench(t)
		job := b.unit(name+".service", "Type=oneshot", "ExecStart=sleep "+c.seconds, "ExecStart=touch /run/"+name, "[Unit]", c.tie)
		b.write(name+".timer", "[Timer]\nOnActiveSec=1ms\nOnUnitInactiveSec=1ms\nAccuracySec=1ms\n")
		a := b.agent(name + ".timer")
		if err := Validate(t.Context(), a.unit, true, nil); err != nil {
			t.Errorf("%s: %v, want a strict timer to be accepted", name, err)
		}
		var runs atomic.Bool
		a.JobChanged = func(j service.Job) { runs.Store(j != service.NoJob) }
		b.call(a, service.Start, service.OK, false, "")
		b.watch(a)
		eventually(t, "the job is not reported", runs.Load)
		req := agent.Request{Primitive: service.Stop, Timeout: b.timeout}
		if c.waits {
			req.JobTimeout = b.timeout
		}
		if res := a.Call(t.Context(), req); !res.Verified {
			t.Errorf("%s: %+v, want a verified stop", name, res)
		}
		b.probe(job, false)
		if _, err := os.Stat("/run/" + name); (err == nil) != c.waits {
			t.Errorf("%s: the result of the job: %v, want it to exist: %t", name, err, c.waits)
		}
	}
}
