//go:build lab

package systemd

import (
	"context"
	"math"
	"os"
	"strings"
	"testing"
	"time"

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

// listening starts a socket and its service, and returns their agents.
func (b *bench) listening(name string, isStrict bool, lines ...string) (socket, program *Agent) {
	b.t.Helper()
	program = b.unit(name+".service", lines...)
	b.write(name+".socket", "[Socket]\nListenStream=/run/"+name+".sock\n")
	socket = b.agent(name + ".socket")
	socket.SparesJobs = func() bool { return !isStrict }
	b.call(socket, service.Start, service.OK, false, "")
	systemctl(b.t, "start", program.unit)
	return socket, program
}

func TestServiceOfASocketKeepsItsStopTimeout(t *testing.T) {
	b := newBench(t)
	for name, c := range map[string]struct{ isStrict, kills, wantSaved bool }{
		"patient": {wantSaved: true},
		"leased":  {isStrict: true},
		"killing": {kills: true},
	} {
		saved := "/run/" + name + ".saved"
		saveTime := "1000"
		if c.wantSaved {
			saveTime = "2"
		}
		socket, _ := b.listening(name, c.isStrict, sleeps, "ExecStop=sh -c 'sleep "+saveTime+" && touch "+saved+"'")
		req := agent.Request{Primitive: service.Stop, Timeout: time.Second, KillsTriggered: c.kills}
		if res := socket.Call(t.Context(), req); !res.Verified {
			t.Errorf("%s: %+v, want a verified stop", name, res)
		}
		if _, err := os.Stat(saved); (err == nil) != c.wantSaved {
			t.Errorf("%s: the program has saved its data: %t, want %t", name, err == nil, c.wantSaved)
		}
	}
}

func TestRestartOfASocketReportsTheStopOfItsService(t *testing.T) {
	b := newBench(t)
	for name, c := range map[string]struct {
		unit        string
		kills, want bool
	}{
		"triggered": {want: true},
		"killed":    {kills: true},
		"requiring": {unit: "[Unit]\nRequires=requiring.socket"},
	} {
		socket, _ := b.listening(name, false, sleeps, c.unit)
		isReported := false
		req := agent.Request{Primitive: service.Restart, Timeout: time.Minute, KillsTriggered: c.kills}
		req.StoppingTriggered = func() { isReported = true }
		if res := socket.Call(t.Context(), req); res.Outcome != service.OK {
			t.Errorf("%s: %+v, want the restart to succeed", name, res)
		}
		if isReported != c.want {
			t.Errorf("%s: the stop is reported: %t, want %t", name, isReported, c.want)
		}
	}
}

func TestStopOfASocketOutlastsAStopOfItsService(t *testing.T) {
	b := newBench(t)
	socket, program := b.listening("stopping", false, sleeps, "ExecStop=sleep 3")
	systemctl(t, "stop", "--no-block", program.unit) // as in a recovery that has been given up
	res := socket.Call(t.Context(), agent.Request{Primitive: service.Stop, Timeout: time.Second})
	if res.Outcome != service.OK {
		t.Errorf("%+v, want the stop to succeed", res)
	}
}

func TestServiceOfASocketKeepsItsKillMode(t *testing.T) {
	b := newBench(t)
	for name, isStrict := range map[string]bool{"sessions": false, "strict-sessions": true} {
		socket, program := b.listening(name, isStrict, sleeps, "KillMode=process", "ExecStartPost=sh -c 'sleep 1000 &'")
		b.call(socket, service.Stop, service.OK, true, "")
		b.probe(socket, false)
		b.probe(program, !isStrict)
	}
}

// runningJob starts a timer, and returns when its job is reported to run.
func (b *bench) runningJob(name string, isStrict bool, lines ...string) (timer, job *Agent) {
	b.t.Helper()
	job = b.unit(name+".service", append([]string{"Type=oneshot"}, lines...)...)
	b.write(name+".timer", "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\n")
	timer = b.agent(name + ".timer")
	timer.SparesJobs = func() bool { return !isStrict }
	b.call(timer, service.Start, service.OK, false, "")
	eventually(b.t, "the job does not begin", func() bool {
		s, _ := b.bus.state(b.t.Context(), job.unit)
		return s.mainPID != 0
	})
	ctx, cancel := context.WithTimeout(b.t.Context(), b.timeout)
	defer cancel()
	jobs := &jobWatch{report: func(service.Job) { cancel() }}
	timer.follow(ctx, jobs)
	if jobs.job != service.JobRuns {
		b.t.Fatalf("%s: the job is reported as %v, want it running", name, jobs.job)
	}
	return timer, job
}

func TestStopWaitsForAJob(t *testing.T) {
	b := newBench(t)
	timer, _ := b.runningJob("awaited", true, "ExecStart=sh -c 'while systemctl -q is-active awaited.timer; do sleep .1; done'",
		"ExecStart=sleep .3", "ExecStart=touch /run/awaited", "[Unit]", "PartOf=awaited.timer")
	if err := Validate(t.Context(), timer.unit, true, nil); err != nil {
		t.Errorf("%v, want a strict timer to be accepted", err)
	}
	if res := timer.Call(t.Context(), agent.Request{Primitive: service.Stop, Timeout: b.timeout, JobTimeout: b.timeout}); !res.Verified {
		t.Errorf("%+v, want a verified stop", res)
	}
	if _, err := os.Stat("/run/awaited"); err != nil {
		t.Errorf("%v, want the job to have finished", err)
	}
}

// TestWhichStopEndsAJob: the job's ExecStopPost= fails, which is no cleanup of the service.
func TestWhichStopEndsAJob(t *testing.T) {
	for name, c := range map[string]struct{ isStrict, byOperator, survives bool }{
		"failover": {survives: true},
		"operator": {byOperator: true},
		"strict":   {isStrict: true},
	} {
		b := newBench(t)
		timer, job := b.runningJob("job-"+name, c.isStrict, sleeps, "ExecStopPost=false")
		if res := timer.Call(t.Context(), agent.Request{Primitive: service.Stop, Timeout: b.timeout, EndsJob: c.byOperator}); !res.Verified {
			t.Errorf("%s: %+v, want a verified stop", name, res)
		}
		b.probe(job, c.survives)
		b.probe(timer, false)
	}
}

// TestWhichSimpleUnitDelaysAMove: the unit never ends, and only its trigger can tell that it is a daemon.
func TestWhichSimpleUnitDelaysAMove(t *testing.T) {
	const timer = "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\n"
	for unit, c := range map[string]struct {
		text string
		want service.Job
	}{
		"delayed.timer":  {timer, service.NoJob},
		"gated.path":     {"[Path]\nPathExists=/run\n", service.NoJob},
		"calendar.timer": {timer + "OnCalendar=daily\n", service.JobRuns},
		"interval.timer": {timer + "OnUnitInactiveSec=1h\n", service.JobRuns},
		"spool.path":     {"[Path]\nDirectoryNotEmpty=/run\n", service.JobRuns},
	} {
		b := newBench(t)
		name, _, _ := strings.Cut(unit, ".")
		program := b.unit(name+".service", sleeps, "[Unit]", "PartOf="+unit)
		b.write(unit, c.text)
		a := b.agent(unit)
		b.call(a, service.Start, service.OK, false, "")
		eventually(t, "the program does not start", func() bool {
			s, _ := b.bus.state(t.Context(), program.unit)
			return s.up()
		})
		m, err := a.members(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		jobs := &jobWatch{report: func(service.Job) {}}
		jobs.observe(m.awaited(false))
		if jobs.job != c.want {
			t.Fatalf("%s: the job is reported as %v, want %v", unit, jobs.job, c.want)
		}
		stop := agent.Request{Primitive: service.Stop, Timeout: b.timeout}
		if c.want == service.NoJob {
			stop.JobTimeout = math.MaxInt64
		}
		if res := a.Call(t.Context(), stop); !res.Verified {
			t.Errorf("%s: %+v, want a verified stop", unit, res)
		}
		b.probe(program, false)
	}
}
