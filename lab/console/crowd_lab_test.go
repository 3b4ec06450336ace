//go:build lab && crowd

package console

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"srr/internal/console/watchertest"
	"srr/internal/identity"
	"srr/lab"
	"srr/lab/cluster"
)

// The crowd: many services, and many browsers that look at them.
const (
	crowdServices = 500
	crowdWatchers = 200
	// crowdRounds repeats the three measurements in turn, because one says little: without watchers, with watchers on
	// another node, and on this one.
	crowdRounds = 3
)

// newCrowd is a cluster of three nodes with many address-only services, all on n1 at first, and a service web for the
// requests to the event loop.
func newCrowd(t *testing.T) *fixture {
	f := newLab(t, "two", "bfd20", 19*time.Minute)
	c := cluster.Config{Restart: 100 * time.Millisecond, Signatures: "require"}
	on := cluster.Preferences{"n1": 300, "n2": 200, "n3": 100}
	for i := range crowdServices {
		name := "vip" + strconv.Itoa(i)
		if i == 0 {
			name = "web"
		}
		c.Services = append(c.Services, cluster.Service{Name: name, On: on, Settings: []string{fmt.Sprintf("addresses: [%s]", lab.ServiceAddr(i))}})
	}
	f.start(c)
	f.Must(f.k.WaitOn(f.Ctx, "web", "n1"))
	return f
}

// watch opens the overview of a node in many browsers, from four addresses, and waits until each has the page. They run
// at low priority: real browsers would be on other machines.
func (f *fixture) watch(host string) *watchertest.Watchers {
	f.Helper()
	o := watchertest.Order{URL: f.console(host), View: "/", Server: "localhost", Count: crowdWatchers}
	for i := range 4 {
		o.From = append(o.From, source(i))
	}
	f.Must(o.As(f.pki.CA.Certificate, f.pki.User("anna", identity.Viewer)))
	all := watchertest.Start(f, o, "nsenter", "--net="+f.Lab.NodeNamespace("cl"), "nice", "-n", "19")
	all.Wait()
	return all
}

// cpuTime is the CPU time that srrd on a host has used so far.
func (f *fixture) cpuTime(host string) time.Duration {
	f.Helper()
	p, ok := f.Lab.DaemonProcess(host)
	if !ok {
		f.Fatalf("srrd does not run on %s", host)
	}
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.PID))
	f.Must(err)
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+2:]))
	user, err := strconv.Atoi(fields[11])
	f.Must(err)
	system, err := strconv.Atoi(fields[12])
	f.Must(err)
	return time.Duration(user+system) * 10 * time.Millisecond // USER_HZ
}

// cpuShare measures the fraction of a CPU that srrd on a host uses over a period.
func (f *fixture) cpuShare(host string, length time.Duration) float64 {
	f.Helper()
	before, began := f.cpuTime(host), time.Now()
	select {
	case <-f.Ctx.Done():
		f.Fatal(f.Ctx.Err())
	case <-time.After(length):
	}
	return 100 * float64(f.cpuTime(host)-before) / float64(time.Since(began))
}

// failover turns n1 off, measures n2 until everything runs there, and brings n1 back
// with everything on it.
func (f *fixture) failover() (got failover) {
	f.Helper()
	ctx, cancel := context.WithCancel(f.Ctx)
	measured := make(chan lag, 1)
	go func() { measured <- f.loopLagUntil(ctx, "n2") }()
	began, before := time.Now(), f.cpuTime("n2")
	f.Must(f.Lab.PowerOff("n1"))
	last := "vip" + strconv.Itoa(crowdServices-1)
	f.Must(f.k.WaitOn(f.Ctx, last, "n2"))
	f.Must(f.k.WaitOn(f.Ctx, "web", "n2"))
	got.took, got.used = time.Since(began), f.cpuTime("n2")-before
	cancel()
	got.loop = <-measured
	f.Must(f.Lab.PowerOn("n1"))
	f.Must(f.k.WaitOn(f.Ctx, "web", "n1"))
	f.Must(f.k.Settled(f.Ctx))
	return got
}

// failover has the measurements of one failover.
type failover struct {
	took, used time.Duration // used: CPU time of srrd
	loop       lag
}

func (o failover) String() string {
	return fmt.Sprintf("failover within %v, %v of a processor, the loop: %s", o.took.Round(time.Millisecond), o.used, o.loop)
}

// TestCrowd: 200 browsers that watch 500 signed services take a small part of a CPU at rest, and do not delay the
// failover of all services.
func TestCrowd(t *testing.T) {
	f := newCrowd(t)
	for i := range 4 {
		_, err := f.Lab.Exec(f.Ctx, "cl", "ip", "addr", "add", source(i).String()+"/32", "dev", "eth0")
		f.Must(err)
	}
	for range crowdRounds {
		alone := f.cpuShare("n2", 5*time.Second)
		t.Logf("alone: %.1f %% of a processor at rest; %s", alone, f.failover())
		// All nodes of the lab share the CPUs. The difference from watchers of another node is the cost of n2's own.
		c := f.watch("n3")
		t.Logf("%d watch n3: %.1f %%; %s", crowdWatchers, f.cpuShare("n2", 5*time.Second), f.failover())
		c.Leave()
		c = f.watch("n2")
		watched := f.cpuShare("n2", 5*time.Second)
		loud := f.failover()
		t.Logf("watched by %d: %.1f %%; %s; the page changed %d times for everybody", crowdWatchers, watched, loud, c.Rounds())
		c.Leave()
		if watched-alone > 10 {
			t.Errorf("those who watch take %.1f %% of a processor", watched-alone)
		}
		if loud.loop.max > time.Second { // a longer stall would make the node distrust its own state
			t.Errorf("the loop was late by %s", loud.loop.max)
		}
	}
}
