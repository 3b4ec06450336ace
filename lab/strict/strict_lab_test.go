//go:build lab

package strict

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"syscall"
	"testing"
	"time"

	"srr/internal/api"
	"srr/lab"
	"srr/lab/labtest"
	"srr/lab/ledger"
	"srr/lab/poll"
	"srr/lab/trial"
)

func TestMain(m *testing.M) { labtest.Main(m) }

// fixture is a lab with a running Bed.
type fixture struct {
	labtest.Fixture
	*Bed
	daemon lab.Daemon // the daemon that killDaemon has killed
}

func newFixture(t *testing.T, o Options) *fixture {
	t.Helper()
	o.SRRD = cmp.Or(o.SRRD, labtest.Built("srrd"))
	f := labtest.Up(t, labtest.Options{
		Topology: "witness", Timers: timers, Timeout: 14 * time.Minute, Poll: poll.Policy{Timeout: 20 * time.Second, Interval: 50 * time.Millisecond},
	})
	b, err := Start(f.Ctx, f.Lab, o)
	f.Must(err)
	return &fixture{Fixture: f, Bed: b}
}

// lease of these tests.
const lease = 3 * time.Second

// TestHolderStops: whatever happens to the holder, it has stopped before another node starts.
func TestHolderStops(t *testing.T) {
	f := newFixture(t, Options{Lease: lease})
	for _, c := range []struct {
		name        string
		fault, mend func(f *fixture, holder string) error
	}{
		{"power off", (*fixture).powerOff, (*fixture).powerOn},
		{"cut off", (*fixture).cut, (*fixture).join},
		{"cut off, but heard", (*fixture).dropIngress, (*fixture).passIngress},
		{"srrd killed, and not started again", (*fixture).killDaemon, (*fixture).startDaemon},
		{"srrd frozen", (*fixture).hang, (*fixture).thaw},
	} {
		labtest.Run(f, c.name, func(f *fixture) {
			f.Must(errors.Join(f.Lab.WaitReady(f.Ctx), f.Settled(f.Ctx)))
			holder := f.Holder(f.Ctx, Strict)
			since := ledger.Now()
			f.Must(c.fault(f, holder))
			h, err := f.Elsewhere(f.Ctx, Strict, holder)
			h = h.Since(since)
			f.Logf("after the fault %s went on for %v, and %s began after %v: %s", holder, h[0].Last-since, other(holder), h.Last().First-since, h)
			f.Must(errors.Join(err, c.mend(f, holder)))
			f.Must(f.Settled(f.Ctx))
			h, err = f.History(Strict)
			f.Must(err)
			if h.Overlaps() > 0 {
				f.Errorf("it ran twice: %s", h)
			}
		})
	}
}

func (f *fixture) powerOff(host string) error    { return f.Lab.PowerOff(host) }
func (f *fixture) powerOn(host string) error     { return f.Lab.PowerOn(host) }
func (f *fixture) cut(host string) error         { return f.Cut(host, true) }
func (f *fixture) join(host string) error        { return f.Cut(host, false) }
func (f *fixture) dropIngress(host string) error { return f.Lab.Filter(host, "eth0", "ingress", 100) }

func (f *fixture) passIngress(host string) error { return f.Lab.Filter(host, "eth0", "ingress", 0) }
func (f *fixture) freeze(host string) error      { return f.signal(host, syscall.SIGSTOP) }
func (f *fixture) thaw(host string) error        { return f.signal(host, syscall.SIGCONT) }

// hang freezes srrd for a while, and then kills it as systemd's watchdog would.
func (f *fixture) hang(host string) error {
	if err := f.freeze(host); err != nil {
		return err
	}
	time.Sleep(3 * time.Second)
	return f.signal(host, syscall.SIGKILL)
}

// signal waits for the next srrd if there is none just now.
func (f *fixture) signal(host string, sig syscall.Signal) error {
	p := poll.Policy{Timeout: 30 * time.Second, Interval: 20 * time.Millisecond}
	return p.Wait(f.Ctx, "srrd on "+host, func() error { return f.Lab.Signal(host, "srrd", sig) })
}

// killDaemon leaves srrd dead, as systemd does with a unit that is masked.
func (f *fixture) killDaemon(host string) (err error) {
	f.daemon, err = f.Lab.Daemon(host)
	if err != nil {
		return err
	}
	return f.Lab.KillDaemon(host)
}

func (f *fixture) killEnforcer(host string) error {
	for _, p := range f.Lab.PIDs(host) {
		if argv, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", p.PID)); bytes.Contains(argv, []byte("\x00fence-helper\x00")) {
			return p.Signal(syscall.SIGKILL)
		}
	}
	return fmt.Errorf("no enforcer runs on %s", host)
}

func (f *fixture) startDaemon(host string) error { return f.Lab.StartDaemon(host, f.daemon) }

// TestGoesOn: the strict service does not notice that srrd or ospfd is replaced on its node. The
// lease is the default one: without ospfd no voter can be reached, and half of the lease must be
// longer than that.
func TestGoesOn(t *testing.T) {
	f := newFixture(t, Options{Settings: []string{"on-medium-loss: {keep: 10s}"}})
	for _, c := range []struct {
		name string
		do   func(f *fixture, holder string) error
	}{
		{"srrd killed and started again", func(f *fixture, holder string) error { return f.Lab.Signal(holder, "srrd", syscall.SIGKILL) }},
		{"srrd and its enforcer killed, and srrd started again", func(f *fixture, holder string) error {
			return errors.Join(f.killDaemon(holder), f.killEnforcer(holder), f.startDaemon(holder))
		}},
		{"srrctl detach", func(f *fixture, holder string) error {
			c := f.Client(holder)
			defer c.Close()
			_, err := c.Do(f.Ctx, api.Request{Verb: api.Detach})
			return err
		}},
		{"ospfd killed and started again", func(f *fixture, holder string) error {
			if err := f.Lab.Signal(holder, "ospfd", syscall.SIGKILL); err != nil {
				return err
			}
			time.Sleep(time.Second)
			return f.Lab.Restart(holder, "ospfd")
		}},
	} {
		labtest.Run(f, c.name, func(f *fixture) {
			since := ledger.Now()
			f.Must(c.do(f, f.Holder(f.Ctx, Strict)))
			time.Sleep(7 * time.Second) // a lease that was lost half a lease ago has been noticed
			f.Must(errors.Join(f.Lab.WaitReady(f.Ctx), f.Settled(f.Ctx)))
			h, err := f.History(Strict)
			h = h.Since(since)
			if err != nil || len(h) != 1 {
				f.Errorf("it was interrupted: %v %s", err, h)
			}
		})
	}
}

// TestRestartEverywhere: srrd is restarted on all hosts at once, voters included, as configuration management may do in
// an upgrade. Nothing moves, and no probe is lost.
func TestRestartEverywhere(t *testing.T) {
	f := newFixture(t, Options{})
	hosts := []string{first, second, witness}
	since, old := ledger.Now(), map[string]int{}
	for _, host := range hosts {
		p, _ := f.Lab.DaemonProcess(host)
		old[host] = p.PID
	}
	watched := trial.Trial{
		ICMP: []netip.Addr{StrictAddr, ConvergentAddr},
		Fault: func(context.Context) (err error) {
			for _, host := range hosts {
				err = errors.Join(err, f.Lab.Signal(host, "srrd", syscall.SIGQUIT))
			}
			return err
		},
		Window: 12 * time.Second, // longer than a lease
	}
	seen, err := watched.Run(f.Ctx, f.Lab, time.Minute)
	f.Must(errors.Join(err, f.Settled(f.Ctx)))
	for _, host := range hosts {
		if p, ok := f.Lab.DaemonProcess(host); !ok || p.PID == old[host] {
			f.Errorf("srrd on %s was not restarted", host)
		}
	}
	for _, service := range []string{Strict, Convergent} {
		if h, err := f.History(service); err != nil || len(h.Since(since)) != 1 {
			f.Errorf("%s was interrupted: %v %s", service, err, h)
		}
	}
	if seen["icmp"].Lost > 0 {
		f.Errorf("%d probes were lost: %+v", seen["icmp"].Lost, seen["icmp"])
	}
}

// TestMinority: without a majority of the voters a strict service stops within its lease, and a
// client of a convergent one on the same node notices nothing.
func TestMinority(t *testing.T) {
	f := newFixture(t, Options{Lease: lease})
	holder := f.Holder(f.Ctx, Strict)
	since := ledger.Now()
	watched := trial.Trial{
		ICMP: []netip.Addr{ConvergentAddr},
		Fault: func(context.Context) error {
			since = ledger.Now()
			return errors.Join(f.Lab.PowerOff(other(holder)), f.Lab.PowerOff(witness))
		},
		Window: 2 * lease,
	}
	seen, err := watched.Run(f.Ctx, f.Lab, time.Minute)
	f.Must(err)
	h, err := f.History(Strict)
	f.Must(err)
	stopped := h.Last().Last - since
	f.Logf("it stopped after %v; the client of the other one lost %d probes", stopped, seen["icmp"].Lost)
	if len(h.Since(since)) != 1 || stopped > lease {
		f.Errorf("it went on for %v, longer than its lease: %s", stopped, h)
	}
	if h, err := f.History(Convergent); err != nil || len(h.Since(since)) != 1 || seen["icmp"].Lost > 0 {
		f.Errorf("the convergent service did not go on: %v %s; %+v", err, h, seen["icmp"])
	}
	f.Must(f.Lab.PowerOn(witness))
	_, err = f.awaitNewProcess(holder, h.Last().PID)
	f.Must(err)
}

// awaitNewProcess waits for another process of the strict service on a host.
func (f *fixture) awaitNewProcess(host string, pid int) (h ledger.History, err error) {
	for f.Ctx.Err() == nil {
		if h, err = f.History(Strict); err != nil || h.Last().Node == host && h.Last().PID != pid {
			return h, err
		}
		time.Sleep(100 * time.Millisecond)
	}
	return h, f.Ctx.Err()
}
