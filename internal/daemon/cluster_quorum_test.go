package daemon_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/daemon/daemontest"
)

// Exit codes of srrctl.
const (
	exitRefused  = 4
	exitDegraded = 5
)

// startWitnessedPair starts two servers and a witness, and waits until n1 runs the strict service web.
func startWitnessedPair(t *testing.T) (c *cluster, n1, n2, pi *member) {
	c = newCluster(t, 2, "  web: {addresses: [198.51.100.1], exclusion: strict, per-node: {n1: {preference: 200}}}\n")
	pi = c.startWitnessHost("pi", 9)
	c.start()
	c.awaitSettled("web")
	c.awaitAllVoters()
	return c, c.awaitHolder(webAddr, c.members[0]), c.members[1], pi
}

func (m *member) powerOn() {
	m.Host.PowerOn()
	m.startAsConfigured()
}

// expectSrrctl runs a command, which must exit with a code and print a text.
func (m *member) expectSrrctl(wantCode int, wantText string, args ...string) {
	t := m.cluster.t
	t.Helper()
	output, code := m.Srrctl(args...)
	if code != wantCode {
		t.Fatalf("%q on %s exits with %d, want %d:\n%s", args, m.name, code, wantCode, output)
	}
	if !containsWords(output, wantText) {
		t.Fatalf("%q on %s prints:\n%swant %q", args, m.name, output, wantText)
	}
}

// awaitOutput repeats a command until it prints a text.
func (m *member) awaitOutput(want string, args ...string) {
	m.cluster.t.Helper()
	m.cluster.awaitCheck(fmt.Sprintf("%q from %q on %s", want, args, m.name), func(context.Context) error {
		if output, _ := m.Srrctl(args...); !containsWords(output, want) {
			return fmt.Errorf("it prints:\n%s", output)
		}
		return nil
	})
}

// containsWords ignores how the output is wrapped and aligned.
func containsWords(output, words string) bool {
	return strings.Contains(strings.Join(strings.Fields(output), " "), words)
}

func TestQuorumShowsVotersAndLeases(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2, pi := startWitnessedPair(t)
		for _, m := range []*member{n1, n2, pi} {
			m.awaitOutput("3 of 3 voters answer "+m.name, "quorum")
		}
		n2.expectSrrctl(0, "any one may fail", "quorum")
		n2.await("the round-trip time of pi", func(s *api.Snapshot) bool { return s.Quorum.Voters[2].RoundTripSeconds > 0 })
		n2.await("the lease of n1", func(s *api.Snapshot) bool { return len(s.Quorum.Leases) == 1 && s.Quorum.Leases[0].Holder == "n1" })
		n1.await("more than half a lease", func(s *api.Snapshot) bool { return time.Until(s.Quorum.Leases[0].Until) > c.lease/2 })
	})
}

func TestShutdownKnowsTheQuorum(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		_, _, n2, pi := startWitnessedPair(t)
		pi.Host.PowerOff()
		n2.awaitOutput("2 of 3 voters", "quorum")
		n2.expectSrrctl(0, "do not stop or reboot it", "drain")
		n2.expectSrrctl(exitRefused, "these strict services stop on every node: web", "shutdown")
		n2.expectSrrctl(0, "the quorum needs the vote of n2", "shutdown", "--stop")
	})
}

func TestQuorumRefusesInvalidVoters(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		_, _, n2, _ := startWitnessedPair(t)
		n2.expectSrrctl(exitRefused, "two voters", "quorum", "set", "n1", "n2")
		n2.expectSrrctl(exitRefused, "n9 is not a voter", "quorum", "replace", "n9", "n1")
		n2.expectSrrctl(exitRefused, "x=ADDRESS", "quorum", "replace", "pi", "x")
	})
}

// TestConfirmStoppedEndsLease: the standby says what it waits for, and takes over as soon as the operator confirms.
func TestConfirmStoppedEndsLease(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2, _ := startWitnessedPair(t)
		n1.Host.PowerOff()
		n2.awaitOutput("srrctl confirm-stopped n1 web", "status")
		for _, command := range []string{"status", "explain web", "quorum", "services"} {
			n2.awaitOutput("n1's lease, ", strings.Fields(command)...)
		}
		began := time.Now()
		n2.expectSrrctl(0, "n1's lease of web has ended", "confirm-stopped", "n1", "web", "--yes")
		c.awaitHolder(webAddr, n2)
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("the takeover took %v, want at most 2s", took)
		}
		n1.powerOn()
		c.awaitAllVoters()
	})
}

func TestVoterWithoutStateIsReadmitted(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		_, n1, n2, pi := startWitnessedPair(t)
		pi.Host.PowerOff()
		n1.awaitOutput("with pi gone, the loss of n1 or n2 stops web", "quorum")
		n1.awaitOutput("voter pi does not answer this node", "status")
		if err := os.RemoveAll(filepath.Join(pi.Dir, "state")); err != nil {
			t.Fatal(err)
		}
		pi.powerOn()
		n2.awaitOutput("srrctl quorum replace pi pi", "quorum")
		began := time.Now()
		n2.expectSrrctl(0, "the voters are now: n1, n2, pi", "quorum", "replace", "pi", "pi")
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("the readmission took %v, want at most 2s", took)
		}
		n1.await("three healthy voters in the second set", func(s *api.Snapshot) bool { return s.Quorum.Set == 2 && s.Quorum.Healthy() == 3 })
	})
}

// TestQuorumRecover: one server continues alone once the operator has declared the other voters lost. They return after all.
func TestQuorumRecover(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2, pi := startWitnessedPair(t)
		n2.Host.PowerOff()
		pi.Host.PowerOff()
		time.Sleep(c.lease)
		const lost = "n2, pi are lost for ever"
		recovery := []string{"quorum", "recover", "--longest-lease", "10s"}
		n1.awaitOutput(lost, recovery...)
		n1.expectSrrctl(exitRefused, "start after 11s", recovery...)
		n1.expectSrrctl(0, "", append(recovery, "--confirm", lost)...)
		c.awaitHolder(webAddr, n1)

		defer c.forbidInterruption(n1)()
		n2.powerOn()
		pi.powerOn()
		n2.await("a single voter", func(s *api.Snapshot) bool { return len(s.Quorum.Voters) == 1 })
		pi.awaitOutput("pi does not vote", "quorum")
		n2.expectSrrctl(0, "the voters are now: n1, n2, pi", "quorum", "set", "n1", "n2", "pi")
		c.awaitAllVoters()
	})
}

// TestWitnessCannotWrite: the servers learn of it although no lease changes hands, and the service keeps running.
func TestWitnessCannotWrite(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2, pi := startWitnessedPair(t)
		defer c.forbidInterruption(n1)()
		n1.await("a protected service", func(s *api.Snapshot) bool { return s.Services[0].Protected.Answer == api.AnswerYes })
		pi.Host.PowerOff() // Its first test write is at the start.
		obstacle := filepath.Join(pi.Dir, "state", "votes", "write-test")
		if err := errors.Join(os.RemoveAll(obstacle), os.Mkdir(obstacle, 0o700)); err != nil {
			t.Fatal(err)
		}
		pi.powerOn()
		n2.awaitOutput("voter pi cannot write", "status")
		n1.awaitOutput("while pi cannot write, the loss of n1 or n2 stops web", "quorum")
		pi.awaitOutput("Alarm voter: voter pi cannot write", "quorum")
		n2.awaitOutput("without n2, n1 would have no majority", "survives")
		n1.await("no protection, because of the quorum", func(s *api.Snapshot) bool { return s.Services[0].Protected.Cause == api.CauseQuorum })
	})
}

// TestReplacedWitnessReturns: it and a server are a majority of the former voters, and get no lease.
func TestReplacedWitnessReturns(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		c, n1, n2, pi := startWitnessedPair(t)
		spare := c.startWitnessHost("spare", 10)
		pi.Host.PowerOff()
		n1.awaitOutput("with pi gone", "quorum")
		n1.expectSrrctl(0, "the voters are now: n1, n2, spare", "quorum", "replace", "pi", "spare="+spare.vote.Addr().String())
		n1.expectSrrctl(0, "3 of 3 voters answer n1", "quorum")

		pi.powerOn()
		pi.awaitOutput("pi does not vote", "quorum")
		pi.expectSrrctl(exitDegraded, "", "quorum")
		spare.Kill()
		n1.Host.PowerOff()
		c.forbid(webAddr)
		time.Sleep(2 * c.lease) // The lease of n1 ends, and so does the wait of pi after its start.
		n2.expectSrrctl(exitDegraded, "1 of 3 voters answer n2", "quorum")

		c.forbid(netip.Addr{})
		spare.startAsConfigured()
		c.awaitHolder(webAddr, n2)
	})
}
