package main

// mutant is a planted bug: one or more text replacements. Where a second line of defence would hide the bug, both are
// broken. The source tree is not modified; the compiler gets an overlay.
type mutant struct {
	name  string
	edits []edit
}

// edit is one replacement in one file.
type edit struct {
	file string // below internal/
	old  string // exactly once in the file
	new  string
}

// bug is a mutant with a single edit.
func bug(name, file, from, to string) mutant { return mutant{name, []edit{{file, from, to}}} }

// leaseBug is a mutant of internal/lease. It is hunted with the Batch of sim/leases, whose schedules inject more voter
// faults than the cluster simulator.
func leaseBug(name string, edits ...edit) mutant {
	for i := range edits {
		edits[i].file = "lease/" + edits[i].file
	}
	return mutant{name, append(edits, edit{"../sim/mutant/hunt/main.go", `"srr/sim"`, `sim "srr/sim/leases"`})}
}

// mirrorBug is a mutant of internal/mirror. It is hunted with the schedules of sim/leases that have a mirrored disk.
func mirrorBug(name string, edits ...edit) mutant {
	for i := range edits {
		edits[i].file = "../mirror/" + edits[i].file
	}
	return leaseBug(name, append(edits, edit{"../../sim/leases/world.go", "w.kind = kind(seed % uint64(kinds))", "w.kind = mirrored"})...)
}

// followerBug is a mutant of a mirror's feed or of the follower's history. It is hunted with the schedules that have a follower.
func followerBug(name, file, from, to string) mutant {
	kind := edit{"../../sim/leases/world.go", "w.kind = kind(seed % uint64(kinds))", "w.kind = followed"}
	return leaseBug("follower: "+name, edit{"../mirror/" + file, from, to}, kind)
}

// proofBug is a mutant of the rules for units that require fencing.
func proofBug(name string, edits ...edit) mutant {
	kind := edit{"../../sim/leases/world.go", "w.kind = kind(seed % uint64(kinds))", "w.kind = proving"}
	return leaseBug("proof: "+name, append(edits, kind)...)
}

// fencingBug is a mutant of the fencing rules. It is hunted with the schedules of sim/leases that have fence devices.
func fencingBug(name string, edits ...edit) mutant {
	return leaseBug("fencing: "+name, append(edits, edit{"../../sim/leases/world.go", "w.kind = kind(seed % uint64(kinds))", "w.kind = fenced"})...)
}

// stallBug is a mutant that makes a stall harmful. It is hunted with the schedules of sim/leases that have only stalls.
func stallBug(name string, edits ...edit) mutant {
	return leaseBug("stalls: "+name, append(edits, edit{"../../sim/leases/world.go", "w.kind = kind(seed % uint64(kinds))", "w.kind = stalling"})...)
}

// witnessBug is a mutant of the rules of a storage witness, or a broken assumption about the storage. It is hunted with
// the schedules of sim/leases of two servers.
func witnessBug(name string, edits ...edit) mutant {
	return leaseBug("storage witness: "+name, append(edits, edit{"../../sim/leases/batch.go", "Run(seed, nil)", "RunPaired(seed, nil)"})...)
}

// watchdogBug is a mutant of the watchdog's rules. It is hunted with the Batch of sim/resets.
func watchdogBug(name, file, from, to string) mutant {
	return mutant{name, []edit{{"fencing/watchdog/" + file, from, to}, {"../sim/mutant/hunt/main.go", `"srr/sim"`, `sim "srr/sim/resets"`}}}
}

// verdictBug is a mutant of the status shown to operators. Only these give hunt a display, which is not pure.
func verdictBug(name string, fromTo ...string) mutant {
	const hunt = "../sim/mutant/hunt/main.go"
	m := mutant{name: name}
	for k := 0; k < len(fromTo); k += 2 {
		m.edits = append(m.edits, edit{"status/verdict.go", fromTo[k], fromTo[k+1]})
	}
	m.edits = append(m.edits,
		edit{hunt, `"srr/sim"`, `"srr/sim"; "srr/internal/status/simulation"`},
		edit{hunt, "UntilFailed: true,", "UntilFailed: true, Display: simulation.Display,"})
	return m
}

// mutants are the bugs that the simulator must find. Some are real bugs that it, or earlier random schedules, found.
var mutants = []mutant{
	// Status display.
	verdictBug("ignore a failed preflight", "switch e := &i.Evidence; {", "switch e := &i.Evidence; {\ncase e.Preflight == medium.PreflightFailed && e != nil:"),
	verdictBug("ignore the quorum that would remain", "!r.QuorumWithout(holder.Node)", "r == nil"),
	verdictBug("trust stale evidence", "a.src.Boot-r.boot > medium.StaleAfter", "r == nil"),
	verdictBug("call a service served without its address", "func announced(i *api.Instance) bool {", "func announced(i *api.Instance) bool {\nif i != nil { return true }"),
	verdictBug("name the last standby as the successor", "!found || order < 0", "!found || order > 0 && c.Eligible()"),

	// Required fencing.
	proofBug("do not wait", edit{"proof.go", "return !p.isProven(e)", "return false"}),
	proofBug("let a proof cover a later ballot", edit{"proof.go", "e.Record.Ballot.Compare(upTo) <= 0", "upTo.Counter > 0"}),
	proofBug("never clear a record", edit{"proof.go", `return e.Record.Holder != "" && c.unproven`, "return false && c.unproven"}),
	proofBug("keep the agent running without a lockout", edit{"fence_operation.go", "o.barredUntil = until", "o.barredUntil = never"}),

	// Fencing.
	fencingBug("take the exit code as proof", edit{"fence_operation.go", "case o.step == confirmingOff && code == ExitOff:", "case o.step == confirmingOff && (code == ExitOff || code == ExitSuccess):"}),
	fencingBug("ask for the status after a failed off", edit{"fence_operation.go", "o.step == poweringOff && code == ExitSuccess:", "o.step == poweringOff:"}),
	fencingBug("let a proof end a later epoch", edit{"voter_fencing.go", " && s.Record.Ballot.Compare(e.Record.Ballot) <= 0", ""}),
	fencingBug("lock out a node that renews", edit{"voter_fencing.go", " || !v.isSilent(now, from, target, length)", " || length == 0"},
		edit{"fencing.go", "renewed+fenceAfter(holder.equivalent())", "renewed"}),
	fencingBug("fence a holder that has not begun to stop", edit{"voter_fencing.go", "return ReservedFor(length) / 2", "return length / 4"}),
	fencingBug("renew during a lockout", edit{"voter.go", `case r.Holder != "" && v.lockedOut(now, from) > 0:`, "case false:"}),
	fencingBug("use an unverified device", edit{"fencing.go", "d.verification() == Verified", "d.verification() != VerificationUnknown"}),

	// The storage witness.
	witnessBug("read before the write", edit{"race.go", "r.bid && !r.rivalHasBid() ||", "r.ready && !r.rivalHasBid() ||"}),
	witnessBug("count a failed write", edit{"storage_access.go", "\t\ts.id = StorageID{}\n", "s.id = StorageID{}\na.race.bid = a.race.bid || access.bids\n"}),
	witnessBug("take a damaged bid for none", edit{"race.go", "state == damaged || written >= version", "state != damaged && written >= version"}),
	witnessBug("use one slot for all sets", edit{"race.go", "int(version%slots)*slotBlocks", "int(version%1)*slotBlocks"}),
	witnessBug("win a tie without a concession", edit{"race.go", "r.row == 0 && slot.concession", "r.row == 0 && r.bid"}),
	witnessBug("do not store the concession", edit{"voter.go", "v := &Voter{head: h,", "h.Conceded = false\nv := &Voter{head: h,"}),
	witnessBug("do not store the win", edit{"voter_pair.go", "\tsave := v.save()\n", "save := Save{}\n"}),
	witnessBug("drop the winner's reservations", edit{"voter_pair.go", "\tsave := v.save()\n", "save := v.save()\nv.reserveForHolders(0, 0)\n"}),
	witnessBug("hand over without reservations", edit{"voter_pair.go", "s.until = now + reserved", "s.until = now"}),
	witnessBug("hand over reservations in a quiet period", edit{"voter_pair.go", " && now >= v.quiet", ""},
		edit{"voter.go", "end := v.quiet\n", "end := now\n"}),
	witnessBug("ignore an accepted next set", edit{"voter_pair.go", "if h.Next.Version > 0 {", "if false {"}),
	witnessBug("let one voter of a pair decide", edit{"set.go", "return len(voters)/2 + 1", "return (len(voters) + 1) / 2"}),
	witnessBug("keep the remains of a race", edit{"arbiter.go", "a.race.slot.used || ", ""}),
	witnessBug("never restore the pair", edit{"arbiter.go", `p.set.Alone() == p.node && a.witnessFault(now) == ""`, "false"}),
	witnessBug("let a server that cannot serve bid first", edit{"patience.go", "case own.rank() < peer.rank():", "case own.rank() < peer.rank() && !own.holds:"}),
	witnessBug("wait for a dead server", edit{"patience.go", "wait = min(deadAt, latest)\n\t\tif own.holds &&", "wait = latest\n\t\tif false &&"}),
	witnessBug("let the standby bid first", edit{"patience.go", "return max(holder+t.grace(), t.length*2/5)", "return holder / 2"},
		edit{"patience.go", "case own.rank() < peer.rank():", "case own.rank() < peer.rank() && own.holds:"}),
	witnessBug("keep the vote at a shutdown", edit{"handover.go", "if !a.inPair() ||", "if a.inPair() ||"}),
	witnessBug("count slow storage as protection", edit{"storage_status.go", "s.accessTime() > limit", "s.accessTime() > 9*limit"}),
	witnessBug("let the voters fence within the tolerance", edit{"fencing.go", "isNeeded := len(f.devices) > 0 &&", "isNeeded := false &&"}),
	witnessBug("count a late response as a prompt one", edit{"arbiter.go", "min(sent, now))", "max(sent, now))"}),
	witnessBug("race within the tolerance", edit{"patience.go", "holder := t.tolerance + t.grace()", "holder := t.grace()"}),
	witnessBug("storage that caches reads", edit{"../../sim/leases/witness.go", "\tmaps.Copy(visible, d.shown)\n", "if w.storageFault() { clear(visible) }\n"}),
	witnessBug("storage that loses writes", edit{"../../sim/leases/witness.go", "\t\td.blocks[req.WriteAt] = req.Write\n", "if !w.storageFault() { d.blocks[req.WriteAt] = req.Write }\n"}),

	// Validity of records.
	bug("forget the incarnation of a record", "node/membership/record.go",
		"if p.Record == nil || r.Version.Incarnation != p.Record.Version.Incarnation {", "if p.Record == nil {"),
	{"let older records count", []edit{ // which the medium holds back
		{"node/membership/record.go", "if r.Version.Less(known.oldest) || old != nil && !old.Version.Less(r.Version) {", "if old != nil && old.Version == r.Version {"},
		{"medium/ospf/opaque/database.go", "return r.Version.Incarnation == n.version.Incarnation && r.Nonce != n.nonce //", "return true //"},
	}},
	bug("reuse the incarnation", "node/medium.go",
		"f.incarnation = 1 + max(f.incarnation, highest)", "f.incarnation = max(f.incarnation, 1)"),
	bug("believe that a node has settled without its records", "node/membership/view.go",
		"return p.here == Set{p.Record.Node.Instances, p.Record.Node.InstanceSet}", "return true"),
	{"say settled before everything held was heard, and believe it", []edit{
		{"node/records.go", "if i.state.Held() && i.record.echo.Incarnation != n.flood.incarnation {", "if i == nil {"},
		{"node/membership/view.go", "return p.here == Set{p.Record.Node.Instances, p.Record.Node.InstanceSet}", "return true"},
	}},
	bug("hear no operator's intent from others", "node/intent.go",
		"if u == nil || !u.intent.Version.Less(in.Version) {", "if u == nil || u != nil {"),

	bug("leave an address on a node whose check is down", "node/records.go",
		"i.address.Path.HasFault() || i.unhealthy()", "i.address.Path.HasFault()"),

	// Release of services.
	bug("treat absence as stopped", "node/membership/hold.go",
		"case confirmed, a == nil, v.IsConfirmed(p.ID, name, a.boot, a.version.Incarnation):", "case confirmed, true:"),
	bug("halve dead_after", "node/membership/hold.go",
		"end := a.since + a.deadAfter;", "end := a.since + a.deadAfter/2;"),
	bug("release a silent resource after a while", "node/membership/hold.go",
		"if a.forever || a.deadAfter == 0 {", "if a.forever {"),
	bug("wait for a node that cannot be reached", "node/membership/hold.go",
		"return Hold{} // unreachable: released, in convergent mode", "_ = 0"),
	bug("count a stop that was not verified as released", "node/stopping.go",
		"case !i.stopping.verified:", "case false:"),
	bug("take a kill for the stop of a resource", "node/stopping.go",
		"i.verify.killed = !i.spec.Resource() && (", "i.verify.killed = true || ("),
	bug("forget what could not be stopped", "node/restore.go",
		"case sameBoot && saved.State.Held():", "case false:"),
	bug("adopt what has no address any more", "node/restore.go",
		"return i.spec.Resource() || len(f.Announced) > 0 || i.unit.Anycast", "return true"),

	bug("let others have the last word outside", "node/publish.go",
		"if i.state == service.Started && i.spec.Primitives[service.Publish] {", "if false {"),
	bug("publish only on events", "node/publish.go",
		"case p.due || every == 0:", "case true:"),
	bug("leave a delayed write for a whole period", "node/publish.go",
		"min(publishConfirm, every)", "every"),

	// Anycast and anti-affinity.
	bug("anycast: withdraw without a quiet time", "node/anycast.go",
		"return n.passed(a.echoedAt+yieldQuiet) && ", "return "),
	bug("anycast: drain in no order", "node/anycast_state.go",
		" && f.Node > n.opt.RouterID", ""),
	bug("anycast: count unhealthy peers", "node/anycast_state.go",
		"return m.Serving() && ", "return m.Flags.Has(medium.Announced) && "),
	bug("anycast: stay withdrawn below the minimum", "node/anycast.go",
		"return staysWithdrawn\n", "return staysWithdrawn || true\n"),
	bug("anycast: stop without lingering", "node/anycast.go",
		"return anycastLinger", "return 0"),
	{"anycast: ignore a singleton", []edit{
		{"node/anycast_state.go", " && members[0].Anycast.Min > 0", ""},
		{"node/membership/hold.go", "if s.Record.Instance.Anycast.Min == 0 {", "if false {"},
	}},
	bug("anti-affinity: miss the arrival of the avoided service", "node/avoid.go",
		"return i.state.Held() || ", "return "),

	// Selection of the holder.
	bug("start without waiting for others", "node/rules.go",
		"return objection{detail: i.unit.startBlocked()} }", "return objection{} }"),
	bug("start before the join gate opens", "node/gate.go",
		"if why != \"\" {\n\t\treturn", "if why == \"?\" {\n\t\treturn"),
	bug("ignore being cut off", "node/membership/network.go",
		"return v.net.known && len(v.net.links.Full) == 0 && !v.StartCutOff", "return v == nil"),
	bug("ignore a critical member that failed", "node/selection/candidate.go",
		"for _, name := range u.Critical {", "for _, name := range u.Critical[:0] {"),
	bug("go on although a better node starts", "node/rules.go",
		"if i.unit.view.outranks == 0 {", "if i != nil {"),
	bug("rank oneself before equals", "node/ranking.go",
		"selection.Rank(v.order)", "selection.Rank(v.order[1:])"),
	bug("let a check take the last holder away", "node/started.go",
		"&& n.keepsFailing(i):", "&& false:"),
	bug("restart a slow service again and again", "node/restart.go",
		"slow && i.check.slow.restartIsFutile()", "false"),
	bug("move a slow service back to a node that was as slow", "node/successor.go",
		"i.asSlowOn(c.Node)", "false"),
	bug("touch what runs in maintenance", "node/rules.go",
		"if n.pinsServices() && !i.want.inactive && !n.admin.leaving &&", "if n == nil &&"),

	// Ordering.
	bug("start before the dependencies run", "node/rules.go",
		"dep == nil || dep.state != service.Started {", "dep == nil {"),
	bug("stop before the dependents have stopped", "node/stopping.go",
		"return i.runningDependent() == nil", "return true"),
	bug("restart under a dependent", "node/restart.go",
		"return i.spec.Primitives[service.Restart] && n.restartMayBegin(i)", "return false"),
	bug("leave a strict stray running", "node/probe.go",
		"return p.finding == Running && i.unit.Strict", "return false"),
	bug("wait for a restart that hangs", "node/started.go",
		"return i.stopsForRecovery() && n.passed(", "return false && n.passed("),
	{"start without the address", []edit{ // its driver says first that it cannot have it
		{"node/starting.go", "if !r.Owned {", "if r.Err == \"?\" {"},
		{"node/starting.go", "if r.Err != \"\" && !r.Owned {", "if r.Err == \"?\" {"},
	}},
	bug("announce before the service has started", "node/output.go",
		"i.address.lan.coAnnounces, i.address.lan.coAnnounces\n\tcase service.Started", "i.address.lan.coAnnounces, i.starting.owns\n\tcase service.Started"),

	bug("do not wait for what becomes of the addresses", "node/apply/apply.go",
		"if a.world.Route(&o, again) {\n\t\t\tcontinue\n\t\t}", "a.world.Route(&o, again)"),

	// Moves that overlap.
	bug("give way before the successor has started", "node/overlap.go",
		"	}\n	return never\n", "	}\n	return 0\n"),
	bug("start beside a holder that does not hand over", "node/overlap.go",
		"return b.hold.HandsOver() && !f.Unknown && u.mayOverlap() &&", "return !f.Unknown && u.mayOverlap() || b.hold.HandsOver() &&"),
	bug("serve on beside the successor", "node/overlap.go",
		"return o.servesAt + u.stayFor()", "return never"),

	// Progress.
	bug("never free a place for a start", "node/calls.go",
		"n.calls.starts--", "n.calls.starts += 0"),
	bug("forget a deadline", "node/schedule.go",
		"{\n\t\tn.schedule.timers.SetIfEarlier(u, t)", "&& n.schedule.timers.Len() == 0 {\n\t\tn.schedule.timers.SetIfEarlier(u, t)"),
	bug("do not look when a node is gone", "node/membership/reach.go",
		"v.emit(Event{Kind: NodeLost, Node: id})", "return"),
	bug("leave an expired failure failed", "node/stopping.go",
		"n.expire(i, service.FailureExpired)", "_ = service.FailureExpired"),

	// Flooding.
	bug("let the former versions of a record stay", "medium/ospf/opaque/outbox.go",
		"o.planFlush(s.lsa, f)", "_ = f"),

	// Leases.
	bug("notify the core before the enforcer is armed", "lease/driver/driver.go", "d.unarmed = append(d.unarmedExcept(c.Unit), c)", "d.report(c)"),
	bug("start without a lease", "node/rules.go", "	withoutLease,\n}", "}"),
	bug("go on when a lease cannot be renewed", "node/rules.go", "	leaseEnds, deactivated,", "	deactivated,"),
	{"give a lease back before the stop was verified", []edit{
		{"node/lease.go", "!u.Strict || !mayRunAny(u)", "!u.Strict || !mayRunAny(u) || u.members[0].state == service.Stopping"},
	}},
	leaseBug("count a lease from the answer", edit{
		"claim_responses.go",
		"until := sent + c.spec.Length", "until := now + c.spec.Length",
	}),
	leaseBug("let an answer to an earlier question count", edit{
		"tally.go",
		"return round >= t.floor && round <= t.round", "return round <= t.round",
	}),
	leaseBug("let a lease that has ended come back", edit{
		"claim.go",
		"return c.until > 0 && !c.releasing && now >= c.until", "return c.until == 1",
	}),
	leaseBug("allow for no difference of clocks", edit{
		"record.go",
		"return length + length/20", "return length",
	}),
	leaseBug("shorten a lease in the file only", edit{
		"claim_responses.go",
		"c.newest, min(c.until, now+c.spec.Length)", "c.newest, c.until",
	}),
	leaseBug("forget at a restart for how long a voter has promised", edit{
		"voter.go",
		"v.quiet = now + ReservedFor(v.head.Longest)", "v.quiet = now",
	}),
	leaseBug("forget a lease that still runs", edit{
		"voter.go",
		"if s.until > now {\n\t\t\tlongest", "if s.until < now {\n\t\t\tlongest",
	}),
	leaseBug("grant to the holder that a restarted voter remembers", edit{
		"voter.go",
		"e.Record.Epoch == s.Record.Epoch && now >= s.lastWrite+e.Record.Length",
		"e.Record.Epoch == s.Record.Epoch && now >= s.lastWrite+e.Record.Length\n\t\t\tif s.Record.Holder == from {\n\t\t\t\tresp.Wait = 0\n\t\t\t}",
	}),
	leaseBug("forget at a restart which ballot a voter has promised", edit{
		"voter.go",
		"s.Promised = req.Ballot\n\t\tchanged = append(changed, s.Entry)", "changed = append(changed, s.Entry)\n\t\ts.Promised = req.Ballot",
	}),
	leaseBug("say yes to a record before it is on the disk", edit{
		"voter.go",
		"if changed == nil && v.head.Longest == longest {", "if longest >= 0 {",
	}),
	stallBug("commit a value by a renewal", edit{
		"claim_responses.go",
		"c.until = max(c.until, c.renewals.since(quorum)+c.spec.Length)", "c.written, c.until = true, max(c.until, c.renewals.since(quorum)+c.spec.Length)",
	}),
	stallBug("let a renewal wait for other writes", edit{"voter.go", "case req.Kind == Renew:\n\t\treturn v.barrier", "case req.Kind == Renew:\n\t\treturn v.head.Saves"}),
	stallBug("yield although no voter can write", edit{"yield.go", "now+m.length/10, err == nil", "now+m.length/10, err == nil || done"}),
	stallBug("renew a long lease rarely", edit{"term.go", "min(t.length/10, slowestRenewal)", "t.length / 10"}),
	leaseBug("take a voter that has lost its disk for the old one",
		edit{"voter.go", "case v.outdated || req.StorageID != v.head.StorageID:", "case v.outdated:"},
		edit{"proposer.go", "case resp.StorageID != m.StorageID:", "case m == nil:"},
		edit{"change.go", "(c.step == discovering || m.StorageID == resp.StorageID)", "(c.step == discovering || resp != nil)"},
		edit{"voter_reconfigure.go", "case i < 0 || next.Version == 0:", "case i < -1 || next.Version == 0:"}),
	leaseBug("believe a voter that was put back to a backup", edit{
		"voter.go",
		"req.StorageID == v.head.StorageID && req.Saves > v.head.Saves", "req.StorageID == v.head.StorageID && req.Saves > v.head.Saves+1<<40",
	}),
	leaseBug("end a holder because one voter refuses", edit{
		"claim_responses.go",
		"// rate limit, so that one voter cannot make the others write endlessly\n\t\tc.prepare(now)", "\n\t\tc.finish(Overtaken)",
	}),
	leaseBug("leave a voter alone that refuses", edit{
		"claim_responses.go",
		"// rate limit, so that one voter cannot make the others write endlessly\n\t\tc.prepare(now)", "",
	}),
	leaseBug("let whoever asks disturb whoever holds",
		edit{"claim_responses.go", "case free-now > soon:", "case free < 0:"},
		edit{"claim_responses.go", "case free > now:", "case free < -1:"},
		edit{"voter.go", "case resp.Wait > 0:\n\t\tresp.Verdict = Wait\n", "case resp.Wait > 0:\nresp.Verdict = Wait\n\t\tfor _, e := range req.Entries {\n\t\t\tv.slot(e.Service).Promised = req.Ballot\n\t\t}\n"}),
	leaseBug("drop the lease of a service that changes its group", edit{
		"regroup.go",
		"o.proposal = append(o.proposal, e)", "o.proposal = append(o.proposal, Entry{Service: e.Service, Record: Record{Length: c.spec.Length}})",
	}),
	leaseBug("reuse an epoch", edit{
		"claim_responses.go",
		"max(r.Epoch, c.proposer.set.floor())+1,", "max(r.Epoch, c.proposer.set.floor(), 1),",
	}),
	leaseBug("let the former voters go on", edit{
		"voter_reconfigure.go",
		"h.Next, h.Sealed = *next, true", "h.Next, h.Sealed = *next, false",
	}),
	leaseBug("let new voters begin without what the former promised", edit{
		"voter_reconfigure.go",
		"\tv.begin(now, req.Entries)", "\tv.begin(now, req.Entries)\n\tv.quiet = 0",
	}),
	leaseBug("reuse epochs after a recovery", edit{
		"set.go",
		"return s.recovery() << holderBits", "return 0 * s.recovery()",
	}),
	leaseBug("forget the leases that only lost voters knew", edit{
		"change.go",
		"Wait: max(c.wait, ReservedFor(c.to.Longest))", "Wait: c.wait",
	}),
	leaseBug("let lost voters help when they are back", edit{
		"liveness.go",
		"range p.set.Lost {", "range p.set.Lost[:0] {",
	}),
	leaseBug("hand over what one former voter knew", edit{
		"change.go",
		"if c.agree(voter, resp) == majority(c.to.Former) {", "if c.agree(voter, resp) == 1 {",
	}),
	leaseBug("take what the last voter says for the newest", edit{
		"claim_responses.go",
		"c.merge(resp)\n\t\tc.tally.agree", "c.newest = resp.Entries\n\t\tc.tally.agree",
	}),
	mirrorBug("go on without a copy before the voters know", edit{
		"peer.go",
		"if p.counts() || p.resync != nil {", "if !p.evicting && (p.counts() || p.resync != nil) {",
	}),
	mirrorBug("start from a copy that is out of date", edit{
		"record.go",
		"case own.Good:", "case own.Good || own.Since != 0:",
	}),
	leaseBug("start from a copy that only lost voters knew to be out of date", edit{ // the schedules of a recovery find it
		"../mirror/record.go",
		"if losses <= r.Losses {", "if true {",
	}),
	mirrorBug("take other copies for equal after a holder that has died", edit{
		"primary.go",
		"} else if !o.Record.Clean && c.Good {", "} else if c.Good && c.Node == \"\" {",
	}),
	mirrorBug("call an end clean that was none", edit{
		"primary.go",
		"next.Clean = false", "next.Clean = o.Record.Clean",
	}),
	mirrorBug("let a copy take writes of an older holder", edit{
		"gate.go",
		"case h.Epoch < g.head.Epoch:", "case h.Epoch+1 < g.head.Epoch:",
	}, edit{
		"gate.go",
		"return h.Epoch == g.head.Epoch && h.Number == g.number", "return h.Epoch+1 >= g.head.Epoch",
	}),
	mirrorBug("write what an old connection still brings", edit{
		"gate.go",
		"return h.Epoch == g.head.Epoch && h.Number == g.number", "return h.Epoch == g.head.Epoch",
	}),
	mirrorBug("believe a copy that has lost power", edit{
		"gate.go",
		"Bitmap: m, CacheLost: g.CacheLost(),", "Bitmap: m,",
	}),
	mirrorBug("keep new writes from a copy that is made equal", edit{
		"peer.go",
		"if p.counts() || p.resync != nil && p.resync.synchronous {", "if p.counts() {",
	}),
	mirrorBug("write and copy the same place at once", edit{
		"op.go",
		"o.resync != nil && !o.resync.synchronous", "o.resync != nil",
	}),
	mirrorBug("write twice to the same place at once", edit{
		"op.go",
		"&& !p.bypasses(o) &&", "&& (p.resync != nil || o.resync != nil) && !p.bypasses(o) &&",
	}),
	mirrorBug("trust a replica that was restored from a snapshot", edit{
		"record.go",
		"return header < c.Generation && (header != 0 || r.converted(c))", "return false",
	}),
	mirrorBug("repair from a replica that is out of date", edit{
		"repair.go",
		"c.connected && !c.evicting && c.good &&", "c.connected && !c.evicting &&",
	}),
	mirrorBug("forget a copy that is made equal when another one is lost", edit{
		"primary.go",
		"		case was, opened, old != nil && c.ID != old.ID: // a resync begins with a new connection\n			h.hangUp(p)", "		case was, opened, old != nil && c.ID != old.ID:\n			h.hangUp(p)\n			for _, o := range h.peers {\n				if o.resync != nil {\n					o.resync.complete = true\n				}\n			}",
	}),

	mirrorBug("record a copy as equal before it has flushed", edit{
		"resync.go",
		"\t\th.finish(r)", "\t\tr.complete = true",
	}),
	mirrorBug("resync only what the primary has marked", edit{
		"peer.go",
		"\t\tregions.Add(dirty)\n", "",
	}),
	mirrorBug("resync only what the replica has marked", edit{
		"peer.go",
		"\t\tregions.Add(p.suspect)\n", "",
	}),
	mirrorBug("trust the backlog after a crash", edit{
		"peer.go",
		"if doubtful || p.acked == 0 {", "if p.acked == 0 {",
	}),
	mirrorBug("forget the writes that a replica has not answered", edit{
		"peer.go",
		"\t\tif p.writes() {", "\t\tif false {",
	}),
	mirrorBug("remove marks while a replica is away", edit{
		"sweep.go",
		"\t\t\told.Remove(h.dirty)\n", "",
	}),
	mirrorBug("remove marks that a resync has not reached", edit{
		"sweep.go",
		"\t\t\told.Remove(p.backlog.bitmap())\n", "",
	}),
	mirrorBug("remove marks of what was not flushed", edit{
		"sweep.go",
		"h.advance(func() { h.sweep.clearing = old })", "h.sweep.clearing = old",
	}),
	mirrorBug("skip a flush after a write that was not durable", edit{
		"commit.go",
		"if p.writes() && !p.Durable {", "if p.Kind == Zero {",
	}),
	mirrorBug("take a region for zeros after a write", edit{
		"op.go",
		"\th.donors.use(p.Off, p.Length)\n\th.zeros.remove(h.geometry, p.Off, p.Length)\n", "\th.donors.use(p.Off, p.Length)\n",
	}),
	mirrorBug("compare while a write is open", edit{
		"op.go",
		"return p.Length > 0 && slices", "return p.Length > 0 && p.Kind != Compare && slices",
	}),
	mirrorBug("trust a standby whose process was restarted", edit{
		"peer.go",
		"case p.counts() && (w.Inherited || !w.Extended):", "case p.counts():",
	}),
	mirrorBug("acknowledge a write while an outdated replica looks newer", edit{
		"op.go",
		" && (ranked || !p.writes())", " && (ranked || true)",
	}),
	mirrorBug("forget the writes that an interrupted resync has left behind", edit{
		"peer.go",
		"\t\tc.backlog.take(&c.resync.behind)\n", "",
	}),
	mirrorBug("forget the writes in flight at the start of a pass", edit{
		"resync.go",
		"if p.writes() && !r.synchronous {", "if p.writes() && false {",
	}),
	mirrorBug("leave a grown range unequal", edit{
		"primary.go",
		"= next.Fresh, o.Geometry.Size, true", "= next.Fresh, o.Geometry.Size, false",
	}),

	followerBug("no copy before a write", "feed.go", "\t\th.saveUnread(s, l, p.Off, p.Length)\n", ""),
	followerBug("an overflow does not spoil the round", "feed.go", "\t\t\tr.spoiled = true\n\t\t\treturn", "\t\t\treturn"),
	followerBug("a read overtakes a write", "op.go", "return !o.changesLocal()", "return true"),
	followerBug("a round begins before the comparisons end", "feed.go", "case l.isIdle():", "case true:"),
	followerBug("a failed read does not spoil the round", "feed.go", "\t\tl.round.spoiled = true\n", ""),
	followerBug("a write waits for the follower", "op.go", "if overlapsAny(p, h.inFlight) || overlapsAny(p, h.queue) {\n\t\th.queue = append(h.queue, p)\n\t\treturn", "if l := h.feed.link(); p.writes() && l != nil && l.sent > 0 || overlapsAny(p, h.inFlight) || overlapsAny(p, h.queue) {\n\t\th.queue = append(h.queue, p)\n\t\treturn"),
	followerBug("forget unanswered data", "feed_session.go", "\t\tb.add(r.Off, r.Length)\n", ""),
	followerBug("forget unanswered comparisons", "feed_session.go", "b.uncompared.SetRange(b.geometry.Touched(r.Off, r.Length))", ""),
	followerBug("forget unanswered zeroings", "feed_session.go", "b.zeroed.SetRange(b.geometry.Touched(r.Off, r.Length))", ""),
	followerBug("ignore the follower's own changes", "feed_backlog.go", "b.taken.addAll(&a.Blocks)", ""),
	followerBug("ignore the changes of earlier primaries", "feed.go", "\tf.held.Add(o.Bitmap)\n", ""),
	followerBug("forget the writes during a round", "feed_session.go", "copy(f.held, f.heldNext)", "clear(f.held)"),
	followerBug("a sweep ignores the follower", "feed.go", "\told.Remove(f.held)\n", ""),
	followerBug("clear marks without recording the point", "feed.go", "if f.recordable.ID != f.confirmed.ID ||", "if f.recordable.ID == \"\" ||"),
	followerBug("no audit after a short verification", "feed_audit.go", "return v.Began != 0 &&", "return v.Running() &&"),
	followerBug("trust an unknown point", "history/history.go", "return mirror.All(g.Regions()), nil", "return mirror.NewDirtyBitmap(g.Regions()), nil"),
	followerBug("no pin for a restored source", "history/history.go", "< max(h.position(h.catalog.Recorded), 0)", "< 0"),
	followerBug("do not compare after a growth", "history/history.go", "size < g.Size || h.catalog", "h.catalog"),
	followerBug("a point before the image is flushed", "history/history.go", "if err := h.image.Flush(); err != nil {", "if err := error(nil); err != nil {"),
	followerBug("overwrite before the undo is durable", "history/history.go", "\tif err := h.catalog.store(h.files); err != nil {\n\t\treturn err\n\t}\n\treturn h.indexes", "\treturn h.indexes"),
	followerBug("trust a directory that was restored alone", "history/history.go", "if isFirstChange && last.Length > 0 {", "if isFirstChange && false {"),
	followerBug("refuse an interrupted commit", "history/history.go", "h.catalog.Raising = true", "h.catalog.Raising = false"),
	followerBug("drop a point without a merge", "history/retention.go", "if i > 0 && !h.catalog.Points[i-1].Damaged {", "if false {"),
	followerBug("an open point expires", "history/retention.go", " || p.ID == c.Viewed\n", "\n"),
	followerBug("a rollback is not flushed", "history/view.go", "return h.image.Flush()", "return nil"),
	followerBug("a rollback saves no undo", "history/view.go", "h.restore(points, h.write)", "h.restore(points, h.image.Write)"),
	followerBug("a rollback without room abandons no point", "history/view.go", "p.Abandoned = true", "p.Abandoned = false"),
	followerBug("a restore saves nothing", "restore/job.go", "if j.Saves() {", "if false {"),
	followerBug("a restore does not pin what it replaces", "history/restore.go", "next.Pinned = ReplacedByRestore", ""),
	followerBug("a restore ignores the dirty bitmap", "restore/compare.go", "regions.Add(j.Offer.Changed)", ""),
	followerBug("a restore ignores the changes since its point", "restore/compare.go", "regions.Add(more)", ""),
	followerBug("a restore trusts the offered point", "restore/compare.go", "slices.Equal(sums, d.sums)", "slices.Equal(sums, sums)"),
	followerBug("a restore does not mark the header", "restore/receiver.go", "Restores: true", "Restores: false"),
	followerBug("a restore is not flushed", "restore/receiver.go", "r.advance(mirror.Op{Kind: mirror.ResyncDone})", "error(nil)"),
	followerBug("a restore leaves replicas up to date", "restore.go", "c.Good = false", ""),
	followerBug("a restore leaves replicas set aside", "restore.go", "c.Aside && !c.Held", "c.Aside || c.Held"),
	followerBug("a restore names a point with other data", "restore/job.go", "j.History.Revert(j.Point.ID)", "error(nil)"),
	followerBug("accept half a restore", "edit.go", "case r.Restore.Node == node:", "case false:"),
	followerBug("a takeover is not flushed", "history/takeover.go", "return h.image.Flush()", "return nil"),
	followerBug("a takeover is not pinned", "history/takeover.go", "next.Pinned = WrittenHere", ""),
	followerBug("a takeover saves no undo", "history/takeover.go", "h.write(extents)", "h.image.Write(extents)"),

	watchdogBug("fed without a renewal", "feeder.go", "last := s.lastFeed(end)", "last := s.lastFeed(max(end, now+time.Hour))"),
	watchdogBug("disarmed while active", "feeder.go", "f.device.Close()", "f.disarm()"),
	watchdogBug("left open after the last feed", "feeder.go", "if f.open && now <= last {", "if false {"),
	watchdogBug("no time for a late reset", "settings.go", "return end - Lateness - s.Timeout", "return end - s.Timeout"),
	watchdogBug("armed after the last stop", "feeder.go", "\tcase s.Armed:\n\t\tf.disarm()\n", "\tcase s.Armed:\n"),
}
