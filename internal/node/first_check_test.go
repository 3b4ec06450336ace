package node_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"srr/internal/node"
	"srr/internal/service"
)

// TestFirstChecks: a service whose first checks say down is not announced, not even
// while they are too few to count (fall: 2), and it is asked often enough that its
// first success is noticed within 100 ms, however long that takes.
func TestFirstChecks(t *testing.T) {
	w := newWorld(&strings.Builder{})
	h := w.addHost("n1")
	w.service("web", []string{"check"})
	h.boot()
	w.run(5 * time.Second)
	if s, _ := h.core.State("web"); s != service.Started {
		t.Fatalf("it is %s", s)
	}
	say := func(health, last service.Health) {
		h.step(node.Checked{Service: "web", Health: health, Last: last, Text: "probe"})
	}
	say(service.Unknown, service.Down) // 1 of 2
	for passed := time.Duration(0); passed < 2500*time.Millisecond; {
		every := h.core.Output().Checks["web"].Every
		if every == 0 || every > 100*time.Millisecond {
			t.Fatalf("after %s it is asked every %s", passed, every)
		}
		w.run(every)
		passed += every
		say(service.Down, service.Down)
		if h.routes["web"].Announced {
			t.Fatalf("announced after %s, and no check said up", passed)
		}
	}
	say(service.Up, service.Up)
	if !h.routes["web"].Announced || h.core.Output().Checks["web"].Every != 0 {
		t.Errorf("up, and it is %+v", h.routes["web"])
	}
}

// TestChecksBeginAnew: a service is not checked during a restart in place, so earlier results do not carry over.
// Afterwards it is checked as after a start.
func TestChecksBeginAnew(t *testing.T) {
	w := newWorld(&strings.Builder{})
	h := w.addHost("n1")
	w.service("web", []string{"check"})
	h.boot()
	w.run(5 * time.Second)
	h.step(node.Checked{Service: "web", Health: service.Up, Last: service.Up})
	if c := h.core.Output().Checks["web"]; c.Every != 0 {
		t.Fatalf("it is up, and asked every %s", c.Every)
	}
	h.step(node.Died{Service: "web"})
	if c, ok := h.core.Output().Checks["web"]; ok {
		t.Errorf("it is checked while it is restarted: %+v", c)
	}
	w.run(time.Second)
	if c := h.core.Output().Checks["web"]; c.Every == 0 || !h.routes["web"].Announced {
		t.Errorf("after the restart it is asked %+v, announced %v", c, h.routes["web"].Announced)
	}
}

// TestSameFailureIsNoNews: a check that keeps failing on the last holder, with a different port in each message,
// causes no further events.
func TestSameFailureIsNoNews(t *testing.T) {
	var log strings.Builder
	w := newWorld(&log)
	h := w.addHost("n1")
	w.service("web", []string{"check"})
	h.boot()
	w.run(5 * time.Second)
	h.step(node.Checked{Service: "web", Health: service.Up, Last: service.Up})
	text, lines := "", 0
	for i := range 200 {
		if i == 100 { // recovery attempts are over by now
			lines = strings.Count(log.String(), "\n")
		}
		text = fmt.Sprintf("read from port %d: refused", 40000+i)
		h.step(node.Checked{Service: "web", Health: service.Down, Last: service.Down, Text: text})
		w.run(time.Second)
	}
	if n := strings.Count(log.String(), "\n") - lines; n > 0 {
		t.Errorf("%d lines of the log say the same:\n%s", n, log.String()[max(log.Len()-1000, 0):])
	}
	if alarms := fmt.Sprint(h.core.Alarms()); !strings.Contains(alarms, text) {
		t.Errorf("the newest text is not shown: %s", alarms)
	}
}

// A service that needs a moment to come up, and several checks to count as up (rise: 2), is healthy.
func TestHealthyStartRaisesNoAlarm(t *testing.T) {
	w := newWorld(&strings.Builder{})
	h := w.addHost("n1")
	w.service("web", []string{"check"})
	h.boot()
	w.run(5 * time.Second)
	for _, r := range [][2]service.Health{{service.Unknown, service.Down}, {service.Unknown, service.Up}, {service.Up, service.Up}} {
		h.step(node.Checked{Service: "web", Health: r[0], Last: r[1], Text: "probe"})
		if alarms := h.core.Alarms(); len(alarms) > 0 {
			t.Errorf("after %v: %v", r, alarms)
		}
		if got := h.core.Health("web"); (got == service.Up) != (r[1] == service.Up) {
			t.Errorf("after %v the health is %v", r, got)
		}
	}
}
