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
	{"a standby loses power", func(b *bed) { b.movesNothing(b.powerOff(b.anyStandby())) }},
	{"a standby is cut off", func(b *bed) { b.movesNothing(b.cut(b.anyStandby())) }},
	{"a standby is cut off behind its router", (*bed).cutBranch},
	{"peer links are lost", func(b *bed) { b.movesNothing(b.dropPeerLinks(b.anyServer())) }},
	{"LSAs are lost", func(b *bed) { b.movesNothing(b.dropLSAs(b.anyServer())) }},
	{"peer links and the first replies are lost", (*bed).loseFirstReplies},
	{"srrd is killed", (*bed).killSrrd},
	{"srrd is killed without peer links", (*bed).killUnlinkedSrrd},
	{"ospfd restarts on a standby", (*bed).restartOSPFd},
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
const maxFailures = 3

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

// flushedFor is how long FRR keeps a flushed LSA. A node that returns meanwhile can flush the successor's route with
// its copy, for a second (docs/routed.md).
const flushedFor = 70 * time.Second

// failsOver requires a successor before the routers have noticed the fault, and that it stays after the repair.
func (b *bed) failsOver(fault func(node string) (repair func())) {
	b.pause(time.Until(b.withdrawnAt.Add(flushedFor)))
	lost, err := b.Lab.Topology().Node(b.holder)
	b.Must(err)
	repair := fault(lost.Name)
	began := time.Now()
	b.Eventually("a successor", func() bool { return len(b.client.serversSince(began)) > 0 })
	responses := b.client.since(began)
	first := responses[slices.IndexFunc(responses, func(r response) bool { return r.server != "" })]
	b.Logf("failover to %s after %.1f s", first.server, first.at.Sub(began).Seconds())
	if !b.Lab.HasRoute("cl", lost.RouterID) {
		b.Fatalf("the routers have lost %s, want a failover before that", lost.Name)
	}
	switch b.random.IntN(4) {
	case 0:
		b.Eventually("the dead interval", func() bool { return !b.Lab.HasRoute("cl", lost.RouterID) })
	case 1:
		b.kill(first.server, "srrd")
		b.pause(b.seconds(7, 9))
	}
	b.pause(b.seconds(0, 4))
	repair()
	b.keptServing(first.server, first.at)
}

// cutBranch makes a standby take the service on its side of a partition. The client's side must not notice.
func (b *bed) cutBranch() {
	if b.holder == branch {
		b.moveTo("n1")
	}
	began := time.Now()
	repair := b.cut("r2")
	b.pause(b.faultLength())
	repair()
	b.withdrawnAt = time.Now()
	b.keptServing(b.holder, began)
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

func (b *bed) restartOSPFd() {
	node := b.anyStandby()
	b.kill(node, "ospfd")
	b.pause(b.seconds(1, 3))
	b.Must(b.Lab.Restart(node, "ospfd"))
	b.movesNothing(func() {})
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
