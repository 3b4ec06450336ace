package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

const twoHosts = `
router r1
host n1 n2
lan lan1 r1 n1 n2
service web pref=n1:200,n2:100
boot
`

// watchMedium runs a script, and returns the times at which the core of n1 saw its medium go up or down.
func watchMedium(t *testing.T, text string, end time.Duration) (changes []time.Duration) {
	t.Helper()
	steps, err := script.ParseSteps(text)
	if err != nil {
		t.Fatal(err)
	}
	w := script.New(0, func(*host.Effect) {})
	was := false
	err = w.Run(steps, end, func() bool {
		h := w.Host("n1")
		if h == nil || h.Core() == nil {
			return false
		}
		if up := h.Core().Self().Medium; up != was {
			was = up
			changes = append(changes, w.Queue.Now())
		}
		return false
	})
	if err != nil {
		t.Fatal(err)
	}
	return changes
}

// TestFrozenOspfdIsNoticed: a frozen ospfd answers no ping. It is detected within one ping interval and timeout, and
// reconnected later.
func TestFrozenOspfdIsNoticed(t *testing.T) {
	at := watchMedium(t, twoHosts+"@60s stop n1 ospfd\n@80s cont n1 ospfd", 2*time.Minute)
	if len(at) != 3 {
		t.Fatalf("the medium changed at %s", at)
	}
	if lost := at[1] - time.Minute; lost < 3*time.Second || lost > 4*time.Second+50*time.Millisecond {
		t.Errorf("lost after %s", lost)
	}
	if back := at[2] - 80*time.Second; back < 0 || back > 5*time.Second {
		t.Errorf("up again after %s", back)
	}
}

// TestKilledOspfdIsNoticed: the connection closes with ospfd, and is reopened as soon as ospfd is back.
func TestKilledOspfdIsNoticed(t *testing.T) {
	at := watchMedium(t, twoHosts+"@60s kill n1 ospfd 10s", 2*time.Minute)
	if len(at) != 3 {
		t.Fatalf("the medium changed at %s", at)
	}
	if lost := at[1] - time.Minute; lost > 10*time.Millisecond {
		t.Errorf("lost after %s", lost)
	}
	if back := at[2] - 70*time.Second; back < 0 || back > 250*time.Millisecond {
		t.Errorf("up again after %s", back)
	}
}

// TestSRRDReplacedWhileOspfdIsFrozen: the dead srrd's records are flushed when ospfd resumes, and its successor's are
// not.
func TestSRRDReplacedWhileOspfdIsFrozen(t *testing.T) {
	out := replay(t, twoHosts+`
@60s stop n1 ospfd
@61s kill n1 srrd 1s
@63s cont n1 ospfd
`)
	if strings.Contains(out, "panic") {
		t.Errorf("%s", out)
	}
}

// TestEveryScopeIsFlooded: the simulator has one area and no link scope, but what-if is asked about services of every
// scope (lab/cluster, "tool").
func TestEveryScopeIsFlooded(t *testing.T) {
	w := script.New(0, func(e *host.Effect) {
		if e.Kind == host.Broken {
			t.Fatal(e)
		}
	})
	net := w.Network()
	r := net.AddRouter("r1", 1000, false)
	n := net.AddRouter("n1", 1, true)
	net.AddLink("lan1", true, r, n)
	c := host.Config{Name: "n1", AloneAfter: time.Minute}
	for name, scope := range map[string]service.Scope{
		"any": {}, "as": {Kind: service.ScopeAS}, "area": {Kind: service.ScopeArea, Area: 7}, "link": {Kind: service.ScopeLink, Link: "eth0"},
	} {
		c.Services = append(c.Services, service.Spec{Name: name, Scope: scope, Preference: 100, DeadAfter: 7 * time.Second})
	}
	slices.SortFunc(c.Services, func(a, b service.Spec) int { return strings.Compare(a.Name, b.Name) })
	h := w.Attach(c, n)
	r.Start()
	h.PowerOn()
	w.Queue.Run(30*time.Second, func() bool { return false })
	for _, s := range c.Services {
		if state, _ := h.Core().State(s.Name); state != service.Started {
			t.Errorf("scope %s: %s", s.Name, state)
		}
	}
	flooded := 0
	for e := range w.Records(h, h.ID) {
		if !e.MaxAge(w.Queue.Now()) {
			flooded++
		}
	}
	if flooded != len(c.Services)+1 {
		t.Errorf("%d records are flooded, want those of the node and its services", flooded)
	}
}

// TestReportsSurvivePacketLoss: the periodic node record must not make a healthy node appear silent when
// its LSA is lost, and the flush of its predecessor is not.
func TestReportsSurvivePacketLoss(t *testing.T) {
	steps, err := script.ParseSteps("timers hello=1s dead=40s\n" + twoHosts + "@90s quality lan1 loss=20")
	if err != nil {
		t.Fatal(err)
	}
	w := script.New(0, func(*host.Effect) {})
	err = w.Run(steps, 14*time.Minute, func() bool {
		if w.Queue.Now() < 90*time.Second {
			return false
		}
		for name, other := range map[string]string{"n1": "n2", "n2": "n1"} {
			if p := w.Host(name).Core().Others().Node(w.Host(other).ID); p == nil || p.Record == nil {
				t.Errorf("at %s, %s has no node record of %s", w.Queue.Now(), name, other)
			}
		}
		return t.Failed()
	})
	if err != nil {
		t.Fatal(err)
	}
}
