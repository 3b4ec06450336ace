//go:build lab

package faults

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/lab"
	"srr/lab/echo"
	"srr/lab/poll"
	"srr/lab/probe"
	"srr/lab/statuscheck"
)

// run is one script being played.
type run struct {
	b       *bed
	began   time.Time
	daemons map[string]lab.Process // srrd on each host at the beginning
	ended   map[string]bool        // hosts on which the script may end srrd
	open    map[string]int         // file descriptors of each srrd at the start
	peers   map[string]*peer       // scripted routers
	undo    []func()
	frozen  *frozen // the file system that hangs, or will
	// overlap: while the network is split, unreachable nodes count as free in
	// convergent mode, so that both sides may run everything.
	overlap bool
	alarms  []string // texts of alarms that may remain at the end
	icmp    *probe.Pinger
	http    map[string]*probe.HTTP
	flow    *flow // an open connection of the client
	monitor *statuscheck.Monitor
	except  map[statuscheck.Rule]string // rules of the status that the script is exempt from, and why
}

func newRun(ctx context.Context, b *bed) (*run, error) {
	if err := b.reset(ctx); err != nil {
		return nil, fmt.Errorf("reset: %w", err)
	}
	r := &run{
		b: b, began: time.Now(), daemons: map[string]lab.Process{}, ended: map[string]bool{}, open: map[string]int{},
		peers: map[string]*peer{}, http: map[string]*probe.HTTP{}, except: map[statuscheck.Rule]string{},
	}
	r.monitor = r.newMonitor()
	if err := r.awaitGreen(ctx); err != nil {
		return nil, fmt.Errorf("reset: %w", err)
	}
	for _, host := range hosts {
		p, err := r.daemon(host)
		if err != nil {
			return nil, err
		}
		r.daemons[host], r.open[host] = p, descriptors(p)
		s, err := b.k.Snapshot(ctx, host)
		if err != nil {
			return nil, err
		}
		for _, a := range s.Alarms { // from earlier scripts; srrd clears some only when it exits
			r.alarms = append(r.alarms, a.Code+" "+a.Text)
		}
	}
	if err := r.watch(ctx); err != nil {
		return nil, err
	}
	r.monitor.Start(ctx)
	b.l.BeforePowerOff = r.monitor.Losing
	return r, nil
}

// daemon is the process of srrd on a host.
func (r *run) daemon(host string) (lab.Process, error) {
	p, ok := r.b.l.DaemonProcess(host)
	if !ok {
		return p, fmt.Errorf("srrd does not run on %s", host)
	}
	return p, nil
}

// watch begins to probe, and waits until everything answers.
func (r *run) watch(ctx context.Context) (err error) {
	ns := r.b.l.NodeNamespace("cl")
	targets := []netip.Addr{addresses["web"], addresses["vip"], addresses["app"]}
	r.icmp, err = probe.Start(probe.Config{Namespace: ns, Targets: targets, Interval: 20 * time.Millisecond, Grace: 200 * time.Millisecond})
	if err != nil {
		return err
	}
	for _, s := range []string{"web", "app"} {
		r.http[s], err = probe.StartHTTP(probe.HTTPConfig{Namespace: ns, Target: netip.AddrPortFrom(addresses[s], echo.HTTPPort)})
		if err != nil {
			return err
		}
	}
	quiet := func() bool {
		return r.icmp.Quiet(200*time.Millisecond) && r.http["web"].Quiet(200*time.Millisecond) && r.http["app"].Quiet(200*time.Millisecond)
	}
	err = wait(ctx, 20*time.Second, "answers before the fault", func() string {
		if quiet() {
			return ""
		}
		return "not everything answers"
	})
	r.began = time.Now()
	return err
}

// inFlight is how long a probe may wait for its answer. Probes in flight when the script began count for it.
const inFlight = 200 * time.Millisecond

// dark is the client's total outage for a service since the script began.
func (r *run) dark(service string) time.Duration {
	res := r.probed(service)
	return res.Dark(r.began.Add(-inFlight))
}

// probed returns the probe results for a service so far.
func (r *run) probed(service string) probe.Result {
	if h := r.http[service]; h != nil {
		return h.Result()
	}
	return r.icmp.Results()[1]
}

// end stops everything that the script started, and summarizes the client's outages.
func (r *run) end() string {
	for _, undo := range slices.Backward(r.undo) {
		undo()
	}
	for _, p := range r.peers {
		p.close()
	}
	if r.flow != nil {
		r.flow.close()
	}
	var gaps []string
	for _, s := range []string{"web", "app", "vip"} {
		gaps = append(gaps, fmt.Sprintf("%s %.2f s", s, r.dark(s).Seconds()))
	}
	for _, h := range r.http {
		h.Stop()
	}
	_, _ = r.icmp.Stop()
	return strings.Join(gaps, ", ")
}

// do carries out one command.
func (r *run) do(ctx context.Context, c command) error {
	args := c.words[1:]
	if disturbs(c.words[0]) {
		defer r.monitor.Disturb()()
	}
	if v := fault(c.words[0]); v != nil {
		r.b.history.note(c.text)
		if ends(c.words[0], args) {
			r.ended[args[0]] = true
		}
		return v.Run(r.b.l, args)
	}
	return verbs[c.words[0]].run(r, ctx, args, c.want)
}

// fault finds a verb of srr-lab fault.
func fault(word string) *lab.Verb {
	i := slices.IndexFunc(lab.Verbs, func(v lab.Verb) bool { return v.Name() == word })
	if i < 0 {
		return nil
	}
	return &lab.Verbs[i]
}

// ends reports whether a fault may end srrd on the host that it names first.
func ends(word string, args []string) bool {
	switch word {
	case "power-off":
		return true
	case "kill", "abort":
		return args[1] == "srrd"
	}
	return false
}

// wait polls until missing returns "".
func wait(ctx context.Context, limit time.Duration, what string, missing func() string) error {
	return poll.Policy{Timeout: limit, Interval: 20 * time.Millisecond}.WaitClear(ctx, what, missing)
}

// events are the changes of state in a host's journal since the beginning.
func (r *run) events(ctx context.Context, host, service string) ([]api.Event, error) {
	c := r.b.k.Client(host)
	defer c.Close()
	var out []api.Event
	for e, err := range c.Events(ctx, api.EventQuery{Service: service, Since: r.began}) {
		if err != nil {
			return out, fmt.Errorf("journal of %s: %w", host, err)
		}
		if e.From != e.To {
			out = append(out, e)
		}
	}
	return out, nil
}

// starts lists when a service was started, on all hosts together. A node that
// got ready to start and retreated before it called start does not count.
func (r *run) starts(ctx context.Context, service string) ([]string, error) {
	var found []string
	var errs []error
	for _, host := range r.b.k.Live() {
		events, err := r.events(ctx, host, service)
		errs = append(errs, err)
		for _, e := range events {
			if e.From == "active/starting" && e.To == "active/started" {
				found = append(found, fmt.Sprintf("%s at %s: %s (%s)", host, e.Time.Format("15:04:05.000"), e.Reason, e.Detail))
			}
		}
	}
	return found, errors.Join(errs...)
}
