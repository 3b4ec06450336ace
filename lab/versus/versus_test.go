package versus

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"srr/lab/probe"
)

func TestFailures(t *testing.T) {
	const key, s = "n1 INSTANCE vip", time.Second
	played := func(notified string, first, second time.Duration) outcome {
		return outcome{outages: outages{{first}, {second}}, notified: notifications{key: notified}}
	}
	declared := exception{longer: s, notified: notifications{key: "FAULT"}}
	for name, c := range map[string]struct {
		srr    outcome
		except exception
		want   string
	}{
		"one interval longer":     {srr: played("MASTER", 7*s, 2*s)},
		"more than that":          {srr: played("MASTER", 7*s+time.Millisecond, 0), want: "step 1"},
		"shorter in another step": {srr: played("MASTER", 0, 3*s), want: "step 2"},
		"another notification":    {srr: played("MASTER BACKUP", 0, 0), want: "notifications of " + key},
		"no notification":         {srr: outcome{outages: outages{{0}, {0}}}, want: "notifications of " + key},
		"as declared":             {srr: played("FAULT", 8*s, 0), except: declared},
		"longer than declared":    {srr: played("FAULT", 9*s, 0), except: declared, want: "step 1"},
		"not as declared":         {srr: played("BACKUP", 0, 0), except: declared, want: "notifications of " + key},
		"not played":              {srr: outcome{err: errors.New("refused")}, except: declared, want: "SRR: refused"},
	} {
		r := result{&scenario{conf: tracked("interval 2", ""), steps: make([]step, 2), except: c.except}, played("MASTER", 5*s, 0), c.srr}
		if got := strings.Join(r.failures(), "\n"); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: failures %q, want %q", name, got, c.want)
		}
	}
}

func TestOutageBetween(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	var gaps []probe.Gap
	for _, start := range []int64{0, 9, 14, 19, 30} {
		gaps = append(gaps, probe.Gap{Start: at(start), Took: 3 * time.Second})
	}
	if got := outageBetween(gaps, at(10), at(20)); got != (2+3+1)*time.Second {
		t.Errorf("outage %v, want 6s", got)
	}
}

func TestExceptionsAreInTheManual(t *testing.T) {
	page, err := os.ReadFile("../../docs/keepalived.md")
	if err != nil {
		t.Fatal(err)
	}
	manual := strings.Join(strings.Fields(string(page)), " ")
	for _, s := range scenarios {
		e := s.except
		if (e.longer != 0 || e.notified != nil) && (e.reason == "" || !strings.Contains(manual, e.reason)) {
			t.Errorf("%s: docs/keepalived.md does not give the reason %q", s.name, e.reason)
		}
	}
}

func TestPauseFailures(t *testing.T) {
	const backup, master = "BACKUP(100)", " MASTER(100)"
	taken := pause{moves: 1, silent: true}
	for name, c := range map[string]struct {
		pause    pause
		n1, n2   string // notifications after those of the start
		effects  effects
		failures string
	}{
		"untouched":      {effects: effects{holders: []string{"n1"}, announcements: 2}},
		"restarted":      {n1: " " + backup + master, effects: effects{holders: []string{"n1"}}, failures: "moves 0, restarts 1"},
		"there and back": {n1: " " + backup + master, n2: master + " " + backup, effects: effects{holders: []string{"n1"}}, failures: "moves 2, restarts 0"},
		"srrd has ended": {effects: effects{holders: []string{"n1"}, ended: []string{"n2"}}, failures: "ended on n2"},
		"may move":       {pause: pause{mayMove: true}, n2: master, effects: effects{holders: []string{"n2"}}},
		"taken":          {pause: taken, n2: master, effects: effects{holders: []string{"n2"}}},
		"on both":        {pause: taken, n2: master, effects: effects{holders: []string{"n1", "n2"}}, failures: "address on [n1 n2]"},
		"announced":      {pause: taken, n2: master, effects: effects{holders: []string{"n2"}, announcements: 1}, failures: "n1 sent 1 ARP"},
	} {
		c.effects.moves, c.effects.restarts = notifications{"n1 INSTANCE vip": backup + master + c.n1, "n2 INSTANCE vip": backup + c.n2}.transitions()
		r := result{scenario: &scenario{pause: &c.pause}, srr: outcome{effects: c.effects}}
		if got := strings.Join(r.failures(), "\n"); (got == "") != (c.failures == "") || !strings.Contains(got, c.failures) {
			t.Errorf("%s: failures %q, want %q", name, got, c.failures)
		}
	}
}
