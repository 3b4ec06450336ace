//go:build lab

package strict

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/lab/labtest"
	"srr/lab/ledger"
)

// fencingLease leaves the real agent time on a busy machine: it runs in the second half of the lease.
const fencingLease = 12 * time.Second

// TestFencing runs the real fence_ipmilan against a simulated BMC. The steps build on each other.
func TestFencing(t *testing.T) {
	b := newBMC(t)
	f := newFixture(t, Options{Lease: fencingLease, Fencing: b.section()})
	b.start(f)
	for _, step := range []struct {
		name string
		run  func(*fixture, *bmc)
	}{
		{"unverified", func(f *fixture, b *bmc) { f.waitsForLease(b, "", "is not verified") }},
		{"verify", (*fixture).verifyDevice},
		{"agent hangs", func(f *fixture, b *bmc) { f.waitsForLease(b, "hang", "did not finish in time") }},
		{"agent does nothing", func(f *fixture, b *bmc) { f.waitsForLease(b, "idle", "fencing of n1 has failed") }},
		{"proof", (*fixture).startsAfterProof},
		{"password", (*fixture).hidesPassword},
	} {
		if !labtest.Run(f, step.name, func(f *fixture) { step.run(f, b) }) {
			return
		}
	}
}

// isolateHolder cuts the first server off while it runs the strict service. It returns when that was, and when the
// service started on the second.
func (f *fixture) isolateHolder() (cut, started time.Duration) {
	f.Must(f.Gather(f.Ctx, first))
	cut = ledger.Now()
	f.Must(f.cut(first))
	h, err := f.Elsewhere(f.Ctx, Strict, first)
	f.Must(err)
	if h.Overlaps() > 0 {
		f.Errorf("it ran twice: %s", h)
	}
	f.Logf("it started on %s after %v", second, h.Last().First-cut)
	return cut, h.Last().First
}

// earliestExpiry is how long the voters reserve the lease after a fault at least: the last renewal may be a tenth old.
const earliestExpiry = fencingLease * 95 / 100

func (f *fixture) waitsForLease(b *bmc, mode, alarm string) {
	f.Must(b.write("mode", mode))
	if cut, started := f.isolateHolder(); started-cut < earliestExpiry || f.Lab.Off(first) {
		f.Errorf("it started after %v, and the holder is off: %t", started-cut, f.Lab.Off(first))
	}
	f.AwaitSrrctl(second, alarm, "status")
	f.Must(b.write("mode", ""), f.join(first))
}

func (f *fixture) awaitProtection(cause api.Cause) {
	f.Eventually("the protection has the cause "+string(cause), func() bool {
		s, err := f.Snapshot(f.Ctx, first)
		for i := range s.Services {
			if svc := &s.Services[i]; err == nil && svc.Name == Strict {
				return svc.Protected.Cause == cause
			}
		}
		return false
	})
}

func (f *fixture) verifyDevice(*bmc) {
	f.Must(f.Gather(f.Ctx, first))
	f.awaitProtection(api.CauseFencing)
	for args, want := range map[string]string{
		first: Strict + " to " + second, second + " --yes": "cannot switch its own power", witness + " --yes": "has no fence device",
	} {
		if out, code := f.Srrctl(second, strings.Fields("fence "+args)...); code == 0 || !strings.Contains(out, want) || f.Lab.Off(first) {
			f.Fatalf("fence %s: exit code %d, want a refusal with %q:\n%s", args, code, want, out)
		}
	}
	f.ExpectSrrctl(second, 0, "its fence device is verified", "fence", first, "--yes")
	if !f.Lab.Off(first) {
		f.Fatal("the node still has power")
	}
	f.ExpectSrrctl(second, 0, "is powered on", "fence", first, "--on")
	f.Must(f.Gather(f.Ctx, first))
	f.awaitProtection("")
	f.ExpectSrrctl(second, 0, "ready", "fence")
	f.AwaitSrrctl(second, "fence_ipmilan is ready", "doctor")
	f.AwaitSrrctl(second, "fence n1 --yes", "events", "--all")
}

func (f *fixture) startsAfterProof(b *bmc) {
	f.Must(b.write("proofs", ""))
	cut, started := f.isolateHolder()
	uptime, _, _ := strings.Cut(b.read("proofs"), " ")
	proof, err := time.ParseDuration(uptime + "s")
	f.Must(err)
	f.Logf("that is %v after the proof", started-proof)
	if proof-cut < fencingLease*4/10 { // the last renewal may be a tenth old
		f.Errorf("the holder was off after %v, which its lease would have survived", proof-cut)
	}
	if started < proof || started > proof+time.Second || started-cut >= earliestExpiry || !f.Lab.Off(first) {
		f.Errorf("the proof came after %v, the start after %v, and the holder is off: %t", proof-cut, started-cut, f.Lab.Off(first))
	}
	f.AwaitSrrctl(second, "n1 is off, and its leases have ended", "events", "--all")
}

func (f *fixture) hidesPassword(b *bmc) {
	f.Must(b.write("mode", "fail"))
	f.Srrctl(second, "reload-config") // which tests the device
	f.AwaitSrrctl(second, "login with *** failed", "status")
	archive := filepath.Join(f.TempDir(), "support.tar.gz")
	f.NodeOutput(second, "srrctl", "support", archive, "--config", f.Lab.Path(second, "srr.yaml"))
	support, err := exec.CommandContext(f.Ctx, "tar", "-xzOf", archive).Output()
	f.Must(err)
	logs, err := filepath.Glob(f.Lab.Path(second, "log", "*"))
	f.Must(err)
	var log []byte
	for _, name := range logs {
		text, _ := os.ReadFile(name) // it may be a directory
		log = append(log, text...)
	}
	for _, c := range []struct{ name, text, has string }{
		{"the arguments of ipmitool", b.read("arguments"), "chassis power off"},
		{"the support archive", string(support), "login with"},
		{"the log", string(log), "login with"},
	} {
		if !strings.Contains(c.text, c.has) || strings.Contains(c.text, bmcPassword) {
			f.Errorf("%s: want %q, and no password", c.name, c.has)
		}
	}
}
