package versus

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"srr/lab"
	"srr/lab/poll"
	"srr/lab/probe"
)

const (
	startLimit = 30 * time.Second
	overtime   = 10 * time.Second // by which a step is extended at most

	probeInterval = 50 * time.Millisecond
	probeTimeout  = 500 * time.Millisecond
)

// outcome is the result of one daemon in a scenario.
type outcome struct {
	outages  outages
	notified notifications
	effects  effects // in a scenario with a pause
	err      error   // the scenario was not played to its end
}

// notifications has a sequence, such as "BACKUP(150) MASTER(150)", for each host and subject, such as
// "n1 INSTANCE vip". Scripts for different subjects run concurrently, so their order says nothing.
type notifications map[string]string

// add takes the arguments of a notify script: type, name, state and priority.
func (n notifications) add(host, arguments string) {
	words := strings.Fields(arguments)
	if len(words) < 3 {
		words = append([]string{"malformed", "arguments", "?"}, words...)
	}
	key, event := host+" "+words[0]+" "+words[1], words[2]
	if len(words) > 3 {
		event += "(" + strings.Join(words[3:], " ") + ")"
	}
	n[key] = strings.TrimSpace(n[key] + " " + event)
}

// recorded returns the output of the notify scripts of a host.
func (b *bed) recorded(host string) string {
	text, _ := os.ReadFile(b.lab.Path(host, "log", "notifications")) // missing until the first one
	return string(text)
}

func (b *bed) hasNotified(host string) bool { return b.recorded(host) != "" }

// play builds the lab, plays the scenario and takes the lab down.
func (b *bed) play(ctx context.Context) (o outcome) {
	o.err = b.up(ctx)
	if o.err != nil {
		return o
	}
	defer func() { o.err = errors.Join(o.err, b.close()) }()
	o.err = b.install(ctx)
	if o.err != nil {
		return o
	}
	o.err = b.start(ctx)
	if o.err != nil {
		return o
	}
	o.outages, o.err = b.measure(ctx)
	_ = poll.Sleep(ctx, time.Second) // the last step can end with a takeover, whose scripts have yet to run
	o.notified = notifications{}
	for _, host := range b.hosts() {
		for line := range strings.Lines(b.recorded(host)) {
			o.notified.add(host, line)
		}
	}
	if b.pause != nil && o.err == nil {
		o.effects, o.err = b.pauseEffects(o.notified)
	}
	return o
}

// measure plays the steps while the clients probe.
func (b *bed) measure(ctx context.Context) (outages, error) {
	var probers []prober
	defer func() {
		for _, p := range probers {
			p.stop()
		}
	}()
	for _, c := range b.allClients() {
		p, err := startProber(b.lab.NodeNamespace(c.node), c.address)
		probers = append(probers, p)
		if err != nil {
			return nil, err
		}
	}
	bounds, err := b.playSteps(ctx, func(master string) bool {
		held := master == anyHost || b.holds(master)
		return held && !slices.ContainsFunc(probers, func(p prober) bool { return !p.quiet(probeTimeout) })
	})
	all := make(outages, max(len(bounds)-1, 0))
	for _, p := range probers {
		gaps := p.result().Gaps
		for i := range all {
			all[i] = append(all[i], outageBetween(gaps, bounds[i], bounds[i+1]))
		}
	}
	return all, err
}

// playSteps returns when each step began, and when the last one ended.
func (b *bed) playSteps(ctx context.Context, serves func(master string) bool) (bounds []time.Time, err error) {
	if !until(ctx, startLimit, func() bool { return serves("n1") }) {
		return nil, fmt.Errorf("n1 does not serve all clients %v after the start", startLimit)
	}
	until(ctx, overtime, func() bool { return !slices.ContainsFunc(b.hosts(), func(h string) bool { return !b.hasNotified(h) }) })
	// The first fault comes at any phase of checks and advertisements.
	if err := poll.Sleep(ctx, rand.N(b.tolerance())); err != nil {
		return nil, err
	}
	bounds = append(bounds, time.Now())
	for _, s := range b.steps {
		if err := errors.Join(b.act(ctx, s.actions), poll.Sleep(ctx, time.Duration(s.seconds)*time.Second)); err != nil {
			return bounds, err
		}
		served := s.master == unserved || until(ctx, overtime, func() bool { return serves(s.master) })
		bounds = append(bounds, time.Now())
		if !served && b.daemon == keepalived {
			return bounds, fmt.Errorf("%s does not serve all clients after %q", s.master, s.actions)
		}
	}
	return bounds, nil
}

// holds reports whether a host has the address of the first client.
func (b *bed) holds(host string) bool {
	var all []net.Addr
	err := lab.InNamespace(b.lab.NodeNamespace(host), func() (err error) {
		all, err = net.InterfaceAddrs()
		return err
	})
	want := b.allClients()[0].address.String() + "/"
	return err == nil && slices.ContainsFunc(all, func(a net.Addr) bool { return strings.HasPrefix(a.String(), want) })
}

// outageBetween sums the parts of all gaps that lie between two times.
func outageBetween(gaps []probe.Gap, from, to time.Time) time.Duration {
	var sum time.Duration
	for _, g := range gaps {
		begin := g.Start.Sub(from)
		sum += max(0, min(begin+g.Took, to.Sub(from))-max(begin, 0))
	}
	return sum
}

// prober is probe.HTTP or probe.Pinger.
type prober struct {
	quiet  func(time.Duration) bool
	result func() probe.Result
	stop   func()
}

func startProber(namespace string, address netip.Addr) (prober, error) {
	if address.Is6() {
		p, err := probe.Start(probe.Config{Namespace: namespace, Targets: []netip.Addr{address}, Interval: probeInterval, Grace: probeTimeout})
		return prober{p.Quiet, func() probe.Result { return p.Results()[0] }, func() { _, _ = p.Stop() }}, err
	}
	h, err := probe.StartHTTP(probe.HTTPConfig{Namespace: namespace, Target: netip.AddrPortFrom(address, 80), Interval: probeInterval, Timeout: probeTimeout})
	return prober{h.Quiet, h.Result, func() { h.Stop() }}, err
}
