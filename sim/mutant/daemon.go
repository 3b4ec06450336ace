package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
)

// daemonMutants are bugs that only show when the whole daemon runs.
var daemonMutants = []mutant{
	bug("the kill list has no control groups", "daemon/quorum/kill_list.go",
		"if s.Agent.Traits().Groups {", "if false {"),
	bug("a restarted voter forgets its quiet period", "lease/votes/durable.go",
		"d.voter = lease.NewVoter(d.clock(), head, entries,",
		"head.Longest = 0; d.voter = lease.NewVoter(d.clock(), head, entries,"),
	bug("a restart of srrd forgets the drain", "node/restore.go",
		"n.admin.flags = s.Flags", "n.admin.flags = s.Flags & medium.Maintenance"),
	bug("the lease is twice as long", "daemon/quorum/leases.go",
		"Length: c.Quorum.Lease,", "Length: 2 * c.Quorum.Lease,"),
	bug("the storage race gets no evidence", "daemon/quorum/race.go",
		`storage == "" || output == q.fitnessOf`, `storage == "" || true`),
	bug("a restart of srrd restarts the strict services", "daemon/quorum/leases.go",
		"Killed: u.Done >= enforcer.Killed,", "Killed: true,"),

	bug("a restart of srrd forgets stops and moves", "node/restore.go",
		"if s.Intent.Version.Counter > medium.MaxNumber {", "if true {"),
	bug("a restart of srrd forgets maintenance mode", "node/restore.go",
		"n.admin.flags = s.Flags", "n.admin.flags = s.Flags &^ medium.Maintenance"),
	bug("the peers ignore the tolerance", "daemon/network/peers.go",
		"Tolerance: n.host.Config().Tolerance,", ""),
	bug("the peers wait for the tolerance twice", "daemon/network/peers.go",
		"Tolerance: n.host.Config().Tolerance,", "Tolerance: 2 * n.host.Config().Tolerance,"),
	bug("a check must fail three times as often", "daemon/services/checks.go",
		"Fall: s.Check.Fall,", "Fall: 3 * s.Check.Fall,"),
	bug("neither side of a split brain yields", "node/rules.go",
		"if i.unit.view.outranks == 0 {", "if i.unit.view.outranks == 0 || i.unit.contest.since != 0 {"),
	bug("shutdown stops a service that no other node can take", "daemon/shutdown.go",
		"if c.StopRest || d.exit.shutdown", "if c.StopRest = true; c.StopRest || d.exit.shutdown"),
	bug("a planned move does not wait for the voters", "node/voluntary_stop.go",
		"!holdsAny(u) && !n.isFailover(u)", "false"),
	bug("status exits with 0 unless a problem is critical", "status/diagnosis/problems.go",
		"return p.Severity != api.Notice })\n}\n\n// join", "return p.Severity == api.Critical })\n}\n\n// join"),
	bug("no service fails back", "node/failback.go",
		"if delay == service.NeverFailBack && n.byPreference(u) {", "if n.byPreference(u) {"),
	bug("after a split brain, the instance without clients stays", "node/takeover.go",
		"if !n.holderAwaitsYield(u) || !isUnannounced(", "if true || !isUnannounced("),
	bug("the standbys do not wait for a holder that switches its definition", "node/comeback.go",
		"if u.comeback.of == 0 ||", "if true ||"),
	{"a holder that still renews its lease is fenced", []edit{
		{"lease/fencing.go", "at = max(at, renewed+fenceAfter(holder.equivalent()))", "at = max(at, renewed)"},
		{"lease/voter_fencing.go", "v.reconnected[from])+fenceAfter(length)", "v.reconnected[from])-length"},
	}},

	bug("pager: a failing check is only a warning", "status/diagnosis/problems_verdict.go",
		"case v.isDown(svc), ", "case "),
	bug("pager: a critical problem is sent as a warning", "notify/watch.go",
		"api.Critical: failed}", "api.Critical: degraded}"),
	bug("pager: no interruption is planned", "status/interruption/record.go",
		"t.isOutage = !t.isOrdered(c, svc)", "t.isOutage = true"),
	bug("pager: an outage begins at its detection", "status/interruption/sight.go",
		"t.began = t.lastSign(c, svc)", "t.began = c.snapshot.At"),
}

const virtualCluster = "./internal/daemon/daemontest"

// violation matches a schedule that the judge has failed, and its rule.
var violation = regexp.MustCompile(`(?s)--- FAIL: (\w+)/(\S+).*? violation: ([a-z ]+):`)

// huntInVirtualCluster plays the seeded and then the written schedules of CI until the judge fails one. It returns
// "SCHEDULE | RULE", or "" if all pass.
func huntInVirtualCluster(ctx context.Context, overlay, bin string) (string, error) {
	build := exec.CommandContext(ctx, "go", "test", "-c", "-overlay", overlay, "-ldflags=-w", "-o", bin, virtualCluster)
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build: %w\n%s", err, out)
	}
	if found, err := playUntilFailed(ctx, bin, "TestSchedules.*"); found != "" || err != nil {
		return found, err
	}
	return playUntilFailed(ctx, bin, "TestWritten.*")
}

func playUntilFailed(ctx context.Context, bin, test string) (string, error) {
	out, err := exec.CommandContext(ctx, bin, "-test.run", "^"+test+"$", "-until-failed").CombinedOutput()
	if found := violation.FindSubmatch(out); found != nil {
		schedule := fmt.Sprintf("^%s$/^%s$", found[1], regexp.QuoteMeta(string(found[2])))
		return fmt.Sprintf("%s | %s", found[2], found[3]), errors.Join(saveLog(out), passesWithoutBug(ctx, schedule))
	}
	if err != nil {
		const shown = 4096
		return "", fmt.Errorf("the schedules have failed without a violation: %w\n%s", err, out[max(len(out)-shown, 0):])
	}
	return "", nil
}

// passesWithoutBug shows that the planted bug is why a schedule has failed.
func passesWithoutBug(ctx context.Context, schedule string) error {
	out, err := exec.CommandContext(ctx, "go", "test", "-count=1", "-run", schedule, virtualCluster).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s also fails without the bug: %w\n%s", schedule, err, out)
	}
	return nil
}

// saveLog keeps the output for the last bug that was found.
func saveLog(out []byte) error {
	return errors.Join(os.MkdirAll("build", 0o755), os.WriteFile("build/mutant.log", out, 0o644))
}
