//go:build lab

package journey

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sync/errgroup"

	"srr/internal/api"
	"srr/lab/machine"
)

var patchedHosts = []string{"n1", "n2", witness}

const (
	// ledgerScript starts the strict service. Each server has its own, which a patch can break.
	ledgerScript = "/usr/local/bin/ledger"

	// pauseMessage is what Ansible's module pause prints.
	pauseMessage = "Pausing for"

	patchedServices = `groups: {store: {}}
services:
  disk:
    group: store
    nodes: [n1, n2]
    mirror: {device: ` + replicaFile + `, socket: ` + diskSocket + `}
  ledger:
    group: store
    nodes: [n1, n2]
    depends-on: [disk]
    addresses: [192.0.2.80/24]
    run: [` + ledgerScript + `]
`

	// offerUpgrade installs version 1 of a package, and makes a directory with version 2 the only repository.
	offerUpgrade = `mkdir -p /srv/apt/sample/DEBIAN; cd /srv/apt
for version in 1 2; do
	printf 'Package: sample\nVersion: %s\nArchitecture: all\nMaintainer: lab\nDescription: sample\n' $version >sample/DEBIAN/control
	dpkg-deb --build sample $version.deb
done
dpkg --install 1.deb
cat sample/DEBIAN/control - >Packages <<END
Filename: ./2.deb
Size: $(stat -c %s 2.deb)
SHA256: $(sha256sum 2.deb | cut -d ' ' -f 1)
END
echo 'deb [trusted=yes] file:/srv/apt ./' >/etc/apt/sources.list`

	// showBootID gives the witness the boot ID of its machine. A /proc of its own would have that of the kernel.
	showBootID = `mkdir /etc/systemd/system/srr-witness.service.d
printf '[Service]\nProtectProc=default\n' >/etc/systemd/system/srr-witness.service.d/lab.conf`
)

// TestAnsiblePatching runs patch.yml of the package on two servers and a witness, while a client writes to their mirror.
func TestAnsiblePatching(t *testing.T) {
	if !*withAnsible {
		t.Skip("make journey-ansible runs it")
	}
	p := newPatching(t)
	p.underLoad("Found the cluster", "n1", p.found)
	p.underLoad("Change nothing with --check", "n1", func() {
		p.patch("--check").succeeds().prints("n1 would be patched").changesNothing()
		p.wantReboots()
		p.wantSample("1")
		p.wantDrained()
	})
	p.underLoad("Refuse to start without one host", "n1", func() {
		p.sh(controlNode, "mkdir host_vars; echo 'ansible_port: 23' >host_vars/n2.yml")
		p.patch("").fails().prints("UNREACHABLE").changesNothing()
		p.wantReboots()
		p.sh(controlNode, "rm -r host_vars")
	})
	p.underLoad("Patch all hosts", "n2", func() {
		run := p.patch("").succeeds()
		run.want(!strings.Contains(run.out, pauseMessage), "not pause without OSPF")
		p.wantReboots(witness, "n2", "n1")
		p.wantSample("2")
		p.wantDrained()
	})
	p.underLoad("Pause before the undrain with OSPF", "n2", func() {
		p.patchWith("exit 0", "--limit n1 -e _srr_uses_ospf=true").succeeds().prints(pauseMessage)
		p.wantReboots("n1")
		p.wantDrained()
	})
	p.underLoad("Stop at a server that has lost the program", "n2", func() {
		run := p.patchWith("rm "+ledgerScript, "--limit srr_servers -e srr_patch_timeout=20")
		run.fails().prints("n1 has not recovered", "there is no "+ledgerScript)
		p.wantReboots("n1")
		p.wantDrained()
		p.wantUnprotected("ledger")
	})
	p.underLoad("Reboot nothing until it is repaired", "n2", func() {
		p.patch("").fails().prints("is not ready for patching").changesNothing()
		p.wantReboots()
		p.installLedger("n1")
		p.sh("n1", "systemctl restart srrd") // instead of waiting for its next attempt
		p.awaitHealth()
	})
	p.underLoad("Stop at a failed patch", "n2", func() {
		p.patchWith("exit 1", "--limit srr_servers").fails()
		p.wantReboots()
		p.wantDrained("n1")
	})
	p.underLoad("Leave a drained server drained", "n2", func() {
		p.patch("--limit n1").succeeds().prints("stays drained")
		p.wantReboots("n1")
		p.wantDrained("n1")
		p.sh("n1", "srrctl undrain")
	})
	p.underLoad("Stop at a fault that only a start shows", "n2", func() {
		p.patchWith("sed -i s/^exec/false/ "+ledgerScript, "--limit srr_servers").fails().prints("n2 was neither patched nor rebooted")
		p.wantReboots("n1")
		p.wantDrained()
	})
	p.verifyWrites()
}

// patching is a fleet whose hosts can reboot, with the client and the ledger of a depot. Its control node has no link
// other than that to these hosts.
type patching struct {
	*fleet
	depot    *depot
	hardware map[string]*machine.Hardware
	rebooted []string // by the last play, in order
}

func newPatching(t *testing.T) *patching {
	disks, err := os.MkdirTemp("/dev/shm", "srr-patching")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(disks) }) // after the machines have ended
	d := newDepot(t, "ansible-patching")
	p := &patching{fleet: newFleet(t, d.rack), depot: d, hardware: map[string]*machine.Hardware{}}
	for _, name := range patchedHosts {
		h := &machine.Hardware{Root: filepath.Join(p.System, "root"), Disk: filepath.Join(disks, name), Directories: []string{d.dir}}
		m, err := h.Boot(t.Context())
		p.Must(err)
		t.Cleanup(func() { p.Must(h.Close()) })
		p.hardware[name] = h
		p.containers[name] = container{m}
		p.hosts[name] = container{m}
		p.plug(cable{name, "eth0", "lan", fleetAddresses[name] + "/24", ""})
		p.sh(name, "systemctl mask --now postgresql@15-main\n%s", offerUpgrade)
		d.load.offer(m.Path(diskSocket))
	}
	return p
}

func (p *patching) found() {
	p.sh(witness, "%s", showBootID)
	for _, name := range []string{"n1", "n2"} {
		p.sh(name, "truncate -s %d %s", header+blocks*block, replicaFile)
		p.installLedger(name)
	}
	p.sh(controlNode, "rm services/web.yaml; cat >services/store.yaml <<END\n%sEND", patchedServices)
	p.play("").succeeds()
	p.sh("n1", "srrctl mirror create disk --wait")
	p.awaitHealth()
	p.depot.load.start(p.Context())
	p.Must(p.depot.moveTo("n1")(p.ctx))
}

func (p *patching) installLedger(name string) {
	p.Helper()
	p.sh(name, `printf '#!/bin/sh\nexec %[1]s/srr-lab-ledger %[1]s/ledger\n' >%[2]s; chmod 755 %[2]s`, p.depot.dir, ledgerScript)
}

func (p *patching) awaitHealth() {
	p.Helper()
	p.Must(p.depot.settled("n1 n2", "n1 n2 witness")(p.ctx))
}

// underLoad runs a stage, after which a given server must serve the client, and the service must never have run twice.
func (p *patching) underLoad(title, active string, work func()) {
	p.Helper()
	p.stage(title, func() {
		work()
		p.Must(inOrder(p.ctx, p.depot.load.more, p.depot.runsOnce))
		runs, err := p.depot.runs()
		p.Must(err)
		if got := runs.Last().Node; got != active {
			p.Fatalf("the service runs on %s, want %s", got, active)
		}
	})
}

// patchWith replaces the upgrade of the packages with a shell command.
func (p *patching) patchWith(command, flags string) playRun {
	p.Helper()
	p.sh(controlNode, "echo '- ansible.builtin.shell: %s' >own.yml", command)
	return p.patch("-e srr_patch_tasks=own.yml " + flags)
}

// patch runs the playbook, and meanwhile boots each host that has shut down.
func (p *patching) patch(flags string) playRun {
	p.Helper()
	var (
		firmware errgroup.Group
		mu       sync.Mutex
	)
	current := maps.Clone(p.containers)
	finished := make(chan struct{})
	p.rebooted = nil
	for _, name := range patchedHosts {
		firmware.Go(func() error {
			select {
			case <-finished:
				return nil
			case <-p.containers[name].Ended():
			}
			m, err := p.bootAgain(p.ctx, name)
			if err != nil {
				return fmt.Errorf("reboot %s: %w", name, err)
			}
			mu.Lock()
			defer mu.Unlock()
			current[name] = container{m}
			p.rebooted = append(p.rebooted, name)
			return nil
		})
	}
	run, err := p.runPlaybook("patch.yml -e srr_patch_timeout=90 " + flags)
	close(finished)
	err = errors.Join(err, firmware.Wait())
	for _, name := range p.rebooted {
		p.containers[name] = current[name]
		p.hosts[name] = current[name]
	}
	p.Must(err)
	return run
}

func (p *patching) bootAgain(ctx context.Context, name string) (*machine.Machine, error) {
	ended := p.containers[name]
	p.depot.load.withdraw(ended.Path(diskSocket))
	if err := ended.Close(); err != nil {
		return nil, err
	}
	m, err := p.hardware[name].Boot(ctx)
	if err == nil {
		p.depot.load.offer(m.Path(diskSocket))
	}
	return m, err
}

func (p *patching) wantReboots(want ...string) {
	p.Helper()
	if !slices.Equal(p.rebooted, want) {
		p.Fatalf("the play rebooted %v, want %v", p.rebooted, want)
	}
}

func (p *patching) wantSample(version string) {
	p.Helper()
	for _, name := range patchedHosts {
		out, err := p.query(p.ctx, name, "dpkg-query --show --showformat '${Version}' sample; echo")
		p.Must(err)
		if got := strings.TrimSpace(out); got != version {
			p.Fatalf("%s has version %s of the sample package, want %s", name, got, version)
		}
	}
}

func (p *patching) wantDrained(want ...string) {
	p.Helper()
	s, err := p.depot.status(p.ctx, "n2")
	p.Must(err)
	var drained []string
	for k := range s.Nodes {
		if n := &s.Nodes[k]; n.Has(api.FlagDrained) {
			drained = append(drained, n.Name)
		}
	}
	if !slices.Equal(drained, want) {
		p.Fatalf("the drained servers are %v, want %v", drained, want)
	}
}

func (p *patching) wantUnprotected(name string) {
	p.Helper()
	s, err := p.depot.status(p.ctx, "n2")
	p.Must(err)
	svc, err := s.FindService(name)
	p.Must(err)
	if got := svc.Protected; got.Answer != api.AnswerNo {
		p.Fatalf("on n2, the protection of %s is %q (%s), want %q", name, got.Answer, got.Reason, api.AnswerNo)
	}
}

// verifyWrites stops the client, and looks for its acknowledged writes on the primary.
func (p *patching) verifyWrites() {
	p.Helper()
	load := p.depot.load
	load.stop()
	p.Must(load.failure())
	replica, err := os.ReadFile(p.containers["n2"].Path(replicaFile))
	p.Must(err)
	p.Must(load.verify(replica[header:]))
	runs, err := p.depot.runs()
	p.Must(err)
	fmt.Fprintf(p.Out, "%s\nacknowledged %d writes, ran twice %d\n", runs, load.count(), runs.Overlaps())
}
