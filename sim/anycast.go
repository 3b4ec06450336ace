package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"srr/sim/script"
)

// distributionShare is the inverse share of clusters with an anycast service, and of those with anti-affinity.
const distributionShare = 5

// anycast adds an anycast service to some clusters. Occasionally one host has it as a singleton.
func (c *cluster) anycast(r *rand.Rand) {
	if r.IntN(distributionShare) > 0 {
		return
	}
	hosts, options := c.placement(r)
	d := definition{name: "dns", unit: "dns", hosts: hosts, check: r.IntN(8) > 0, anycast: 1 + r.IntN(min(len(hosts)-1, 3))}
	flags := pick(r, []string{"", "", "", " no-restart", " keep=10s", " joins", " address-only"})
	if d.check {
		flags += " check"
	}
	if r.IntN(8) == 0 {
		options += " singleton=" + pick(r, hosts)
	}
	c.add(d, fmt.Sprintf("%s anycast=%d", flags, d.anycast), options)
}

// avoid lets up to three services of some clusters avoid one of an earlier unit, which rules out cycles.
func (c *cluster) avoid(r *rand.Rand) {
	if r.IntN(distributionShare) > 0 {
		return
	}
	for range 3 {
		k := r.IntN(len(c.services))
		if d, avoided := c.services[k], c.services[r.IntN(k+1)]; d.anycast == 0 && d.unit != avoided.unit {
			c.lines[d.line] += " avoid=" + avoided.name
		}
	}
}

// anycastKinds are the faults that an anycast service suffers in addition to all others.
var anycastKinds = []func(*faults, definition){
	(*faults).checksFail, (*faults).checksFail, (*faults).checksFail, (*faults).drains, (*faults).drains,
	(*faults).daemonsRestart, (*faults).instancesEnd, (*faults).maintainInstance, (*faults).switchMode,
	func(f *faults, _ definition) { f.partition() },
}

// breakAnycast adds those faults, half of them far enough apart for the cluster to come to rest.
func (p *Plan) breakAnycast(c *cluster, r *rand.Rand) {
	k := slices.IndexFunc(c.services, func(d definition) bool { return d.anycast > 0 })
	if k < 0 {
		return
	}
	f := &faults{cluster: c, random: r}
	for f.at = settleFor + f.upTo(time.Minute); f.at < settleFor+faultsFor; {
		pick(r, anycastKinds)(f, c.services[k])
		f.at += f.upTo(pick(r, []time.Duration{15 * time.Second, 6 * time.Minute}))
	}
	f.steps = slices.DeleteFunc(f.steps, func(s script.Step) bool { return s.At >= settleFor+faultsFor })
	p.Faults = append(p.Faults, f.steps...)
	slices.SortStableFunc(p.Faults, func(a, b script.Step) int { return cmp.Compare(a.At, b.At) })
}

// several calls do for one, some or all hosts of a service, with delays that are equal or staggered.
func (f *faults) several(d definition, do func(host string, after time.Duration)) {
	hosts := slices.Clone(d.hosts)
	f.random.Shuffle(len(hosts), func(i, j int) { hosts[i], hosts[j] = hosts[j], hosts[i] })
	spread := pick(f.random, []time.Duration{1, 1, 500 * time.Millisecond, 20 * time.Second})
	for _, h := range hosts[:pick(f.random, []int{1, 1 + f.random.IntN(len(hosts)), len(hosts)})] {
		do(h, f.upTo(spread))
	}
}

func (f *faults) checksFail(d definition) {
	if !d.check {
		return
	}
	lasts, atOnce := f.upTo(5*time.Minute), f.random.IntN(2) == 0
	f.several(d, func(h string, after time.Duration) {
		f.later(after, "check %s %s %s", h, d.name, pick(f.random, []string{"down", "down", "down", "down", "down", "down", "unknown", "flap"}))
		if atOnce { // the regular checks of different hosts are seconds apart
			f.later(after, "do %s check %s", h, d.name)
		}
		f.mostly(after+lasts+f.upTo(5*time.Second), "check %s %s up", h, d.name)
	})
}

func (f *faults) drains(d definition) {
	lasts := f.upTo(4 * time.Minute)
	f.several(d, func(h string, after time.Duration) {
		f.later(after, "do %s drain", h)
		f.later(after+lasts, "do %s undrain", h)
	})
}

func (f *faults) daemonsRestart(d definition) {
	how := pick(f.random, []string{"kill %s srrd", "upgrade %s"})
	f.several(d, func(h string, after time.Duration) { f.later(after, how, h) })
}

func (f *faults) instancesEnd(d definition) {
	how := pick(f.random, []string{"die %s %s", "do %s restart %s"})
	f.several(d, func(h string, after time.Duration) { f.later(after, how, h, d.name) })
}

func (f *faults) maintainInstance(d definition) {
	h := pick(f.random, d.hosts)
	f.now("do %s maintenance on", h)
	f.later(f.upTo(4*time.Minute), "do %s maintenance off", h)
}

// switchMode makes the service a singleton by reload, and mostly anycast again.
func (f *faults) switchMode(d definition) {
	lasts := f.upTo(3 * time.Minute)
	f.several(d, func(h string, after time.Duration) {
		f.later(after, "configure %s %s anycast=0", h, d.name)
		f.mostly(after+lasts, "configure %s %s anycast=%d", h, d.name, d.anycast)
	})
}
