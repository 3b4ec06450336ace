//go:build lab

package journey

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/pki/enrol"
	"srr/lab/labtest"
	"srr/lab/machine"
)

var withAnsible = flag.Bool("ansible", false, "run the tests of Ansible, which need Ansible and the files of make journey-files")

const (
	controlNode = "control"
	// definedSecret is in a definition, and must not be in Ansible's output.
	definedSecret = "swordfish"
)

var fleetAddresses = map[string]string{"n1": "192.0.2.1", "n2": "192.0.2.2", "n3": "192.0.2.3", witness: "192.0.2.9"}

// TestAnsibleRole runs the role and the example of the package, by ssh from a control node.
func TestAnsibleRole(t *testing.T) {
	if !*withAnsible {
		t.Skip("make journey-ansible runs it")
	}
	f := newFleet(t, newRack(t, "ansible", nil))
	f.stage("Check fresh hosts", func() {
		f.install("n1", "n2", witness)
		f.play("--check").succeeds().prints("would be founded on n1")
		f.sh("n1", "test ! -e /usr/sbin/srrd")
	})
	f.stage("Found no cluster with --limit", func() {
		f.play("--limit n1").fails().prints("it may exist on n2, witness")
		f.sh("n1", "test ! -e /etc/srr/pki")
	})
	f.stage("Found the cluster", func() {
		f.sh(controlNode, "echo '    # password: %s' >>services/web.yaml", definedSecret)
		f.play("-vvv --diff").succeeds()
		f.wantMembers("n1 voter, n2 voter, witness witness voter")
		f.wantAddress("192.0.2.80")
	})
	f.stage("Change nothing in a second run", func() {
		before := f.shared().Revision
		f.play("").succeeds().changesNothing()
		f.wantRevision(before)
	})
	f.stage("Find a typo with --check", func() {
		before := f.shared().Revision
		f.sh(controlNode, "sed -i s/addresses:/adresses:/ services/web.yaml")
		f.play("--check").fails().prints(" web.yaml:4:", "adresses").changesNothing()
		f.wantRevision(before)
		f.sh("n1", "! ls -d /run/srr-definitions.*")
		f.sh(controlNode, "sed -i s/adresses:/addresses:/ services/web.yaml")
	})
	f.stage("Add a server", func() {
		f.install("n3")
		f.sh(controlNode, `sed -i '/n2:/a\        n3: {srr_address: %s}' inventory.yml`, fleetAddresses["n3"])
		f.play("--limit n3").succeeds()
		f.wantMembers("n1 voter, n2 voter, n3, witness witness voter")
	})
	f.stage("Change a definition while the founder is down", func() {
		before := f.shared().Revision
		f.lose("n1")
		f.sh(controlNode, "sed -i s/2.80/2.81/ services/web.yaml")
		f.play("--check --limit n2").succeeds().prints("change web")
		f.wantRevision(before)
		f.play("--limit n2").succeeds().prints("change web", "absent: n1")
		f.wantAddress("192.0.2.81")
	})
	f.stage("Refuse a reinstalled founder", func() {
		before := f.shared().Revision
		f.install("n1")
		f.play("--limit n1").fails().prints("srrctl node replace n1")
		f.wantRevision(before)
		f.sh("n1", "test ! -e /etc/srr/pki")
	})
	f.stage("Join it after node replace", func() {
		f.sh("n2", "srrctl node replace n1 --yes")
		f.play("--limit n1").succeeds()
		f.wantMembers("n1 voter, n2 voter, n3, witness witness voter")
		f.Must(f.await(f.ctx, "n1", "srrctl status", "Nothing is wrong"))
	})
}

// fleet is a rack with a control node, which has the programs of this host. The other hosts have Debian.
type fleet struct {
	*rack
	ctx context.Context // of the current stage
}

func newFleet(t *testing.T, r *rack) *fleet {
	f := &fleet{rack: r, ctx: t.Context()}
	f.System, f.Files = labtest.Built("debian-postgres"), labtest.Built("journey")
	keys, deb := filepath.Join(f.System, "root/root/.ssh"), filepath.Join(f.Files, firstVersion)
	m, err := machine.Boot(t.Context(), keys, deb)
	f.Must(err)
	f.containers[controlNode], f.hosts[controlNode] = container{m}, container{m}
	f.plug(cable{controlNode, "eth0", "lan", "192.0.2.200/24", ""})
	f.sh(controlNode, "cp -r %s .; cp %s/srr_*.deb srr.deb; dpkg-deb -x srr.deb /tmp/srr; cp -r /tmp/srr/usr/share/srr/ansible/. .", keys, deb)
	for name, address := range fleetAddresses {
		f.sh(controlNode, "echo %s %s >>/etc/hosts", address, name)
	}
	return f
}

func (f *fleet) stage(title string, work func()) {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), 5*time.Minute)
	defer cancel()
	f.Must(f.phase(ctx, title, func(ctx context.Context) error { f.ctx = ctx; work(); return nil }))
}

// install boots new hosts, which do not have the package.
func (f *fleet) install(names ...string) {
	f.Helper()
	for _, name := range names {
		m, err := machine.BootFrom(f.ctx, filepath.Join(f.System, "root"))
		f.Must(err)
		f.containers[name], f.hosts[name] = container{m}, container{m}
		f.plug(cable{name, "eth0", "lan", fleetAddresses[name] + "/24", ""})
		f.sh(name, "hostname %s; systemctl stop postgresql@15-main", name)
	}
	f.sh(controlNode, "ip neighbor flush dev eth0") // a destroyed predecessor had another MAC address
}

func (f *fleet) lose(name string) {
	f.Helper()
	f.Must(f.destroy(f.ctx, name))
	f.sh(controlNode, "rm -r .ansible/cp") // ssh would hang on its shared connection
}

// playRun is the outcome of ansible-playbook.
type playRun struct {
	*fleet
	out    string
	failed bool
}

// play runs the example playbook. No token and no definition may appear in its output or in a host's journal.
func (f *fleet) play(flags string) playRun {
	f.Helper()
	run, err := f.runPlaybook("site.yml " + flags)
	f.Must(err)
	logs := map[string]string{"the output": run.out}
	for name, c := range f.containers {
		logs["the journal of "+name] = c.FullJournal()
	}
	for _, where := range slices.Sorted(maps.Keys(logs)) {
		if strings.Contains(logs[where], enrol.TokenPrefix) || strings.Contains(logs[where], definedSecret) {
			f.Fatalf("%s has a token or a password", where)
		}
	}
	return run
}

func (f *fleet) runPlaybook(arguments string) (playRun, error) {
	const failed = "ansible-playbook has failed"
	out, err := f.shell(f.ctx, controlNode,
		fmt.Sprintf("LC_ALL=C.UTF-8 ANSIBLE_PIPELINING=1 ansible-playbook -i inventory.yml %s || echo %s", arguments, failed))
	return playRun{f, out, strings.Contains(out, failed)}, err
}

func (r playRun) want(ok bool, what string) playRun {
	r.Helper()
	if !ok {
		r.Fatalf("the play should %s:\n%s", what, r.out[max(0, len(r.out)-8000):])
	}
	return r
}

func (r playRun) succeeds() playRun { r.Helper(); return r.want(!r.failed, "succeed") }

func (r playRun) fails() playRun { r.Helper(); return r.want(r.failed, "fail") }

func (r playRun) prints(texts ...string) playRun {
	r.Helper()
	for _, text := range texts {
		r.want(strings.Contains(r.out, text), fmt.Sprintf("print %q", text))
	}
	return r
}

func (r playRun) changesNothing() playRun {
	r.Helper()
	return r.prints("changed=0").want(!regexp.MustCompile(`changed=[1-9]`).MatchString(r.out), "change nothing")
}

// shared is the state of the cluster according to n2.
func (f *fleet) shared() *api.Shared {
	f.Helper()
	var status struct{ Snapshot api.Snapshot }
	out, err := f.hosts["n2"].RunWith(f.ctx, nil, "srrctl", "status", "--output", "json")
	f.Must(err)
	f.Must(json.Unmarshal([]byte(out), &status))
	if status.Snapshot.Shared == nil {
		f.Fatal("n2 has no shared configuration")
	}
	return status.Snapshot.Shared
}

func (f *fleet) wantRevision(want api.RevisionRef) {
	f.Helper()
	if got := f.shared().Revision; got != want {
		f.Fatalf("the revision is %v, want %v", got, want)
	}
}

// wantMembers also checks that each member's daemon starts at boot.
func (f *fleet) wantMembers(want string) {
	f.Helper()
	var members []string
	for _, m := range f.shared().Members {
		text, unit := m.Name, "srrd"
		if m.Witness {
			text, unit = text+" witness", "srr-witness"
		}
		if m.Voter {
			text += " voter"
		}
		members = append(members, text)
		f.sh(m.Name, "systemctl is-enabled %s; systemctl is-active %[1]s", unit)
	}
	if got := strings.Join(members, ", "); got != want {
		f.Fatalf("the members are %s, want %s", got, want)
	}
}

// wantAddress waits until the control node reaches a server at the address of a service.
func (f *fleet) wantAddress(address string) {
	f.Helper()
	f.Must(f.await(f.ctx, controlNode, "ssh -o ConnectTimeout=1 "+address+" echo reached", "reached"))
}
