//go:build lab

package routed

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/labtest"
)

var (
	firstSeed = flag.Uint64("seed", 1, "seed of the first cluster")
	labs      = flag.Uint64("labs", 20, "clusters that run side by side")
	stepCount = flag.Int("steps", 10, "faults and commands in each cluster")
	only      = flag.String("only", "", "regular expression that selects the kinds of steps")
	detection = flag.String("detection", "heartbeats", "medium.detection; with routers, the failovers must fail")
)

func TestMain(m *testing.M) { labtest.Main(m) }

// step is a fault with its repair, or a command. It begins and ends with a settled cluster.
type step struct {
	name string
	play func(*bed)
}

var steps = []step{
	{"the holder loses power", func(b *bed) { b.failsOver(b.powerOff) }},
	{"the holder is cut off", func(b *bed) { b.failsOver(b.cut) }},
	{"the holder freezes", (*bed).freezeHolder},
	{"a standby loses power", func(b *bed) { b.movesNothing(b.powerOff(b.anyStandby())) }},
	{"a standby is cut off", func(b *bed) { b.movesNothing(b.cut(b.anyStandby())) }},
	{"a standby is cut off behind its router", func(b *bed) { b.cutBranch(b.cut) }},
	{"a long partition ends", (*bed).healLongPartition},
	{"the link to a standby's router flaps", (*bed).flapBranch},
	{"a standby is cut off while it rejoins", (*bed).cutRejoiningBranch},
	{"srrd restarts during a partition", (*bed).restartInPartition},
	{"a standby is cut off one way behind its router", func(b *bed) { b.cutBranch(b.cutOneWay) }},
	{"the link to a standby's router flaps one way", (*bed).flapBranchInbound},
	{"a standby is cut off one way", func(b *bed) { b.movesNothing(b.cutOneWay(b.anyStandby())) }},
	{"the holder is cut off one way", (*bed).cutHolderOneWay},
	{"the holder is cut off behind its router", (*bed).cutHolderInBranch},
	{"peer links are lost", func(b *bed) { b.movesNothing(b.dropPeerLinks(b.anyServer())) }},
	{"LSAs are lost", func(b *bed) { b.movesNothing(b.dropLSAs(b.anyServer())) }},
	{"peer links and the first replies are lost", (*bed).loseFirstReplies},
	{"srrd is killed", (*bed).killSrrd},
	{"srrd is killed without peer links", (*bed).killUnlinkedSrrd},
	{"srrd restarts on the holder", (*bed).restartSrrd},
	{"ospfd restarts on a standby", (*bed).restartStandbyOSPFd},
	{"ospfd restarts on the holder", (*bed).restartHolderOSPFd},
	{"the address returns", (*bed).moveAndReturn},
	{"move", func(b *bed) { b.moveTo(b.anyStandby()) }},
	{"drain", (*bed).drain},
}

func TestRandomFaults(t *testing.T) {
	labtest.Must(t, lab.CleanUp()) // parallel labs would compete for the leftovers of a killed run
	selected := regexp.MustCompile(*only)
	kinds := slices.DeleteFunc(slices.Clone(steps), func(s step) bool { return !selected.MatchString(s.name) })
	for seed := *firstSeed; seed < *firstSeed+*labs; seed++ {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			b := newBed(t, seed)
			for k := range *stepCount {
				b.pause(b.seconds(0, 3))
				s := kinds[b.random.IntN(len(kinds))]
				b.Logf("%s step %d, web on %s: %s", time.Now().Format("15:04:05.000"), k+1, b.holder, s.name)
				s.play(b)
				b.awaitWithdrawals()
			}
		})
	}
}

// faultLength outlasts a roll call, and ends before the routers notice.
func (b *bed) faultLength() time.Duration { return b.seconds(9, 16) }

// movesNothing lets a fault last for a while, in which no other server may take the address.
func (b *bed) movesNothing(repair func()) {
	began := time.Now()
	for end := began.Add(b.faultLength()); time.Now().Before(end); b.pause(requestEvery) {
		if got := b.owners(); !slices.Equal(got, []string{b.holder}) {
			b.Fatalf("%v have the address, want only %s", got, b.holder)
		}
	}
	repair()
	b.keptServing(b.holder, began)
}

// maxFailures allows for single requests that time out on a busy machine.
const maxFailures = 1

// keptServing lets the cluster settle, and requires that one server has served the client all the time.
func (b *bed) keptServing(server string, since time.Time) {
	b.settle()
	if got := b.client.serversSince(since); !slices.Equal(got, []string{server}) {
		b.Fatalf("%v have served the client, want only %s", got, server)
	}
	if got := b.client.failuresSince(since); got > maxFailures {
		b.Fatalf("%d requests in a row have failed, want at most %d", got, maxFailures)
	}
}

// failsOver requires a successor, and that it stays after the repair.
func (b *bed) failsOver(fault func(node string) (repair func())) {
	b.awaitForgottenFlushes()
	l := b.prepareLoss()
	repair := fault(b.holder)
	b.successorStays(b.awaitSuccessor(l), repair)
}

// freezeHolder requires a failover, but not before dead-after, which counts from the last heartbeat.
func (b *bed) freezeHolder() {
	b.awaitForgottenFlushes()
	l := b.prepareLoss()
	l.notBefore = deadAfter
	repair := b.freeze(b.holder)
	for {
		isTaken := slices.ContainsFunc(b.standbys(), b.hasAddress)
		elapsed := time.Since(l.began)
		if elapsed >= deadAfter-heartbeat {
			break
		}
		if isTaken {
			b.Fatalf("a standby has the address after %.1f s, want none before %s", elapsed.Seconds(), deadAfter)
		}
		b.pause(heartbeat)
	}
	b.successorStays(b.awaitSuccessor(l), repair)
}

// successorStays lets the holder's fault last for a while, and repairs it.
func (b *bed) successorStays(first response, repair func()) {
	switch b.random.IntN(4) {
	case 0:
		b.awaitDeadInterval(b.holder)
	case 1:
		b.kill(first.server, "srrd")
		b.pause(b.seconds(7, 9))
	}
	b.pause(b.seconds(0, 4))
	repair()
	b.keptServing(first.server, first.at)
}

// cutBranch makes a standby take the service on its side of a partition. The client's side must not notice.
func (b *bed) cutBranch(cut func(node string) (repair func())) {
	if b.holder == branch {
		b.moveTo("n1")
	}
	began := time.Now()
	repair := cut("r2")
	if b.random.IntN(2) == 0 {
		b.awaitDeadInterval(branch)
		b.pause(b.seconds(0, 20))
	} else {
		b.pause(b.faultLength())
	}
	repair()
	b.keptServing(b.holder, began)
}

// healLongPartition gives the healed link routes in one direction first. The client's side must not notice.
func (b *bed) healLongPartition() {
	repair := b.cut("r2")
	b.awaitDeadInterval(branch)
	b.pause(viewWithin + b.seconds(0, 20))
	healed := time.Now()
	stays := b.client.serversSince(healed.Add(-viewWithin / 2))
	if len(stays) != 1 {
		b.Fatalf("%v serve the client in the partition, want one server", stays)
	}
	passLSAs := b.delayHealedLink([]string{"input", "output"}[b.random.IntN(2)])
	repair()
	b.keptServing(stays[0], healed)
	passLSAs()
}

// flapBranch repeats a short partition until the holder cannot lower its metric any further.
func (b *bed) flapBranch() {
	if b.holder == branch {
		b.moveTo("n1")
	}
	began := time.Now()
	for range 5 {
		repair := b.cut("r2")
		b.pause(b.faultLength())
		b.wantHolderPreferred()
		repair()
	}
	b.keptServing(b.holder, began)
}

func (b *bed) wantHolderPreferred() {
	if held := b.metricOf(b.holder); b.hasAddress(branch) && b.metricOf(branch) <= held {
		b.Fatalf("the standby has metric %d, want more than the holder's %d", b.metricOf(branch), held)
	}
}

// cutRejoiningBranch cuts off a rebooted standby that has a route to the holder, while the holder has none back.
func (b *bed) cutRejoiningBranch() {
	if b.holder == branch {
		b.moveTo("n1")
	}
	began := time.Now()
	powerOn := b.powerOff(branch)
	b.awaitDeadInterval(branch)
	passUpdates := b.filterAt("r2", "updates", "oifname eth0 "+dropUpdates, "output")
	powerOn()
	holder, err := b.Lab.Topology().Node(b.holder)
	b.Must(err)
	b.Eventually("a route from the standby to the holder", func() bool {
		return b.Exec(branch, "ip", "route", "show", holder.RouterID.String()) != ""
	})
	b.pause(b.seconds(4, 8))
	repair := b.cut("r2")
	passUpdates()
	b.pause(b.faultLength())
	b.wantHolderPreferred()
	if b.random.IntN(2) == 0 {
		b.pause(metricRecovery)
		b.wantHolderPreferred()
	}
	repair()
	b.keptServing(b.holder, began)
}

// restartInPartition requires that a new srrd keeps the metric and the claim that belong to its side.
func (b *bed) restartInPartition() {
	if b.holder == branch {
		b.moveTo("n1")
	}
	began := time.Now()
	repair := b.cut("r2")
	b.awaitDeadInterval(branch)
	b.pause(viewWithin)
	b.kill(b.holder, "srrd")
	b.kill(branch, "srrd")
	b.pause(metricRecovery)
	b.wantHolderPreferred()
	repair()
	b.keptServing(b.holder, began)
}

// flapBranchInbound cuts again at about the time when the holder's metric rises. The standby's route keeps arriving.
func (b *bed) flapBranchInbound() {
	if b.holder == branch {
		b.moveTo("n1")
	}
	began := time.Now()
	for _, cut := range []func(node string) (repair func()){b.cutOutbound, b.cutInbound, b.cutInbound} {
		repair := cut("r2")
		b.pause(b.faultLength())
		repair()
		b.pause(b.seconds(11, 16))
	}
	b.keptServing(b.holder, began)
}

// cutHolderInBranch leaves the successor on the client's side of a long partition. It must stay.
func (b *bed) cutHolderInBranch() {
	if b.holder != branch {
		b.moveTo(branch)
	}
	l := b.prepareLoss()
	repair := b.cut("r2")
	first := b.awaitSuccessor(l)
	b.awaitDeadInterval(branch)
	b.pause(b.seconds(3, 20))
	repair()
	b.keptServing(first.server, first.at)
}

// cutHolderOneWay requires that the cluster recovers, and a failover only if the holder cannot send: one whose LSAs
// still arrive is not lost.
func (b *bed) cutHolderOneWay() {
	var repair func()
	if b.random.IntN(2) == 0 {
		repair = b.cutInbound(b.holder)
		b.pause(b.faultLength())
	} else {
		l := b.prepareLoss()
		repair = b.cutOutbound(b.holder)
		b.awaitSuccessor(l)
		b.pause(time.Until(l.began.Add(b.faultLength())))
	}
	repair()
	b.settle()
}

func (b *bed) loseFirstReplies() {
	node := b.anyServer()
	repairLSAs := b.dropLSAs(node)
	repairLinks := b.dropPeerLinks(node)
	b.pause(tolerance + b.seconds(1, 3))
	repairLSAs()
	b.movesNothing(repairLinks)
}

func (b *bed) kill(node, program string) {
	b.Logf("killing %s on %s", program, node)
	b.Must(b.Lab.Signal(node, program, syscall.SIGKILL))
}

func (b *bed) killSrrd() {
	b.kill(b.anyServer(), "srrd")
	b.movesNothing(func() {}) // its supervisor restarts it
}

func (b *bed) killUnlinkedSrrd() {
	repair := b.dropPeerLinks(b.anyServer())
	b.pause(b.seconds(0, 5))
	b.kill(b.anyServer(), "srrd")
	b.movesNothing(repair)
}

func (b *bed) restartSrrd() {
	b.Must(b.Lab.Signal(b.holder, "srrd", syscall.SIGQUIT))
	b.movesNothing(func() {})
}

// restartOSPFd crashes ospfd, or lets it flush its LSAs and exit.
func (b *bed) restartOSPFd(node string) {
	signal := []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM}[b.random.IntN(2)]
	b.Logf("ospfd on %s is %s", node, signal)
	b.Must(b.Lab.Signal(node, "ospfd", signal))
	b.pause(b.seconds(2, 4))
	b.Must(b.Lab.Restart(node, "ospfd"))
}

func (b *bed) restartStandbyOSPFd() {
	b.restartOSPFd(b.anyStandby())
	b.movesNothing(func() {})
}

// restartHolderOSPFd allows one move, as without a roll call: the routers drop the holder's route until its adjacency is
// back.
func (b *bed) restartHolderOSPFd() {
	began := time.Now()
	b.restartOSPFd(b.holder)
	b.pause(b.faultLength())
	b.settle()
	got := b.client.serversSince(began)
	b.Logf("%v have served the client, with %d failed requests in a row", got, b.client.failuresSince(began))
	if len(got) > 2 {
		b.Fatalf("%v have served the client, want at most one move", got)
	}
}

// moveAndReturn brings the address back when the holder's ospfd is due to have removed the flushed LSA, and another is not.
func (b *bed) moveAndReturn() {
	origin := b.holder
	other := b.anyStandby()
	early := []string{origin, "r1"}[:1+b.random.IntN(2)]
	b.Logf("%v remove flushed LSAs early", early)
	b.forgetFlushedIn("r1", 60)
	b.forgetFlushedIn(other, 60)
	for _, node := range slices.Backward(early) {
		b.forgetFlushedIn(node, 6)
	}
	b.moveTo(other)
	b.pause(b.seconds(8, 10))
	for _, node := range early {
		b.forgetFlushedIn(node, 60)
	}
	b.ExpectSrrctl(origin, 0, "", "move", "web", origin, "--timeout", "1m")
	began := time.Now()
	b.pause(b.faultLength())
	if got := b.client.failuresSince(began); got > maxFailures {
		b.Fatalf("%d requests in a row have failed, want at most %d", got, maxFailures)
	}
	b.settle()
}

func (b *bed) moveTo(node string) {
	b.ExpectSrrctl(node, 0, "", "move", "web", node, "--timeout", "1m")
	b.settle()
	if b.holder != node {
		b.Fatalf("web is on %s, want it on %s", b.holder, node)
	}
}

func (b *bed) drain() {
	node := b.holder
	b.ExpectSrrctl(node, 0, "", "drain")
	b.ExpectSrrctl(node, 0, "", "undrain")
	b.settle()
	if b.holder == node {
		b.Fatalf("web is on %s, want it elsewhere", node)
	}
}
