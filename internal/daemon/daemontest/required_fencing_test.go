package daemontest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"srr/internal/platform/platformtest"
)

// withRequiredFencing runs a test on drawn clusters with each kind of voters. The service db runs on n1.
func withRequiredFencing(t *testing.T, seeds uint64, test func(p *player, seed uint64)) {
	for seed := range seeds {
		runCase(t, fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, uint64(len(t.Name()))))
			f := Features{
				Voters:  []Voters{WitnessHost, StorageWitness, ThreeServers}[seed%3],
				Fencing: true, RequiresFencing: true, Shared: r.IntN(2) == 0, Groups: r.IntN(2) == 0,
				StopTime: r.IntN(2) == 0, Tolerance: pick(r, 0, 3*time.Second),
			}
			t.Log(f)
			p := operate(t, f)
			p.expectHolder("db", p.member("n1"))
			test(p, seed/3)
		})
	}
}

// do plays a verb on a member, also where a schedule would skip it, and returns its repair.
func (p *player) do(line string) (repair func()) {
	p.logf("%s", line)
	name, node, _ := strings.Cut(line, " ")
	s := &step{verb: named(name)[0], site: p.site, judge: p.judge, node: p.member(node)}
	s.sawOutage = map[*observed]bool{}
	p.judge.beginStep(s)
	s.do(s)
	return func() { s.repair(s) }
}

// expectTakeover waits, and then checks whether db runs on a standby.
func (p *player) expectTakeover(after time.Duration, want bool) {
	p.T.Helper()
	time.Sleep(after)
	got := false
	for _, m := range p.servers[1:] {
		got = got || m.Host.Runs("db") || m.Host.Runs("db"+dependencySuffix)
	}
	if got != want {
		output, _ := p.member("n2").status()
		p.T.Fatalf("db runs on a standby: %v, want %v\n%s", got, want, output)
	}
}

func (p *player) expectPower(name string, want bool) {
	p.T.Helper()
	if got := p.member(name).Host.On(); got != want {
		p.T.Errorf("%s has power: %v, want %v", name, got, want)
	}
}

// waitingStandby returns the server that has claimed db.
func (p *player) waitingStandby() *member {
	for _, m := range p.servers[2:] {
		if output, _ := m.Srrctl("quorum"); strings.Contains(output, "a proof that") {
			return m
		}
	}
	return p.servers[1]
}

func (p *player) rebootOthers() {
	for _, m := range p.members()[1:] {
		p.do("reboot " + m.name)
	}
	p.expectTakeover(aloneAfter+p.SettleTime(), false)
}

func TestRequiredFencingWaitsForTheDevice(t *testing.T) {
	withRequiredFencing(t, 9, func(p *player, round uint64) {
		repair := p.do("fence-down n1")
		p.do("fence-slow n1")
		switch round {
		case 0:
			p.do("dead-port n1")
		case 1:
			p.do("srrd-dead n1")
		case 2:
			p.must(p.member("n1").Daemon().Detach(p.T.Context()))
		}
		p.expectTakeover(p.SettleTime(), false)
		p.expectOutput(p.waitingStandby(), "status", 0,
			"critical", "[awaiting-fencing]", "Unable to connect", "srrctl confirm-stopped n1 db")
		if round == 0 {
			p.rebootOthers()
		}
		repair()
		p.expectTakeover(slowFencing, false)
		p.expectTakeover(6*time.Second, true)
		p.expectPower("n1", false)
	})
}

func TestRequiredFencingAcceptsTheWordOfTheHolder(t *testing.T) {
	withRequiredFencing(t, 6, func(p *player, round uint64) {
		p.do("fence-down n1")
		repair := p.do([]string{"dead-port n1", "power-off n1"}[round])
		p.expectTakeover(p.SettleTime(), false)
		repair()
		p.expectOutput(p.member("n1"), "drain --stop --no-wait", 0) // so that it does not simply continue
		p.expectTakeover(p.SettleTime(), true)
	})
}

func TestRequiredFencingAcceptsAConfirmation(t *testing.T) {
	withRequiredFencing(t, 6, func(p *player, round uint64) {
		p.do("fence-down n1")
		p.do("power-off n1")
		p.expectTakeover(p.SettleTime(), false)
		if round == 1 {
			p.rebootOthers()
		}
		desk := p.servers[1+int(round)%(len(p.servers)-1)]
		p.expectOutput(desk, "confirm-stopped n1 db --yes", 0, "has ended")
		if p.Groups {
			p.expectTakeover(5*time.Second, false)
			p.expectOutput(desk, "confirm-stopped n1 db-base --yes", 0, "may start it now")
		}
		p.expectTakeover(2*time.Second, true)
	})
}

func TestRequiredFencingSparesANodeInMaintenance(t *testing.T) {
	withRequiredFencing(t, 3, func(p *player, _ uint64) {
		p.do("maintenance n1")
		time.Sleep(time.Second)
		p.do("dead-port n1")
		p.expectTakeover(p.SettleTime(), false)
		p.rebootOthers()
		p.expectOutput(p.waitingStandby(), "status", 0, "n1 is in maintenance mode")
		p.expectPower("n1", true)
	})
}

func TestRequiredFencingIgnoresHarmlessEvents(t *testing.T) {
	withRequiredFencing(t, 3, func(p *player, _ uint64) {
		for _, event := range []string{"upgrade n1", "kill-all n1", "switch-reboot n1", "power-failure n1"} {
			p.do(event)
			time.Sleep(2 * p.SettleTime())
			for _, m := range p.servers {
				p.expectPower(m.name, true)
			}
			p.expectOutput(p.member("n2"), "status --exit-code", 0)
		}
		p.do("fence-down n1")
		time.Sleep(time.Minute + 5*time.Second)
		p.expectOutput(p.member("n1"), "show db", 0, "it requires fencing", "could not fence n1")
		go p.member("n1").Srrctl("move", "db", "n2")
		p.expectTakeover(time.Second, true)
		time.Sleep(p.SettleTime())
	})
}

func TestRequiredFencingNeedsAllMembers(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: WitnessHost})
		n1 := p.member("n1")
		p.RequiresFencing = true
		repair := p.do("power-off w")
		p.do("upgrade n1")
		time.Sleep(p.SettleTime())
		p.write(n1.ConfigPath(), p.mainFile(n1))
		p.expectOutput(n1, "reload-config", exitRefused, "w runs an older one or has not been heard")
		repair()
		time.Sleep(p.SettleTime())
		p.expectOutput(n1, "reload-config", 0)
		time.Sleep(time.Second)
		p.expectOutput(n1, "show db", 0, "requires fencing on only one")
	})
}

// TestSlowDeviceIsTried: without the key it cuts the power in time, and its late "off" delays nothing.
func TestSlowDeviceIsTried(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: WitnessHost, Fencing: true})
		p.do("fence-slow n1")
		p.expectOutput(p.member("n2"), "fence n1 --yes", 0, "too slow")
		p.do("reboot n1")
		time.Sleep(2 * p.SettleTime())
		p.expectHolder("db", p.member("n1"))
		p.do("dead-port n1")
		p.expectTakeover(leaseExpiry(p.Features)+overhead, true)
		p.expectPower("n1", false)
	})
}

// TestRequiredFencingBarsAReturningHolder: the preferred node returns while the agent still runs.
func TestRequiredFencingBarsAReturningHolder(t *testing.T) {
	withRequiredFencing(t, 3, func(p *player, _ uint64) {
		const agentTime = 19 * time.Second
		n1 := p.member("n1")
		n1.Host.SetFenceDelay(agentTime)
		repair := p.do("dead-port n1")
		for end := time.Now().Add(p.SettleTime()); n1.Host.On() && time.Now().Before(end); {
			time.Sleep(requestInterval)
		}
		repair()
		p.do("reboot n1")
		time.Sleep(agentTime - bootTime - 2*time.Second)
		p.expectOutput(n1, "status", 0, "has returned while it is being fenced")
		if n1.Host.Runs("db") {
			p.T.Error("db runs on n1 while that is being fenced, want it barred")
		}
		time.Sleep(2 * p.SettleTime())
		p.expectHolder("db", n1)
	})
}

func TestRequiredFencingIgnoresAGatewayThatIsDeadForAll(t *testing.T) {
	withRequiredFencing(t, 3, func(p *player, _ uint64) {
		p.do("gateway-down n1")
		time.Sleep(p.SettleTime())
		p.do("power-off n1")
		p.expectTakeover(p.SettleTime(), true)
	})
}

// blockedCluster has lost n1 together with its fence device.
func blockedCluster(t *testing.T) (p *player, powerOn func()) {
	p = operate(t, Features{Voters: WitnessHost, Fencing: true, RequiresFencing: true})
	p.do("fence-down n1")
	powerOn = p.do("power-off n1")
	p.expectTakeover(p.SettleTime(), false)
	return p, powerOn
}

func TestRequiredFencingCoversAnAlias(t *testing.T) {
	Run(t, func(t *testing.T) {
		p, _ := blockedCluster(t)
		n2 := p.member("n2")
		p.write(n2.ConfigPath(), strings.Replace(p.mainFile(n2), "  db:", "  db-renamed:", 1))
		p.expectOutput(n2, "reload-config --pending", 0)
		p.expectOutput(n2, "deactivate db", 0)
		time.Sleep(p.SettleTime())
		if n2.Host.Runs("db-renamed") {
			t.Error("db runs under a new name, want it to wait for a proof")
		}
	})
}

func TestRequiredFencingAcceptsTheBootOfAnExcludedNode(t *testing.T) {
	Run(t, func(t *testing.T) {
		p, powerOn := blockedCluster(t)
		n1 := p.member("n1")
		p.Preferred = false
		p.write(n1.ConfigPath(), strings.Replace(p.mainFile(n1), "  db: {", "  db: {nodes: [n2], ", 1))
		powerOn()
		p.expectTakeover(p.SettleTime(), true)
	})
}

func TestConfirmationIsRefusedForAStartingHolder(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := operate(t, Features{Voters: WitnessHost, Fencing: true, RequiresFencing: true})
		p.service("db").setBehavior(p.member("n2").Host, platformtest.Behavior{StartTime: 7 * time.Second})
		p.expectOutput(p.member("n1"), "drain --no-wait", 0)
		time.Sleep(3 * time.Second)
		p.expectOutput(p.member("n1"), "confirm-stopped n2 db --yes", exitRefused, "reports that db is")
	})
}
