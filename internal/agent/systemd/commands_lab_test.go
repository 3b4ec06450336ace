//go:build lab

package systemd

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/service"
)

// stuckVolume is a resource whose stop fails.
const stuckVolume = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\nExecStop=false\n"

// TestCrashExcusesNoOtherPart: the program has crashed, and the unmount of another part fails.
func TestCrashExcusesNoOtherPart(t *testing.T) {
	b := newBench(t)
	b.write("shop-volume.service", "[Unit]\nPartOf=shop.target\n"+stuckVolume)
	b.write("shop-db.service", "[Unit]\nPartOf=shop.target\n[Service]\n"+sleeps+"\n")
	b.write("shop.target", "[Unit]\nWants=shop-volume.service shop-db.service\n")
	a := b.agent("shop.target")
	b.call(a, service.Start, service.OK, false, "")
	how := b.watch(a)
	systemctl(t, "kill", "-s", "KILL", "shop-db.service")
	b.ended(how, "shop-db.service is failed")
	b.call(a, service.Stop, service.Failure, false, "reset-failed shop-volume.service")
}

// TestStopByOthersIsNoCrash: the enforcer or an administrator stops the unit, whose processes were alive until then.
func TestStopByOthersIsNoCrash(t *testing.T) {
	b := newBench(t)
	a := b.unit("others.service", "Type=oneshot", "RemainAfterExit=yes", "ExecStart=sh -c 'sleep 1000 &'", "ExecStop=false")
	b.call(a, service.Start, service.OK, false, "")
	systemctl(t, "stop", a.unit)
	b.call(a, service.Stop, service.Failure, false, "reset-failed others.service")
}

// TestVerifiedStopStaysVerified: the unit is failed after its stop, and no longer shows why its ExecStop= did not count.
func TestVerifiedStopStaysVerified(t *testing.T) {
	b := newBench(t)
	dir := t.TempDir()
	b.unit("remains.service", "RemainAfterExit=yes", sleeps, "ExecStop=false")
	for _, primitive := range []service.Primitive{service.Start, service.Stop, service.Stop} {
		a := b.agent("remains.service") // of the next srrd
		a.KeepStateIn(dir)
		b.call(a, primitive, service.OK, primitive == service.Stop, "")
	}
}

// TestEveryFailedStopIsKept: the reset of one part does not release another, whose result systemd has forgotten.
func TestEveryFailedStopIsKept(t *testing.T) {
	b := newBench(t)
	b.write("first.service", "[Unit]\nPartOf=both.target\n"+stuckVolume)
	b.write("second.service", "[Unit]\nPartOf=both.target\n"+stuckVolume)
	b.write("both.target", "[Unit]\nWants=first.service second.service\n")
	for _, order := range [][2]string{{"first.service", "second.service"}, {"second.service", "first.service"}} {
		a := b.agent("both.target")
		b.call(a, service.Start, service.OK, false, "")
		b.call(a, service.Stop, service.Failure, false, "ExecStop= exited with 1")
		systemctl(t, "daemon-reload")
		systemctl(t, "reset-failed", order[0])
		b.call(a, service.Stop, service.Failure, false, "reset-failed "+order[1])
	}
}

// TestFailedTaskBlocksNoStop: last night's backup is bound to the database, and has failed.
func TestFailedTaskBlocksNoStop(t *testing.T) {
	b := newBench(t)
	b.write("backup.service", "[Unit]\nBindsTo=base.service\n[Service]\nType=oneshot\nExecStart=true\nExecStopPost=false\n")
	a := b.unit("base.service", sleeps)
	b.call(a, service.Start, service.OK, false, "")
	if err := exec.Command("systemctl", "start", "backup.service").Run(); err == nil {
		t.Fatal("the backup has succeeded, want it to fail")
	}
	b.call(a, service.Stop, service.OK, true, "")
}

// TestKilledCleanupIsRepeated: the second command is killed in its first run, so systemd skips the third.
func TestKilledCleanupIsRepeated(t *testing.T) {
	for name, c := range map[string]struct {
		setting           string
		repeats, verified bool
	}{
		"succeeds":  {"ExecStop=-false", true, true},
		"refails":   {"ExecStop=false", true, false},
		"sandboxed": {"NoNewPrivileges=yes", false, false},
	} {
		b := newBench(t)
		dir := t.TempDir()
		a := b.unit(name+".service", "Type=oneshot", "RemainAfterExit=yes", "ExecStart=true",
			"WorkingDirectory=-"+dir, "Environment=LAST=third", "EnvironmentFile=-/none", "User=root",
			"ExecStop=mkdir first", "ExecStop=sh -c '! mkdir second || kill -9 0'", "ExecStop=mkdir $LAST", c.setting)
		b.call(a, service.Start, service.OK, false, "")
		for range 2 {
			res := a.Call(t.Context(), agent.Request{Primitive: service.Stop, Timeout: time.Minute})
			if res.Verified != c.verified {
				t.Errorf("%s: %+v, want verified %v", name, res, c.verified)
			}
			if isUnclean := res.Unclean != ""; isUnclean == c.verified {
				t.Errorf("%s: %+v, want unclean %v", name, res, !c.verified)
			}
		}
		if _, err := os.Stat(dir + "/third"); (err == nil) != c.repeats {
			t.Errorf("%s: the skipped command has run: %v, want %v", name, err == nil, c.repeats)
		}
		b.probe(a, !c.verified)
	}
}

func TestReloadDuringARepeatedCleanupHidesNoFailure(t *testing.T) {
	b := newBench(t)
	a := b.unit("reloads.service", "Type=oneshot", "RemainAfterExit=yes", "ExecStart=true", "WorkingDirectory="+t.TempDir(),
		"ExecStop=sh -c '! mkdir killed || kill -9 0; systemctl daemon-reload'", "ExecStop=false")
	b.call(a, service.Start, service.OK, false, "")
	if res := a.Call(t.Context(), agent.Request{Primitive: service.Stop, Timeout: time.Minute}); res.Verified {
		t.Errorf("%+v, want no verified stop, since the last command cannot have succeeded", res)
	}
}
