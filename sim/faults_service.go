package sim

import (
	"slices"
	"time"
)

func (f *faults) processDies() {
	h, s := f.place()
	f.now("die %s %s", h, s.name)
}

func (f *faults) badPrimitive() {
	h, s := f.place()
	p := pick(f.random, []string{"start", "start", "stop", "stop", "restart", "activate", "deactivate"})
	how := []string{"fail", "hang", "recall", "slow", "cannot"}
	switch p {
	case "start":
		how = append(how, "dirty", "recalls")
	case "stop":
		how = append(how, "unverified", "block", "lie")
	}
	b := pick(f.random, how)
	f.now("behave %s %s %s %s", h, s.name, p, b)
	f.mostly(f.aWhile(), "behave %s %s %s ok", h, s.name, p)
	if p == "stop" { // otherwise stop would be called there in one run of a thousand
		f.now("do %s move %s %s", h, s.unit, h)
		f.later(10*time.Second, "do %s move %s %s", h, s.unit, pick(f.random, s.hosts))
	}
}

func (f *faults) badCheck() {
	h, s := f.place()
	if !s.check {
		return
	}
	how := pick(f.random, []string{"down", "unknown", "flap", "hang", "slow"})
	hosts := []string{h}
	if f.random.IntN(4) == 0 {
		hosts = s.hosts // a dependency that all share
	}
	for _, h := range hosts {
		f.now("check %s %s %s", h, s.name, how)
		f.mostly(f.aWhile(), "check %s %s up", h, s.name)
	}
}

// slowService makes the check of a service time out on one host, or on all of them, as an overload does.
func (f *faults) slowService() {
	h, s := f.place()
	if !s.check {
		return
	}
	hosts, lasts := []string{h}, f.aWhile()
	if f.random.IntN(3) > 0 {
		hosts, lasts = s.hosts, lasts+2*time.Minute
	}
	for _, h := range hosts {
		f.now("check %s %s hang", h, s.name)
		f.later(lasts, "check %s %s up", h, s.name)
	}
}

// lastHolder deactivates a unit on all hosts but one, and then fails a check on that host.
func (f *faults) lastHolder() {
	h, s := f.place()
	if !s.check {
		return
	}
	for _, o := range s.hosts {
		if o != h {
			f.now("do %s deactivate %s", o, s.name)
			f.later(3*time.Minute, "do %s activate %s", o, s.name)
		}
	}
	f.later(20*time.Second, "check %s %s down", h, s.name)
	f.later(2*time.Minute, "check %s %s up", h, s.name)
}

func (f *faults) badAddress() {
	h, s := f.place()
	f.now("address %s %s refused", h, s.name)
	f.mostly(f.aWhile(), "address %s %s ok", h, s.name)
}

// outsideStart starts a service without srrd, sometimes while it is deactivated, as on a server that is about to join.
func (f *faults) outsideStart() {
	h, s := f.place()
	if f.random.IntN(3) == 0 {
		f.now("do %s deactivate %s", h, s.name)
		f.later(20*time.Second, "stray %s %s", h, s.name)
		f.later(21*time.Second, "do %s activate %s", h, s.name)
	} else {
		f.now("stray %s %s", h, s.name)
	}
	f.mostly(time.Minute+f.aWhile(), "stray %s %s ends", h, s.name)
}

func (f *faults) badProbe() {
	h, s := f.place()
	f.now("probe %s %s fail", h, s.name)
	f.mostly(f.aWhile(), "probe %s %s ok", h, s.name)
}

// hungService blocks a service on a dead disk: its check times out, and its processes cannot be killed.
func (f *faults) hungService() {
	h, s := f.place()
	if !s.check {
		return
	}
	lasts := 30*time.Second + f.aWhile()
	f.now("do %s move %s %s", h, s.unit, h)
	f.later(10*time.Second, "check %s %s hang", h, s.name)
	f.later(lasts, "check %s %s up", h, s.name)
	for _, p := range []string{"stop", "restart"} {
		f.later(10*time.Second, "behave %s %s %s block", h, s.name, p)
		f.later(lasts, "behave %s %s %s ok", h, s.name, p)
	}
}

// dependent draws a service that depends on another one.
func (f *faults) dependent() (d definition, exists bool) {
	all := slices.DeleteFunc(slices.Clone(f.services), func(d definition) bool { return d.needs == "" })
	if len(all) == 0 {
		return d, false
	}
	return pick(f.random, all), true
}

// failingDependency restarts a dependency wherever it runs. Mostly the restart or the stop of a dependent misbehaves, and
// sometimes srrd dies meanwhile.
func (f *faults) failingDependency() {
	d, exists := f.dependent()
	if !exists {
		return
	}
	how := pick(f.random, []string{"die %s %s", "do %s restart %s"})
	action := pick(f.random, []string{d.name + " stop", d.needs + " restart"})
	behaviour := pick(f.random, []string{"ok", "slow", "slow", "fail", "block"})
	for _, h := range d.hosts {
		f.now("behave %s %s %s", h, action, behaviour)
		f.later(20*time.Second, "behave %s %s ok", h, action)
		f.now(how, h, d.needs)
	}
	if f.random.IntN(4) == 0 {
		f.later(f.upTo(2*time.Second), "kill %s srrd", pick(f.random, d.hosts))
	}
}

// stopMember stops one member of a group. Sometimes the operator then starts it by hand, and moves the group.
func (f *faults) stopMember() {
	d, exists := f.dependent()
	if !exists {
		return
	}
	name, h := pick(f.random, []string{d.name, d.needs}), pick(f.random, d.hosts)
	lasts := f.aWhile()
	f.now("do %s stop %s --member", h, name)
	if f.random.IntN(2) == 0 {
		lasts += 20 * time.Second
		f.later(5*time.Second, "stray %s %s", h, name)
		f.later(10*time.Second, "do %s move %s %s", h, d.unit, pick(f.random, d.hosts))
		f.later(lasts, "stray %s %s ends", h, name)
	}
	f.mostly(lasts, "do %s run %s", pick(f.random, d.hosts), name)
}

func (f *faults) move() {
	h, s := f.place()
	f.now("do %s move %s %s", h, s.unit, pick(f.random, s.hosts))
	if f.random.IntN(3) == 0 {
		f.later(f.aWhile(), "do %s unmove %s", h, s.unit)
	}
}

func (f *faults) stopUnit() {
	h, s := f.place()
	f.now("do %s stop %s", h, s.unit)
	f.mostly(f.aWhile(), "do %s run %s", pick(f.random, s.hosts), s.unit)
}

func (f *faults) instanceVerb() {
	h, s := f.place()
	verb := pick(f.random, []string{"deactivate", "clear", "restart", "disable", "reload", "check", "start"})
	f.now("do %s %s %s", h, verb, s.name)
	if verb == "disable" {
		f.mostly(f.aWhile(), "do %s enable %s", h, s.name)
	}
	if verb == "disable" || verb == "deactivate" {
		f.mostly(f.aWhile(), "do %s activate %s", h, s.name)
	}
}

func (f *faults) drain() {
	h := f.host()
	f.now("do %s drain%s", h, pick(f.random, []string{"", " --stop"}))
	f.mostly(f.aWhile(), "do %s undrain", h)
}

func (f *faults) maintain() {
	h := f.host()
	f.now("do %s maintenance on", h)
	f.mostly(f.aWhile(), "do %s maintenance off", h)
}

func (f *faults) shutdown() {
	h := f.host()
	f.now("do %s shutdown --stop", h)
	f.mostly(5*time.Second+f.aWhile(), "start %s srrd", h)
}

func (f *faults) confirm() { f.now("attend %s", f.host()) }

func (f *faults) reconfigure() {
	h, s := f.place()
	f.now("configure %s %s pref=%d", h, s.unit, 100*(1+f.random.IntN(3)))
}
