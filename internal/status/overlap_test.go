package status_test

import (
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// TestOverlapIsNoFault: in a move that overlaps every node shows the service on one node at any
// moment, and has no more to say than a notice while connections drain.
func TestOverlapIsNoFault(t *testing.T) {
	c := newCluster(t, 20*time.Second, "service web overlap=2s pref=n1:200")
	c.do("do n1 move web n2")
	words := map[string]bool{}
	for range 300 {
		c.after(10 * time.Millisecond)
		for _, at := range []string{"n1", "n2", "n3"} {
			if got := c.where(at, "web"); got != "running n1" && got != "running n2" {
				t.Fatalf("on %s: %s", at, got)
			}
			s := c.see(at)
			for _, p := range diagnosis.Problems(&s) {
				if p.Severity != api.Notice {
					t.Fatalf("on %s: %+v", at, p)
				}
				words["notice"] = words["notice"] || strings.Contains(p.Text, "open connections")
			}
			for _, i := range s.Services[0].Instances {
				words[i.Title()+" "+i.Word()] = true
			}
		}
	}
	for _, want := range []string{"notice", "n1 draining", "n2 prepared", "n1 hands over", "n2 runs", "n1 ready"} {
		if !words[want] {
			t.Errorf("nobody said %q: %v", want, words)
		}
	}
}

// TestOverlapCalledOff: no node mistakes the successor for a second holder meanwhile.
func TestOverlapCalledOff(t *testing.T) {
	c := newCluster(t, 20*time.Second, "service web overlap=2s pref=n1:200")
	c.do("do n1 move web n2")
	c.after(time.Second)
	c.do("do n1 move web n1")
	for range 500 {
		c.after(time.Millisecond)
		for _, at := range []string{"n1", "n2", "n3"} {
			if got := c.where(at, "web"); got != "running n1" {
				t.Fatalf("on %s: %s", at, got)
			}
		}
	}
}
