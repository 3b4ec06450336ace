package node_test

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/node/selection"
	"srr/internal/service"
)

var update = flag.Bool("update", false, "rewrite what the scenarios expect")

// TestScenarios runs testdata/*.txt, each of which holds commands, ----, and the expected trace. Rewrite them with
// -update, and commit the difference only if you understand it.
func TestScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scenarios: %v", err)
	}
	for _, f := range files {
		t.Run(strings.TrimSuffix(filepath.Base(f), ".txt"), func(t *testing.T) { runScenario(t, f) })
	}
}

func runScenario(t *testing.T, file string) {
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	w := newWorld(&out)
	w.inOrder = true
	var got strings.Builder
	for block := range strings.SplitSeq(strings.TrimSpace(string(b)), "\n\n") {
		input, _, isBlock := strings.Cut(block, "\n----")
		got.WriteString(input)
		if isBlock {
			out.Reset()
			for line := range strings.SplitSeq(input, "\n") {
				line = strings.TrimSpace(line)
				if line != "" && !strings.HasPrefix(line, "#") {
					w.command(line)
				}
			}
			got.WriteString("\n----\n" + out.String())
		}
		got.WriteString("\n\n")
	}
	for _, bad := range w.bad {
		t.Error("must never happen: " + bad)
	}
	text := strings.ReplaceAll(strings.TrimSpace(got.String())+"\n", "\n\n\n", "\n\n")
	if *update {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if text != string(b) {
		t.Errorf("got:\n%s", text)
	}
}

// command carries out one line of a scenario.
func (w *world) command(line string) {
	f := strings.Fields(line)
	switch f[0] {
	case "hosts": // hosts n1 n2 …
		for _, n := range f[1:] {
			w.addHost(n)
		}
	case "clone": // clone NEW OF: a machine with the router ID and the services of another
		w.addClone(f[1], f[2])
	case "service": // service NAME key=value …
		w.service(f[1], f[2:])
	case "boot": // boot [HOST…]
		for _, n := range w.which(f[1:]) {
			w.hosts[n].boot()
		}
	case "run": // run DURATION
		w.run(duration(f[1]))
	case "change": // change HOST SERVICE redefined|transferred|removed [strict] [keep=N]: a new definition is pending, until the next reload
		h := w.hosts[f[1]]
		c := node.Change{Kind: map[string]node.ChangeKind{"redefined": node.Redefined, "transferred": node.Transferred, "removed": node.Removed}[f[3]], Strict: slices.Contains(f, "strict")}
		c.Keep, _ = strconv.Atoi(strings.TrimPrefix(f[len(f)-1], "keep="))
		o := h.options()
		o.Awaited = map[string]bool{f[2]: true}
		o.Changes = map[string]node.Change{f[2]: c}
		h.core.Reconfigure(w.time(), o)
		h.step(node.Tick{})
	case "voters-wait": // voters-wait HOST yes|no: no majority grants a new lease yet
		w.hosts[f[1]].step(node.Voters{Wait: f[2] == "yes"})
	case "wipe": // wipe HOST: it loses its saved state
		clear(w.hosts[f[1]].saved)
	case "roll-call": // roll-call HOST called|lost|frozen|rejoining|confirmed|over SERVICE…
		w.hosts[f[1]].rollCall(f[2], f[3:])
	case "side": // side HOST: of a partition
		sides := [...]string{medium.NoPartition: "none", medium.SmallerSide: "smaller", medium.LargerSide: "larger"}
		fmt.Fprintf(w.out, "side of %s: %s\n", f[1], sides[w.hosts[f[1]].core.Side()])
	case "concedes": // concedes HOST SERVICE
		fmt.Fprintf(w.out, "%s concedes %s: %t\n", f[1], f[2], w.hosts[f[1]].core.Concedes(f[2]))
	case "heartbeats": // heartbeats HOST missing|back
		w.hosts[f[1]].lacksHeartbeats = f[2] == "missing"
		w.levels(w.hosts[f[1]])
	case "routes": // routes HOST missing|back
		w.hosts[f[1]].lacksRoutes = f[2] == "missing"
		w.levels(w.hosts[f[1]])
	case "without-guards": // without-guards HOST: before its boot
		w.hosts[f[1]].lacksGuards = true
	case "silent": // silent HOST OTHER
		fmt.Fprintf(w.out, "%s is silent for %s: %t\n", f[2], f[1], w.hosts[f[1]].core.Others().IsSilent(w.hosts[f[2]].id))
	case "drop-record": // drop-record HOST AUTHOR SERVICE: its newest version had come only by a peer link, which has closed
		w.hosts[f[1]].dropRecord(medium.Key{Author: w.hosts[f[2]].id, Service: f[3]})
	case "unheard": // unheard HOST: the other hosts keep calling it
		w.hosts[f[1]].isUnheard = true
		w.levels(w.hosts[f[1]])
	case "routers": // routers HOST COUNT
		w.hosts[f[1]].setRouters(f[2])
	case "networks": // networks HOST COUNT DISTANCES [NEAREST]
		w.hosts[f[1]].setNetworks(f[2:])
	case "stand-in": // stand-in HOST: its peer links stand in for ospfd
		h := w.hosts[f[1]]
		links, _ := h.core.Others().Links()
		links.WithoutOSPF = "EOF"
		h.step(node.Medium{Event: links})
	case "reload": // reload HOST…: with what the lines before have configured
		for _, n := range w.which(f[1:]) {
			w.hosts[n].core.Reconfigure(w.time(), w.hosts[n].options())
			w.hosts[n].apply()
		}
	case "forget": // forget HOST SERVICE: not configured there any more
		delete(w.specs[f[1]], f[2])
	case "alarms": // alarms HOST
		for _, a := range w.hosts[f[1]].core.Alarms() {
			fmt.Fprintf(w.out, "alarm %s: %s\n", a.Name(), a.Text)
		}
	case "announced": // the addresses that each host wants announced
		for _, n := range w.names {
			o := w.hosts[n].core.Output()
			for _, name := range slices.Sorted(maps.Keys(o.Routes)) {
				if r := o.Routes[name]; r.Announce {
					fmt.Fprintf(w.out, "%s announces %v for %s\n", n, announced(r), name)
				}
			}
		}
	case "owned": // owned HOST: the services whose addresses it wants to own
		fmt.Fprintln(w.out, f[1], "owns", slices.Sorted(maps.Keys(w.hosts[f[1]].core.Output().Routes)))
	case "stray": // stray HOST SERVICE: it is started outside srrd
		w.hosts[f[1]].procs[f[2]] = true
	case "ends": // ends HOST SERVICE: by itself, as it has guaranteed
		w.hosts[f[1]].procs[f[2]] = false
	case "power-off":
		w.hosts[f[1]].powerOff()
	case "reset": // reset HOST: it reboots before its neighbors notice
		w.hosts[f[1]].reset()
	case "kill-srrd":
		w.hosts[f[1]].killDaemon()
	case "start-srrd":
		w.hosts[f[1]].startDaemon()
	case "kill-ospfd": // kill-ospfd HOST [BACK-AFTER]
		back := time.Duration(0)
		if len(f) > 2 {
			back = duration(f[2])
		}
		w.hosts[f[1]].killOSPF(back)
	case "refuse": // refuse HOST: its ospfd would not serve it, as with another router ID
		w.hosts[f[1]].step(node.Medium{Event: medium.Refused{Err: errors.New("ospfd has router ID 10.0.0.9")}})
	case "ready": // ready HOST [asking|no|lost]: whether its router can announce addresses
		r := map[string]node.Ready{"asking": {Pending: true}, "no": {Err: errors.New("the operator's route-map does not permit them")}}
		r["lost"] = node.Ready{Err: r["no"].Err, Lost: true}
		w.hosts[f[1]].step(r[strings.Join(f[2:], "")])
	case "unreached": // unreached HOST [SERVICE…]: those of which it cannot announce an address
		h := w.hosts[f[1]]
		h.unreached = map[string]bool{}
		for _, name := range f[2:] {
			h.unreached[name] = true
		}
		h.step(node.Tick{})
	case "unplugged": // unplugged HOST yes|no: the link of all its addresses is down
		w.hosts[f[1]].unplugged = f[2] == "yes"
		w.hosts[f[1]].step(node.Report{})
	case "unrouted": // unrouted HOST yes|no: what it announces reaches no router, and it does not know
		w.hosts[f[1]].unrouted = f[2] == "yes"
		for _, h := range w.hosts {
			h.step(node.Tick{})
		}
	case "partition": // partition n1,n2 n3: 9 is without any router
		for k, part := range f[1:] {
			for n := range strings.SplitSeq(part, ",") {
				w.part[n] = k + 1
			}
		}
		w.topology(detect)
	case "isolate": // isolate HOST: no router is left
		w.part[f[1]] = 9
		w.topology(detect)
	case "carrier-only": // carrier-only HOST: neither a peer nor the gateway answers, and its LAN has carrier
		w.part[f[1]] = carrierOnly
		w.topology(detect)
	case "blind": // blind HOST…: the router is still a neighbor, but no node is reachable
		for _, n := range w.which(f[1:]) {
			w.part[n] = 8
		}
		w.topology(detect)
	case "lease": // lease HOST SERVICE,… held|ending EPOCH [DISOWN-IN], or lease HOST SERVICE none [HOLDER LEFT]: what the voters say of its unit
		w.lease(w.hosts[f[1]], f[2], f[3:])
	case "superseded": // superseded HOST SERVICE: the voters refuse its epoch, since another node has a newer one
		spec := w.specs[f[1]][f[2]]
		w.hosts[f[1]].step(node.Superseded{Unit: spec.Unit()})
	case "agents": // agents HOST SERVICE=AGENT…: what its file says
		in := node.Agents{Digests: map[string][8]byte{}}
		for _, pair := range f[2:] {
			name, agent, _ := strings.Cut(pair, "=")
			in.Digests[name] = [8]byte([]byte(fmt.Sprintf("%-8s", agent)))
		}
		w.hosts[f[1]].step(in)
	case "voters": // voters HOST lost|back: whether it reaches a majority
		w.hosts[f[1]].step(node.Quorum{Lost: f[2] == "lost"})
	case "leases": // what the voters are asked for
		for _, n := range w.names {
			if w.hosts[n].core == nil {
				continue
			}
			o := w.hosts[n].core.Output()
			for u, want := range o.Leases {
				kept := ""
				if want.Kept {
					kept = ", only to keep it"
				}
				fmt.Fprintf(w.out, "%s asks for %s, %v, free %v%s\n", n, u, want.Services, want.Free, kept)
			}
		}
	case "part": // part HOST: one of its two routers is no neighbor any more
		w.parted[f[1]] = true
		w.levels(w.hosts[f[1]])
	case "heal":
		clear(w.part)
		w.topology(detect)
	case "behave": // behave HOST SERVICE PRIMITIVE how
		w.hosts[f[1]].behave[f[2]+" "+f[3]] = f[4]
	case "die": // die HOST SERVICE
		w.hosts[f[1]].step(node.Died{Service: f[2], Text: "killed by signal 9"})
	case "stopped": // stopped HOST SERVICE: its restart has ended the former processes
		h := w.hosts[f[1]]
		h.step(node.Starting{Service: f[2], Call: h.core.Output().Calls[f[2]].ID})
	case "stopping-triggered": // stopping-triggered HOST SERVICE: its restart stops the service of a socket
		h := w.hosts[f[1]]
		h.step(node.StoppingTriggered{Service: f[2], Call: h.core.Output().Calls[f[2]].ID})
	case "starting": // starting HOST SERVICE [ago=DURATION|up-for=DURATION|stopping-for=DURATION|invocation=ID]: systemd restarts it
		in := node.Starting{Service: f[2]}
		switch key, value, _ := strings.Cut(f[len(f)-1], "="); key {
		case "ago":
			in.Ago = duration(value)
		case "up-for":
			in.Ago = duration(value)
			in.IsUp = true
		case "stopping-for":
			in.Ago = duration(value)
			in.IsStopping = true
		case "invocation":
			in.Invocation = value
		}
		w.hosts[f[1]].step(in)
	case "expire": // expire HOST SERVICE: it ends itself at the deadline of its lease
		w.hosts[f[1]].step(node.Died{Service: f[2], Text: "the lease ends", Expired: true})
	case "check": // check HOST SERVICE up|down|unknown|standby
		h := map[string]service.Health{"up": service.Up, "down": service.Down, "unknown": service.Unknown, "standby": service.Standby}[f[3]]
		if w.checked {
			w.hosts[f[1]].health[f[2]] = h
			break
		}
		w.hosts[f[1]].step(node.Checked{Service: f[2], Health: h, Text: "probe"})
	case "timeout": // timeout HOST SERVICE [first]: `fall` checks have timed out, or only the first
		in := node.Checked{Service: f[2], Health: service.Down, Last: service.Down, TimedOut: true, Slow: true, Text: "no answer in time"}
		if len(f) > 3 {
			in.Health, in.Slow = service.Unknown, false
		}
		w.hosts[f[1]].step(in)
	case "rising": // rising HOST SERVICE: a check succeeds, but fewer than rise have
		w.hosts[f[1]].step(node.Checked{Service: f[2], Health: service.Down, Last: service.Up, Text: "probe"})
	case "weight": // weight HOST SERVICE OFFSET
		offset, _ := strconv.Atoi(f[3])
		w.hosts[f[1]].step(node.Weight{Service: f[2], Offset: offset})
	case "idle": // idle HOST: no connection is open there
		for u := range w.hosts[f[1]].core.Output().Drains {
			w.hosts[f[1]].step(node.Connections{Unit: u})
		}
	case "checked": // from now on checks run by themselves, and "check" says what they find
		w.checked = true
	case "preflight": // preflight HOST SERVICE pending|passed|failed
		result := map[string]medium.Preflight{
			"pending": medium.PreflightPending, "passed": medium.PreflightPassed, "failed": medium.PreflightFailed,
		}[f[3]]
		w.hosts[f[1]].step(node.Report{})
		w.hosts[f[1]].step(node.Preflight{Service: f[2], Result: result})
	case "parallel": // parallel N: how many primitives start at once
		w.parallel, _ = strconv.Atoi(f[1])
	case "calls":
		w.noise = f[1] == "on"
	case "state":
		w.state()
	case "do": // do HOST VERB [SUBJECT] [NODE] [--stop]
		w.do(f[1], f[2:])
	case "explain": // explain HOST UNIT
		w.explain(f[1], f[2])
	case "waits": // waits HOST UNIT
		e, _ := w.explanation(f[1], f[2])
		for _, m := range e.Members {
			fmt.Fprintf(w.out, "%s on %s waits for: %s\n", m.Service, f[1], m.Waits)
		}
	case "objections": // objections HOST UNIT
		e, _ := w.explanation(f[1], f[2])
		for _, o := range e.Objections {
			fmt.Fprintf(w.out, "on %s, %s\n", f[1], o)
		}
	case "partners": // partners HOST SERVICE: the other nodes that have it
		fmt.Fprintf(w.out, "partners: %v\n", w.hosts[f[1]].core.Partners(f[2]))
	case "registry": // the external registry that `publish` writes
		fmt.Fprintf(w.out, "registry: %v\n", w.registry)
	case "pause": // pause HOST [FOR]: its srrd notices that it has stalled, by default for 2 s
		w.hosts[f[1]].step(node.Paused{For: duration(append(f, "2s")[2])})
	case "route-withdrawn": // route-withdrawn HOST SERVICE: by ospfd
		w.hosts[f[1]].step(node.Routed{Service: f[2], Route: node.Route{Owned: true}})
	case "tolerance": // tolerance DURATION [HOST…], before they boot
		if w.tolerance == nil {
			w.tolerance = map[string]time.Duration{}
		}
		for _, n := range w.which(f[2:]) {
			w.tolerance[n] = duration(f[1])
		}
	case "overwrite": // overwrite SERVICE NAME: a third party writes the registry
		w.registry[f[1]] = f[2]
	case "stays": // stays HOST: why its units have not moved away
		for _, i := range w.hosts[f[1]].core.Snapshot().Instances {
			fmt.Fprintf(w.out, "%s on %s stays: %q\n", i.Spec.Name, f[1], i.Stays)
		}
	default:
		fmt.Fprintf(w.out, "unknown command %q\n", f[0])
	}
}

func (w *world) lease(h *host, name string, says []string) {
	l := node.Lease{Held: says[0] != "none", Ending: says[0] == "ending"}
	names := strings.Split(name, ",")
	spec := w.specs[h.name][names[0]]
	switch {
	case l.Held:
		e, _ := strconv.ParseUint(says[1], 10, 64)
		l.Epochs = map[string]uint64{}
		for _, name := range names {
			l.Epochs[name] = e
		}
		if len(says) > 2 {
			l.Disown = w.time().Boot + duration(says[2])
		}
	case len(says) > 1:
		l.Holder, l.Free = says[1], w.time().Boot+duration(says[2])
	}
	h.step(node.Leased{Unit: spec.Unit(), Lease: l})
}

// announced are the addresses that a host wants announced of a service.
func announced(r node.WantRoute) []netip.Addr {
	if !r.Announce {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.Addresses), func(a netip.Addr) bool { return slices.Contains(r.Withheld, a) })
}

func (w *world) which(names []string) []string {
	if len(names) == 0 {
		return w.names
	}
	return names
}

func duration(s string) time.Duration {
	d, err := time.ParseDuration(s)
	if err != nil {
		panic(err)
	}
	return d
}

// service configures a service on all hosts, or on=n1,n2; pref=n1:200,n2:100.
func (w *world) service(name string, opts []string) {
	s := testSpec(name)
	on := w.names
	pref := map[string]int{}
	for _, o := range opts {
		k, v, _ := strings.Cut(o, "=")
		switch k {
		case "group":
			s.Group = v
		case "deps":
			s.DependsOn = strings.Split(v, ",")
		case "critical":
			s.Critical = true
		case "resource":
			s.Addresses, s.Release, s.DeadAfter = nil, service.ReleaseVerified, 0
		case "unknown":
			s.UnknownTimeout = duration(v)
		case "unit": // its start has 2 s, unless systemd knows better
			s.Timeout[service.Start], s.OwnTimeout[service.Start] = 2*time.Second, v == "own"
		case "overlap": // overlap[=DRAIN-FOR]
			s.Overlap = true
			if v != "" {
				s.DrainFor = duration(v)
			}
		case "stay": // stay=DURATION: a resource that overlaps by its publish
			s.Addresses, s.Release, s.Overlap, s.StayFor = nil, service.ReleaseVerified, true, duration(v)
		case "no-restart":
			s.Primitives[service.Restart] = false
		case "verified":
			s.Release, s.DeadAfter = service.ReleaseVerified, 0
		case "dead-after":
			s.DeadAfter = duration(v)
		case "strict":
			s.Strict, s.Release, s.DeadAfter = true, service.ReleaseVerified, 0
		case "fence":
			s.FenceOnStopFailure = true
		case "check":
			s.HasCheck, s.CheckInterval = true, 10*time.Second
		case "leader", "promotable":
			s.HasCheck, s.CheckInterval, s.Leader, s.Promotable = true, 2*time.Second, true, k == "promotable"
		case "ranked": // ranked[=addresses|both|required]: an address with a check that runs on standbys, or in prechecks
			s.Primitives, s.HasCheck, s.CheckInterval = [service.NumPrimitives]bool{}, true, 2*time.Second
			s.StandbyCheck = service.StandbyCheck{Ranked: true, OnStandby: v != "addresses", WithAddresses: v == "addresses" || v == "both", Required: v == "required"}
		case "required":
			s.Required = true
		case "rise":
			s.Rise, _ = strconv.Atoi(v)
		case "anycast": // anycast=MIN
			s.Anycast, _ = strconv.Atoi(v)
			s.Digest[1] = 1
		case "avoid":
			s.Avoid = strings.Split(v, ",")
		case "weighted":
			s.Weighted = true
		case "failback":
			s.FailbackDelay = service.NeverFailBack
			if v != "never" {
				s.FailbackDelay = duration(v)
			}
		case "lan":
			s.OnLAN = true
			s.OnlyOnLAN = true
		case "address-only":
			s.Primitives = [service.NumPrimitives]bool{}
		case "joins":
			s.Primitives[service.Join], s.Primitives[service.Leave] = true, true
		case "publish": // publish[=EVERY]
			s.Primitives[service.Publish] = true
			if v != "" {
				s.PublishEvery = duration(v)
			}
		case "disabled":
			s.Activation = service.ActivateDisabled
		case "manual":
			s.Activation = service.ActivateManual
		case "keep":
			s.OnMediumLoss = duration(v)
			s.NeedsMedium = true
		case "restarts":
			s.Restarts, _ = strconv.Atoi(v)
		case "window": // of restarts
			s.RestartWindow = duration(v)
		case "digest":
			s.Digest[0] = v[0]
		case "addresses":
			s.Addresses = nil
			for a := range strings.SplitSeq(v, ",") {
				s.Addresses = append(s.Addresses, netip.MustParseAddr(a))
			}
		case "on":
			on = strings.Split(v, ",")
		case "pref":
			for p := range strings.SplitSeq(v, ",") {
				h, x, _ := strings.Cut(p, ":")
				pref[h], _ = strconv.Atoi(x)
			}
		default:
			panic("unknown option " + o)
		}
	}
	for _, h := range on {
		c := s
		if p, ok := pref[h]; ok {
			c.Preference = p
		}
		w.specs[h][name] = c
		if w.inOrder && w.hosts[h].core == nil {
			w.hosts[h].draw(c.Unit())
		}
	}
}

// draw gives a host that was never on its lot for a unit.
func (h *host) draw(u service.Unit) {
	past := node.SavedState{}
	past.Unit(u, node.Saved{Claim: selection.FirstClaim - 100 + uint64(h.id&0xff)})
	maps.Copy(h.saved, node.Encode(past))
}

func (w *world) state() {
	names := map[string]bool{}
	for _, s := range w.specs {
		for n := range s {
			names[n] = true
		}
	}
	for _, n := range sortedSet(names) {
		fmt.Fprintf(w.out, "%s:", n)
		for _, hn := range w.names {
			h := w.hosts[hn]
			if h.core == nil {
				fmt.Fprintf(w.out, " %s=-", hn)
				continue
			}
			if s, ok := h.core.State(n); ok {
				ann := ""
				if h.routes[n].Announced {
					ann = "*"
				}
				fmt.Fprintf(w.out, " %s=%s%s", hn, s, ann)
			}
		}
		fmt.Fprintln(w.out)
	}
}

func sortedSet(m map[string]bool) []string {
	var s []string
	for k := range m {
		s = append(s, k)
	}
	for i := range s {
		for j := i + 1; j < len(s); j++ {
			if s[j] < s[i] {
				s[i], s[j] = s[j], s[i]
			}
		}
	}
	return s
}

func (w *world) do(on string, f []string) {
	h := w.hosts[on]
	if h.core == nil {
		return
	}
	c := node.Command{Verb: node.Verb(f[0]), Author: "op"}
	for _, a := range f[1:] {
		switch {
		case a == "--stop":
			c.Stop = true
		case a == "--member":
			c.Verb = node.StopMember
		case a == "on" || a == "off":
			c.Verb += node.Verb(" " + a)
		case w.hosts[a] != nil:
			c.Node = w.hosts[a].id
		case strings.HasPrefix(a, "for="):
			c.Until = w.time().Wall.Add(duration(a[4:]))
		default:
			if id, err := routerid.Parse(a); err == nil {
				c.Node = id
			} else {
				c.Subject = a
			}
		}
	}
	c.Unit = service.Unit{Name: c.Subject}
	for _, s := range w.specs[on] {
		if s.Group != "" && (s.Group == c.Subject || s.Name == c.Subject) {
			c.Unit = s.Unit()
		}
	}
	reply, err := h.core.Command(w.time(), c)
	if c.Verb == node.ConfirmedStopped && err == nil && !strings.Contains(reply, "former boot") {
		for _, h := range w.withID(c.Node) {
			h.procs[c.Subject] = false // the operator has stopped it
			if h.core != nil && stateOf(h, c.Subject) == service.Started {
				h.step(node.Died{Service: c.Subject, Text: "killed by the operator"})
			}
		}
	}
	switch {
	case errors.Is(err, node.ErrRefused), errors.Is(err, node.ErrUnknown):
		fmt.Fprintf(w.out, "%s\n", err)
	case err != nil:
		fmt.Fprintf(w.out, "error: %v\n", err)
	default:
		fmt.Fprintf(w.out, "ok: %s\n", reply)
	}
	h.apply()
}

// explanation is that of the service of a name, or else of the group.
func (w *world) explanation(on, name string) (node.Explanation, bool) {
	h := w.hosts[on]
	if e, ok := h.core.Explain(w.time(), service.Unit{Name: name}); ok {
		return e, true
	}
	return h.core.Explain(w.time(), service.Unit{Name: name, Group: true})
}

func (w *world) explain(on, name string) {
	e, ok := w.explanation(on, name)
	if !ok {
		fmt.Fprintf(w.out, "%s: not configured on %s\n", name, on)
		return
	}
	for _, c := range e.Candidates {
		fmt.Fprintf(w.out, "%s %s, behind the one before by %s\n", c.Node, c.Bar, c.Against)
	}
	fmt.Fprintf(w.out, "blocked: %s\nhere: %s\n", e.Blocked, e.Here)
}
