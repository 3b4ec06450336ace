//go:build lab

package shared

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/identity"
	"srr/lab/cluster"
	"srr/lab/labtest"
	"srr/lab/poll"
)

var walkSeed = flag.Uint64("walk", 4, "the seed of TestSharedRandom; an even one has a witness")

const walkSteps = 10

// TestSharedRandom drives a cluster with a mirror through random commands and faults, and then follows the advice of status
// until that is green. No two hosts may serve the mirror, and no command may stop it. The virtual cluster covers all else.
func TestSharedRandom(t *testing.T) {
	w := newWalk(t, *walkSeed)
	for step := range uint64(walkSteps) {
		// Each step has its own generator, so that an outcome that depends on timing does not shift later draws.
		w.rand = rand.New(rand.NewPCG(*walkSeed, step))
		w.step()
	}
	w.endFaults()
	w.followAdvice()
}

// walk is the run of one seed.
type walk struct {
	*bed
	rand    *rand.Rand
	began   time.Time
	hosts   map[string]*host
	journal []string
	view    *api.Shared // of the running server with the latest revision
	git     []string    // the definitions that the operator has written, which never have an ID
}

// newWalk starts two servers and a third member, which is a witness if the seed is even.
func newWalk(t *testing.T, seed uint64) *walk {
	t.Parallel() // it mostly waits
	f := labtest.Up(t, labtest.Options{Topology: "lan-five", Timers: "hello", Poll: poll.Policy{Timeout: 2 * time.Minute, Interval: 250 * time.Millisecond}})
	w := &walk{bed: &bed{f}, began: time.Now(), hosts: map[string]*host{}}
	w.Diagnose = func(*labtest.Fixture) string { return w.describe() }
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the steps of seed %d; to repeat them: go test -tags lab ./lab/shared -run TestSharedRandom -walk %[1]d\n%s",
				seed, strings.Join(w.journal, "\n"))
		}
	})
	w.found()
	w.addMember(n1, n3, seed%2 == 0)
	w.join(n3)
	w.awaitSuccess(n1, "config", "apply", "--yes", w.write("join: {alone-after: 5s}\n"), w.commitToGit(w.mirror(diskID, replicas, n1)))
	w.createMirror()
	w.followAdvice()
	w.forbidTwoServingHosts()
	return w
}

func (w *walk) found() {
	_, err := cluster.Certify(w.Lab, n1, n2)
	w.Must(err, os.Rename(w.Lab.Path(n1, "ca"), w.pki(n1, identity.DirCA)))
	for _, name := range hostNames {
		w.prepare(name)
	}
	for _, name := range []string{n1, n2} {
		w.writeMainFile(name, fmt.Sprintf("cluster: lab\nshared: true\nnode: {name: %s, heartbeat: 1s}\npeers: {n1: %s, n2: %s}\nquorum: {lease: %s}\n",
			name, address(n1), address(n2), leaseTime))
		w.hosts[name].installed = true
		w.powerOn(name)
	}
	w.awaitSuccess(n1, "cluster", "enable", "--yes")
	w.awaitCurrent(n1, n2)
}

// step carries out one command or fault that is possible in the current state.
func (w *walk) step() {
	w.observe()
	w.retireFormerMembers()
	actions := []func() bool{
		w.editMirror, w.applyFromGit, w.rename, w.remove, w.rollback,
		w.addNode, w.replaceNode, w.removeNode, w.joinVacancy, w.joinVacancy,
		w.crash, w.boot, w.boot, w.partition, w.partition, w.heal, w.breakDisk, w.repairAnyDisk, w.loseHost,
		// The guard matters most for an edit that a server misses.
		func() bool { return w.crash() && w.editMirror() },
	}
	for !pick(w, actions)() {
	}
}

func pick[T any](w *walk, from []T) T { return from[w.rand.IntN(len(from))] }

// pickHost calls do with one of the hosts that meet a condition, and reports whether there is any.
func (w *walk) pickHost(is func(name string) bool, do func(name string)) bool {
	names := hostsThat(is)
	if len(names) > 0 {
		do(pick(w, names))
	}
	return len(names) > 0
}

func (w *walk) note(format string, args ...any) {
	line := fmt.Sprintf("%5.1fs ", time.Since(w.began).Seconds()) + fmt.Sprintf(format, args...)
	line = strings.ReplaceAll(line, w.Lab.Path("cl")+"/", "")
	w.journal = append(w.journal, line)
	if testing.Verbose() {
		fmt.Println(w.Name(), line)
	}
}

// observe updates the view.
func (w *walk) observe() {
	var latest *api.Shared
	for _, name := range hostsThat(w.isRunningServer) {
		if s := w.snapshot(name).Shared; s != nil && (latest == nil || s.Revision.Number > latest.Revision.Number) {
			latest = s
		}
	}
	if latest != nil {
		w.view = latest
	}
}

// try runs srrctl, and interrupts it after a time, as an operator would.
func (w *walk) try(on string, patience time.Duration, args ...string) (out string, code int) {
	ctx, cancel := context.WithTimeout(w.Ctx, patience)
	defer cancel()
	cmd := labtest.SrrctlCommand(ctx, w.Lab, on, args...)
	output, _ := cmd.CombinedOutput()
	return string(output), cmd.ProcessState.ExitCode()
}

func (w *walk) read(on string, args ...string) string {
	out, _ := w.try(on, time.Minute, args...)
	return out
}

func (w *walk) describe() string {
	var text strings.Builder
	for _, name := range hostsThat(w.isRunningServer) {
		fmt.Fprintf(&text, "%s: status\n%s\n", name, w.read(name, "status"))
	}
	if names := hostsThat(w.isRunningServer); len(names) > 0 {
		for _, args := range [][]string{{"config", "history"}, {"config", "show"}, {"quorum"}, {"explain", w.currentName(names[0])}} {
			fmt.Fprintf(&text, "%s: %s\n%s\n", names[0], args, w.read(names[0], slices.DeleteFunc(args, func(a string) bool { return a == "" })...))
		}
	}
	return text.String()
}
