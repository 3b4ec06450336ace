package status_test

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/node/membership"
	"srr/internal/node/selection"
	"srr/internal/service"
	"srr/internal/status"
	"srr/internal/status/diagnosis"
	"srr/sim/host"
	"srr/sim/script"
)

// ranked prefers n1, then n2.
const ranked = " pref=n1:300,n2:200,n3:100"

// verdictCase is a simulated cluster, and both verdicts on web in the end, as "ANSWER CAUSE NODE".
type verdictCase struct {
	name    string
	hosts   string // default: n1, n2 and n3 on a LAN with a router
	build   string // lines are separated by ";"
	faults  string
	wait    time.Duration        // after the faults; default 70 s
	edit    func(*node.Snapshot) // of n1, for states that the simulated hosts do not reach
	on      string               // the nodes that answer; default n1
	served  string               // default: yes n1
	protect string
	pair    status.Pair // n3 stands for the storage witness
	reason  string      // a part of the reason of protect
}

const shop = "service disk resource critical group=shop" + ranked + ";service cache group=shop" + ranked +
	";service web group=shop deps=cache" + ranked + ";service extra group=shop" + ranked

// onN2 edits the record of web on n2.
func onN2(edit func(*medium.Instance)) func(*node.Snapshot) {
	return func(s *node.Snapshot) {
		records := slices.Clone(s.Peers[0].Instances)
		i := *records[0].Instance
		edit(&i)
		records[0].Instance, s.Peers[0].Instances = &i, records
	}
}

// cannotFence makes n2 report that it cannot use the fence device of a node.
func cannotFence(name string) func(*node.Snapshot) {
	return func(s *node.Snapshot) {
		r, body := *s.Peers[0].Node, *s.Peers[0].Node.Node
		body.Evidence.Unfenceable = []uint32{medium.NameHash(name)}
		r.Node, s.Peers[0].Node = &body, &r
	}
}

// withoutReport omits the evidence of n2, as a full node record does.
func withoutReport(s *node.Snapshot) {
	r, body := *s.Peers[0].Node, *s.Peers[0].Node.Node
	body.Evidence = medium.NodeEvidence{}
	r.Node, s.Peers[0].Node = &body, &r
}

func here(edit func(*node.InstanceView)) func(*node.Snapshot) {
	return func(s *node.Snapshot) { edit(&s.Instances[0]) }
}

// follows makes n2 stand by for a leader election.
func follows(unfit bool) func(*node.Snapshot) {
	return func(s *node.Snapshot) {
		onN2(func(i *medium.Instance) { i.Flags, i.Evidence.Unfit = i.Flags|medium.Standby, unfit })(s)
		for _, ranking := range s.Rankings {
			ranking[1].Bar = selection.BarStandby
		}
	}
}

const (
	three  = "service web" + ranked
	pair   = "service web on=n1,n2" + ranked
	strict = "quorum n1 n2 n3;service web strict on=n1,n2" + ranked
)

var verdictCases = []verdictCase{
	{name: "healthy", build: three, on: "n1 n2 n3", protect: "yes n2"},
	{name: "one node", build: "service web on=n1", on: "n1 n3", protect: "not applicable single-node n1"},
	{name: "deactivated standby", build: pair, faults: "do n2 deactivate web", on: "n1 n2 n3", protect: "no no-standby n2"},
	{name: "disabled standby", build: pair, faults: "do n2 disable web", on: "n1 n2 n3", protect: "not applicable single-node n1"},
	{name: "standby joins", build: pair, faults: "do n2 detach;restarted;joining", wait: time.Millisecond, on: "n1 n2", protect: "no restarting n2"},
	{name: "standby never joins", build: pair, edit: func(s *node.Snapshot) { s.Rankings[service.Unit{Name: "web"}][1].Bar = selection.BarJoinGate }, protect: "no no-standby n2"},
	{name: "activation fails", build: pair, faults: "do n2 deactivate web;later;behave n2 web activate fail;do n2 activate web", on: "n1 n2 n3", protect: "no no-standby n2"},
	{name: "standby without node evidence", build: strict, edit: withoutReport, protect: "unknown stale n2"},
	{name: "holder without node evidence", build: pair, edit: func(s *node.Snapshot) { s.Self.Evidence = medium.NodeEvidence{} }, served: "unknown stale n1", protect: "yes n2"},
	{name: "periodic publish fails", build: pair + " publish-every=30s", faults: "behave n1 web publish fail", wait: time.Minute, on: "n1 n2 n3", served: "unknown not-announced n1", protect: "yes n2"},
	{name: "periodic publish recovers", build: pair + " publish-every=30s", faults: "behave n1 web publish fail;later;later;behave n1 web publish ok", wait: time.Minute, on: "n1 n2 n3", protect: "yes n2"},
	{name: "stopped", build: pair, faults: "do n1 stop web", on: "n1 n3", served: "not applicable stopped", protect: "not applicable stopped"},
	{name: "still stopping", build: pair, faults: "behave n1 web stop hang;do n1 stop web", wait: 15 * time.Second, on: "n1 n2 n3", served: "not applicable stopped", protect: "not applicable stopped"},
	{name: "died in maintenance", build: pair, faults: "do n1 maintenance on;die n1 web", wait: 15 * time.Second, on: "n1 n2", served: "no unhealthy n1", protect: "yes n2"},
	{name: "a third node blocks", build: three, edit: func(s *node.Snapshot) {
		s.Peers[1].Unknown = map[string]membership.Unclear{"web": {Why: "srrd is silent", NeedsWord: true}}
	}, protect: "no no-standby n2"},
	{name: "nowhere", build: pair, faults: "behave n1 web start fail;behave n1 web restart fail;behave n2 web start fail;die n1 web", served: "no not-running", protect: "no not-running"},
	{name: "blind", build: pair, faults: "link-down n3 lan1", on: "n3", served: "unknown not-seen n1", protect: "unknown not-seen n1"},
	{name: "standby off", build: pair, faults: "power-off n2", on: "n1 n3", protect: "no no-standby n2"},
	{name: "standby without srrd", build: pair, faults: "kill n2 srrd never", protect: "no no-standby n2"},
	{name: "standby without srrd, seen from outside", build: pair, faults: "kill n2 srrd never", on: "n3", protect: "no no-standby n2"},
	{name: "first standby off", build: three, faults: "power-off n2", protect: "yes n3"},
	{name: "standby restarts", build: pair, faults: "do n2 detach;restarted;kill n2 srrd never", wait: 5 * time.Second, protect: "no restarting"},
	{name: "drained", build: three, faults: "do n2 drain", protect: "yes n3"},
	{name: "drained last resort", build: pair, faults: "do n2 drain", protect: "yes n2"},
	{name: "maintained", build: three, faults: "do n2 maintenance on", protect: "yes n3"},
	{name: "maintained last resort", build: pair, faults: "do n2 maintenance on", on: "n1 n3", protect: "yes n2"},
	{name: "differs and ranks first", build: three + " differs=n2", on: "n1 n2 n3", protect: "no differs n2"},
	{name: "differs and ranks last", build: three + " differs=n3", protect: "yes n2"},
	{name: "preflight", build: three, faults: "behave n2 web start cannot", on: "n1 n2 n3", protect: "no preflight n2"},
	{name: "preflight, seen from outside", build: pair, faults: "behave n2 web start cannot", on: "n3", protect: "no preflight n2"},
	{name: "preflight of the second standby", build: three, faults: "behave n3 web start cannot", protect: "yes n2"},
	{name: "critical member", build: shop, faults: "behave n2 disk start cannot", protect: "no preflight n2"},
	{name: "dependency", build: shop, faults: "behave n2 cache start cannot", protect: "no preflight n2"},
	{name: "inactive dependency", build: shop, faults: "do n2 deactivate cache", protect: "no no-standby n2"},
	{name: "unrelated member", build: shop, faults: "behave n2 extra start cannot", protect: "yes n2"},
	{name: "standby check", build: pair + " standby-check", faults: "check n2 web down", on: "n1 n3", protect: "no unhealthy n2"},
	{name: "required check", build: pair + " required-check", faults: "check n2 web down", protect: "no unhealthy n2"},
	{name: "all checks fail", build: pair + " standby-check", faults: "check n2 web down;later;check n1 web down", served: "no unhealthy n1", protect: "no unhealthy n2"},
	{name: "check cannot run", build: pair + " check", faults: "check n1 web unknown", on: "n1 n2", served: "unknown check-error n1", protect: "yes n2"},
	{name: "stray", build: pair, faults: "stray n2 web", on: "n1 n2 n3", protect: "no stray n2"},
	{name: "standby still stops", build: pair, faults: "behave n1 web stop hang;do n1 move web n2", wait: 10 * time.Second, on: "n1 n3", served: "yes n2", protect: "unknown pending n1"},
	{name: "quorum", build: strict, on: "n1 n2 n3", protect: "yes n2"},
	{name: "fence device of the holder", build: strict, edit: cannotFence("n1"), protect: "no fencing n2"},
	{name: "fence device of another node", build: strict, edit: cannotFence("n3"), protect: "yes n2"},
	{name: "voter off", build: strict, faults: "power-off n3", protect: "no quorum n2"},
	{name: "voter cannot write", build: strict, faults: "disk n3 full", on: "n1 n2 n3", protect: "no quorum n2"},
	{name: "storage witness", build: strict, pair: status.Pair{Storage: "n3"}, protect: "yes n2"},
	{name: "storage unusable", build: strict, faults: "power-off n3", pair: status.Pair{Storage: "n3"}, protect: "no quorum n2", reason: "no recent evidence"},
	{name: "server alone", build: strict, pair: status.Pair{Storage: "n3", Alone: "n1"}, protect: "no quorum n2", reason: "n1 continues alone"},
	{name: "overlapping move", build: pair + " overlap=30s", faults: "do n1 move web n2", wait: 3 * time.Second, on: "n1 n2 n3", protect: "yes n2"},
	{name: "stale standby", build: pair, faults: "stale n2", wait: 160 * time.Second, on: "n1 n2 n3", protect: "unknown stale n2"},
	{name: "one report missed", build: pair, faults: "stale n2", wait: 100 * time.Second, protect: "yes n2"},
	{name: "stale holder", build: pair, faults: "stale n1", wait: 160 * time.Second, on: "n1 n2", served: "unknown stale n1", protect: "yes n2"},
	{name: "clock steps", build: pair, faults: "clock n1 wall=5h;clock n2 wall=-5h", wait: time.Second, on: "n1 n2", protect: "yes n2"},
	{name: "stale despite a step back", build: pair, faults: "stale n2;clock n1 wall=-5h", wait: 160 * time.Second, protect: "unknown stale n2"},
	{name: "old standby", hosts: "host n1;host n2 reports=never;lan lan1 r1 n1 n2", build: pair, wait: 160 * time.Second, protect: "unknown old-version n2"},
	{name: "old holder", hosts: "host n1 reports=never;host n2;lan lan1 r1 n1 n2", build: pair, wait: 160 * time.Second, on: "n2", protect: "yes n2"},
	{name: "sole neighbor", hosts: "host n1 n2;link a r1 n1;link b n1 n2", build: pair, on: "n1 n2", protect: "no isolation n2"},
	{name: "sole neighbor on a LAN", hosts: "host n1 n2;link a r1 n1;link b n1 n2", build: pair, edit: onN2(func(i *medium.Instance) { i.Evidence.NeedsNeighbor = false }), protect: "yes n2"},
	{name: "follower", build: pair, edit: follows(false), protect: "yes n2"},
	{name: "broken follower", build: pair, edit: follows(true), protect: "no unhealthy n2"},
	{name: "broken first follower", build: three, edit: follows(true), protect: "yes n3"},
	{name: "preflight pending", build: pair, edit: onN2(func(i *medium.Instance) { i.Evidence.Preflight = medium.PreflightPending }), protect: "unknown pending n2"},
	{name: "preflight hangs", build: pair, edit: onN2(func(i *medium.Instance) { i.Evidence.Preflight = medium.PreflightOverdue }), protect: "unknown stale n2"},
	{name: "result of a later version", build: pair, edit: onN2(func(i *medium.Instance) { i.Evidence.Preflight = 99 }), protect: "unknown stale n2"},
	{name: "standby check awaited", build: pair, edit: onN2(func(i *medium.Instance) { i.Evidence.Check = medium.CheckAwaited }), protect: "unknown pending n2"},
	{name: "standby check overdue", build: pair, edit: onN2(func(i *medium.Instance) { i.Evidence.Check = medium.CheckOverdue }), protect: "unknown stale n2"},
	{name: "standby cannot announce", build: pair, edit: func(s *node.Snapshot) { s.Rankings[service.Unit{Name: "web"}][1].Unreached = true }, protect: "no not-announced n2"},
	{name: "address missing", build: pair, edit: here(func(i *node.InstanceView) { i.Route.Announced = false }), served: "no not-announced n1", protect: "yes n2"},
	{name: "address unreached", build: pair, edit: here(func(i *node.InstanceView) { i.Flags |= medium.Unreached }), served: "no not-announced n1", protect: "yes n2"},
	{name: "restart in place", build: pair, edit: here(func(i *node.InstanceView) { i.Flags |= medium.Recovering }), served: "no unhealthy n1", protect: "yes n2"},
	{name: "check awaited", build: pair, edit: here(func(i *node.InstanceView) { i.Evidence.Check = medium.CheckAwaited }), served: "unknown pending n1", protect: "yes n2"},
	{name: "check overdue", build: pair, edit: here(func(i *node.InstanceView) { i.Evidence.Check = medium.CheckOverdue }), served: "unknown stale n1", protect: "yes n2"},
}

func TestVerdicts(t *testing.T) {
	for _, c := range verdictCases {
		t.Run(c.name, c.run)
	}
}

func (vc verdictCase) run(t *testing.T) {
	c := &cluster{t, script.New(1, func(*host.Effect) {}), map[string]*status.View{}}
	// pass lets each node make a snapshot every five seconds.
	pass := func(d time.Duration) {
		for end := c.world.Queue.Now() + d; c.world.Queue.Now() < end; c.after(time.Millisecond) {
			if err := c.world.Run(nil, min(end, c.world.Queue.Now()+5*time.Second), func() bool { return false }); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.do(strings.Split("router r1;"+cmp.Or(vc.hosts, "host n1 n2 n3;lan lan1 r1 n1 n2 n3")+";"+vc.build+";boot", ";")...)
	pass(30 * time.Second)
	for line := range strings.SplitSeq(vc.faults, ";") {
		switch line {
		case "later":
			pass(30 * time.Second)
		case "joining":
			for !slices.ContainsFunc(c.world.Host("n1").Core().Snapshot().Rankings[service.Unit{Name: "web"}], func(c selection.Candidate) bool { return c.Bar == selection.BarJoinGate }) {
				c.after(time.Millisecond)
			}
		case "restarted":
			for !c.world.Host("n2").Probing() {
				c.after(time.Millisecond)
			}
		default:
			c.do(line)
		}
	}
	pass(cmp.Or(vc.wait, 70*time.Second))
	for name := range strings.FieldsSeq(cmp.Or(vc.on, "n1")) {
		h := c.world.Host(name)
		src := &status.Source{Core: h.Core().Snapshot(), RouterID: h.ID, Name: name, Now: h.Wall(), Boot: h.Now().Boot, Pair: vc.pair}
		if vc.edit != nil {
			vc.edit(&src.Core)
		}
		s := c.views[name].Snapshot(src)
		web := must(s.FindService("web"))
		for v, want := range map[*api.Verdict]string{web.Served: cmp.Or(vc.served, "yes n1"), web.Protected: vc.protect} {
			if got := strings.Join(strings.Fields(string(v.Answer)+" "+string(v.Cause)+" "+v.Node), " "); got != want {
				t.Errorf("on %s: %q (%s), want %q", name, got, v.Reason, want)
			}
			if !v.Green() && !slices.ContainsFunc(diagnosis.Problems(&s), func(p api.Problem) bool { return p.Severity != api.Notice || v.Severity() == api.Notice }) {
				t.Errorf("on %s: %+v is no problem", name, v)
			}
		}
		if !strings.Contains(web.Protected.Reason, vc.reason) {
			t.Errorf("on %s: the reason %q lacks %q", name, web.Protected.Reason, vc.reason)
		}
		if web.Protected.Cause == api.CauseOldVersion && diagnosis.Degraded(diagnosis.Problems(&s)) {
			t.Errorf("on %s: an old version raises an alarm: %+v", name, diagnosis.Problems(&s))
		}
	}
}

// A failed activation has no instance record, and still must show on every node.
func TestFailedActivationShowsEverywhere(t *testing.T) {
	c := newCluster(t, 20*time.Second, "service web"+ranked, "service dns")
	c.do("do n3 deactivate web")
	c.after(15 * time.Second)
	c.wantTroubles("n1")
	c.do("behave n3 web activate fail", "do n3 activate web")
	c.after(3 * time.Second)
	c.wantTroubles("n1", "node n3: has failed to activate one or more services")
}

func TestDeactivatedInstanceHasNoPreflightProblem(t *testing.T) {
	c := newCluster(t, 20*time.Second, three, "service dns")
	c.do("behave n3 web start cannot")
	c.after(70 * time.Second)
	if len(c.troubles("n3")) != 1 {
		t.Fatalf("while it is active: %q", c.troubles("n3"))
	}
	c.do("do n3 deactivate web")
	for range 30 {
		c.after(500 * time.Millisecond)
		c.wantTroubles("n1")
		c.wantTroubles("n3")
	}
}

// Snapshots are made in the event loop, so a large group must cost no more per member than a small one.
func TestVerdictsOfLargeGroup(t *testing.T) {
	h := newCluster(t, 20*time.Second, "service web critical group=shop on=n1,n2"+ranked).world.Host("n1")
	bytesPerMember := func(members int) uint64 {
		src := &status.Source{Core: h.Core().Snapshot(), RouterID: h.ID, Name: h.Name, Now: h.Wall(), Boot: h.Now().Boot}
		core, n2 := &src.Core, &src.Core.Peers[0]
		own, record := core.Instances[0], n2.Instances[0]
		core.Instances, n2.Instances = nil, nil
		for k := range members {
			spec, body := *own.Spec, *record.Instance
			if k > 0 {
				spec.DependsOn = []string{spec.Name}
			}
			spec.Name = fmt.Sprintf("m%04d", k)
			body.Service, own.Spec, record.Instance = spec.Name, &spec, &body
			core.Instances, n2.Instances = append(core.Instances, own), append(n2.Instances, record)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		began := time.Now()
		s := new(status.View).Snapshot(src)
		diagnosis.Problems(&s)
		runtime.ReadMemStats(&after)
		t.Logf("%d members: %s", members, time.Since(began))
		if got := diagnosis.Count(&s).Protected; got != members {
			t.Errorf("%d of %d members are protected", got, members)
		}
		return (after.TotalAlloc - before.TotalAlloc) / uint64(members)
	}
	if small, large := bytesPerMember(50), bytesPerMember(1000); large > 2*small {
		t.Errorf("%d bytes per member of a large group, %d of a small one", large, small)
	}
}
