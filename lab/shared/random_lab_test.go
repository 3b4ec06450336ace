//go:build lab

package shared

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/identity"
	"srr/lab/cluster"
	"srr/lab/labtest"
	"srr/lab/poll"
)

// Seed 4 has a witness. The first step of 391 doubles the application unless the guard refuses it, and that of 3089 stops the
// mirror. Choose such seeds again after a change of the draws.
var (
	seedList = flag.String("seeds", "4,391,3089", "the seeds of TestSharedRandom, as in 1-40,77")
	repairs  = flag.Int("repairs", 1, "how often TestSharedRandom disturbs and repairs each cluster")
)

const stepsPerRound = 12

// TestSharedRandom drives a cluster through random commands and faults, and then follows the advice of status until that
// is green. No strict service may run twice, and no command may stop the mirror.
func TestSharedRandom(t *testing.T) {
	t.Parallel()
	for _, seed := range parseSeeds(t, *seedList) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := newWalk(t, seed)
			for step := range *repairs * stepsPerRound {
				// Each step has its own generator, so that an outcome that depends on timing does not shift later draws.
				w.rand = rand.New(rand.NewPCG(seed, uint64(step)))
				w.step()
				w.requireExclusion()
				if (step+1)%stepsPerRound == 0 {
					w.endFaults()
					w.followAdvice()
					w.requireExclusion()
				}
			}
		})
	}
}

func parseSeeds(t *testing.T, list string) (seeds []uint64) {
	for item := range strings.SplitSeq(list, ",") {
		from, to, _ := strings.Cut(item, "-")
		first, errFirst := strconv.ParseUint(from, 10, 32)
		last, errLast := strconv.ParseUint(cmp.Or(to, from), 10, 32)
		labtest.Must(t, errFirst, errLast)
		for seed := first; seed <= last; seed++ {
			seeds = append(seeds, seed)
		}
	}
	return seeds
}

// walk is the run of one seed.
type walk struct {
	*bed
	rand    *rand.Rand
	began   time.Time
	hosts   map[string]*host
	journal []string
	view    *api.Shared // of the running server with the latest revision
	git     []gitFile
	// loosened are the times, on the ledger's clock, at which a command may have made the application non-strict.
	loosened []time.Duration
}

// newWalk starts two servers and a third member, which is a witness if the seed is even.
func newWalk(t *testing.T, seed uint64) *walk {
	t.Parallel() // it mostly waits
	f := labtest.Up(t, labtest.Options{Topology: "lan-five", Timers: "hello", Poll: poll.Policy{Timeout: 2 * time.Minute, Interval: 250 * time.Millisecond}})
	w := &walk{bed: &bed{f}, began: time.Now(), hosts: map[string]*host{}}
	w.Diagnose = func(*labtest.Fixture) string { return w.describe() }
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the steps of seed %d; to repeat them: go test -tags lab ./lab/shared -run TestSharedRandom -seeds %[1]d -repairs %d\n%s",
				seed, *repairs, strings.Join(w.journal, "\n"))
		}
	})
	w.found()
	w.addMember(n1, n3, seed%2 == 0)
	w.join(n3)
	w.awaitSuccess(n1, "config", "apply", "--yes", w.write(settings(true)),
		w.commitToGit(app, w.application(app.id, seed%4 < 2, nil, n2)), w.commitToGit(disk, w.mirror(disk.id, replicas, n1)))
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
			name, address(n1, false), address(n2, false), leaseTime))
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
		w.editApplication, w.editApplication, w.editApplication, w.editMirror, w.applyFromGit, w.rename, w.remove, w.rollback, w.editAccess,
		w.addNode, w.replaceNode, w.removeNode, w.changeAddress, w.cancelToken, w.joinVacancy, w.joinVacancy,
		w.crash, w.boot, w.boot, w.partition, w.partition, w.heal, w.breakDisk, w.repairAnyDisk, w.loseHost,
		// The guard matters most for an edit that a server misses.
		func() bool { return w.partition() && w.editApplication() },
		func() bool { return w.partition() && w.editApplication() },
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
		for _, args := range [][]string{{"config", "history"}, {"config", "show"}, {"quorum"}, {"explain", w.currentName(names[0], disk)}} {
			fmt.Fprintf(&text, "%s: %s\n%s\n", names[0], args, w.read(names[0], slices.DeleteFunc(args, func(a string) bool { return a == "" })...))
		}
	}
	return text.String()
}
