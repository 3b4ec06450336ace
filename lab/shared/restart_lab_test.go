//go:build lab

package shared

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/internal/identity"
	"srr/lab/labtest"
)

var (
	seed   = flag.Uint64("seed", 1, "of TestSharedKill")
	rounds = flag.Int("rounds", 6, "of TestSharedKill")
)

// TestSharedKill: whenever srrd is killed during config apply, all servers end with the old or all with the new
// revision, and with the new one if the command has succeeded.
func TestSharedKill(t *testing.T) {
	b := newSharedBed(t, "lan")
	names := []string{"app", "web"}
	lead := map[string]int{n1: 10000} // so that no mixture of revisions moves a service
	version := func(host, name string) int { return b.instance(host, name).Preference - lead[host] }
	apply := func(preference int) []string {
		p := fmt.Sprintf("per-node: {n1: {preference: %d}, n2: {preference: %d}, n3: {preference: %[2]d}}", lead[n1]+preference, preference)
		return []string{"config", "apply", "--yes", b.file(b.ledgerService("app", p, "exclusion: strict"), b.ledgerService("web", p))}
	}
	b.run(n1, apply(99)...)
	b.settle(n1, names...)
	began := time.Now()
	b.run(n1, apply(100)...)
	took, inForce := time.Since(began), 100

	random := rand.New(rand.NewPCG(*seed, 0))
	for round := range *rounds {
		author, victim, next := servers[random.IntN(3)], servers[round%3], 101+round
		if round%2 == 0 {
			author = victim
		}
		fraction := random.Float64()
		delay := time.Duration(fraction * fraction * float64(took)) // the commit is early in the command
		cmd := labtest.SrrctlCommand(b.Ctx, b.Lab, author, apply(next)...)
		var out strings.Builder
		cmd.Stdout, cmd.Stderr = &out, &out
		b.Must(cmd.Start())
		time.Sleep(delay)
		b.restart(syscall.SIGKILL, victim)
		_ = cmd.Wait()
		code, old := cmd.ProcessState.ExitCode(), inForce
		b.awaitCurrent(servers...)
		b.EventuallyClear("the same definitions everywhere", func() string {
			inForce = version(author, names[0])
			for _, host := range servers {
				for _, name := range names {
					if got := version(host, name); got != inForce || got != old && got != next {
						return fmt.Sprintf("%s has the preference %d on %s, and %s has %d on %s", name, got, host, names[0], inForce, author)
					}
				}
			}
			return ""
		})
		t.Logf("%s killed %s after the command on %s: exit %d, committed: %t", victim, delay, author, code, inForce == next)
		committed := code == 0 || code == failing
		if !committed && inForce == next && !strings.Contains(out.String(), "srrctl config history") {
			t.Errorf("round %d: srrctl does not say that the change may be committed: %s", round, &out)
		}
		if committed && inForce != next || code == refused && inForce != old {
			t.Errorf("round %d: exit %d, but the preference went from %d to %d", round, code, old, inForce)
		}
		b.awaitSettled()
	}
	b.run(n2, apply(inForce+1)...)
	b.requireOneRun("at the end", names...)
}

// TestSharedCertificateDates: all servers restart at once with certificates that have expired or are not valid yet, as
// after clocks that were ten years off. Nothing stops or moves, and the certificates are renewed.
func TestSharedCertificateDates(t *testing.T) {
	b := newSharedBed(t, "lan")
	b.blank(replicas...)
	b.change(n1, "config", "apply", b.file(b.diskService(), b.ledgerService("app", preferN1, "exclusion: strict"), b.ledgerService("web", preferN1, "addresses: [10.71.1.100/24]")))
	b.createMirror()
	w := b.startWriter()
	b.settle(n1, "app", "web")
	moveCA := func(from, to string) {
		for _, host := range servers {
			b.Retry("the CA on "+host, func() error { return os.Rename(b.pki(host, from), b.pki(host, to)) })
		}
	}
	for _, host := range servers {
		b.issueUser(host, "user-"+host) // which shows that the host has received the CA
	}
	installs := []func(){b.misdated(n1, -10), b.misdated(n2, -10), b.misdated(n3, 10)}
	moveCA(identity.DirCA, "../ca-away") // or each server would renew its certificates before another sees them
	for _, install := range installs {
		install()
	}
	restart := func(when string) {
		b.restart(syscall.SIGQUIT, servers...)
		b.awaitSettled()
		b.requireOneRun(when, "app", "web")
		w.requireUninterrupted(when)
	}
	restart("with invalid dates")
	for _, host := range servers {
		if b.isValid(host, identity.FileNode) {
			t.Fatalf("the certificate of %s is valid", host)
		}
	}
	moveCA("../ca-away", identity.DirCA)
	restart("during the renewal")
	b.awaitRenewed(servers...)
	restart("after the renewal")
}
