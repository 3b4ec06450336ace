//go:build lab

package journey

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/lab/labtest"
	"srr/lab/ledger"
	"srr/lab/machine"
	"srr/lab/manual"
	"srr/lab/poll"
)

var dayTwo = flag.Bool("day-two", false, "run TestDayTwo, which needs the files of make journey-files")

// A replica is a file, because a machine has the host's kernel, and so no devices of its own.
const (
	pageDevice, replicaFile = "/dev/vg0/disk", "/srv/replica"
	diskSocket              = "/run/disk"
)

// dayTwoServices has the directory of the ledger and its address as parameters.
const dayTwoServices = `groups: {store: {}}
services:
  disk:
    group: store
    nodes: [n1, n2, n3]
    mirror: {device: ` + replicaFile + `, socket: ` + diskSocket + `}
  ledger:
    group: store
    nodes: [n1, n2, n3]
    depends-on: [disk]
    addresses: [%[2]s/24]
    run: [%[1]s/srr-lab-ledger, %[1]s/ledger]
`

// TestDayTwo follows docs/nodes.md on a packaged cluster, until none of its first hosts is left. Then it
// restores the cluster at another site.
func TestDayTwo(t *testing.T) {
	if !*dayTwo {
		t.Skip("make journey-day-two runs it")
	}
	d := newDepot(t, "nodes")
	sections, err := manual.Read(d.Page)
	d.Must(err)
	d.sections = sections
	d.do("Found the cluster", d.found, d.settled("n1 n2 n3", "n1 n2 n3"))
	d.do("Change a service and roll it back", d.changeService)

	d.procedure("Replace a failed server", nil,
		[]task{d.moveTo("n1"), d.lose("n1"), d.load.more, d.install("n1")}, d.settled("n1 n2 n3", "n1 n2 n3"), d.moveTo("n1"))
	d.procedure("Reinstall a server", nil, []task{d.moveTo("n3")})
	d.procedure("Replace a failed server", []string{"n1", "n3"},
		[]task{d.lose("n3"), d.install("n3")}, d.settled("n1 n2 n3", "n1 n2 n3"))
	d.procedure("Replace a running server", nil,
		[]task{d.moveTo("n2"), d.install("n4")}, d.settled("n1 n3 n4", "n1 n3 n4"), d.lose("n2"), d.moveTo("n4"))
	d.procedure("Add a witness", nil, []task{d.install(witness)}, d.settled("n1 n3 n4", "n1 n3 n4"))
	d.procedure("Remove a server", nil, []task{d.moveTo("n3")}, d.settled("n1 n4", "n1 n4 witness"), d.lose("n3"))
	d.procedure("Replace a witness", nil, []task{d.lose(witness), d.install(witness)}, d.settled("n1 n4", "n1 n4 witness"))
	d.procedure("Add a server", nil, []task{d.install("n5")}, d.settled("n1 n4 n5", "n1 n4 witness"), d.moveTo("n5"))
	d.procedure("Rename a node or change its address", nil, nil,
		d.on("n5", "sysctl net.ipv4.conf.eth0.promote_secondaries=1; ip address del 192.0.2.5/24 dev eth0"), d.settled("n1 n4 n5", "n1 n4 witness"), d.moveTo("n1"))
	d.procedure("Renumber the cluster", nil, []task{d.renumber("198.51.100.")},
		d.apply("n4", "198.51.100.80"), d.settled("n1 n4 n5", "n1 n4 witness"), d.moveTo("n5"))
	d.do("Restore the cluster at another site", d.restoreAt("203.0.113."), d.adoptReplica("n5", "n1", "n4"), d.settled("n1 n4 n5", "n1 n4 witness"), d.moveTo("n1"))
	for _, s := range sections {
		if !slices.Contains(d.followed, s.Title) {
			t.Errorf("the journey leaves out the section %q", s.Title)
		}
	}

	d.load.stop()
	d.Must(d.load.failure())
	for _, name := range []string{"n1", "n4", "n5"} {
		replica, err := os.ReadFile(d.containers[name].Path(replicaFile))
		d.Must(err)
		if err := d.load.verify(replica[header:]); err != nil {
			t.Errorf("the replica on %s: %v", name, err)
		}
	}
	runs, err := d.runs()
	d.Must(err)
	fmt.Fprintf(d.Out, "%s\nacknowledged %d writes, ran twice %d\n", runs, d.load.count(), runs.Overlaps())
}

// depot is a rack whose hosts come and go, with Debian and the package.
type depot struct {
	*rack
	dir      string // is on all hosts, and has the ledger with its program
	network  string // the first three octets of the hosts' addresses, with the dot
	load     *diskLoad
	sections []manual.Section
	followed []string
}

func newDepot(t *testing.T, page string) *depot {
	d := &depot{rack: newRack(t, page, nil), network: "192.0.2.", load: newDiskLoad("disk")}
	d.System, d.Files = labtest.Built("debian-postgres"), labtest.Built("journey")
	var err error
	d.dir, err = os.MkdirTemp("/run", "srr-day-two") // srrd runs no program below a directory that all users can write
	d.Must(err)
	t.Cleanup(func() { d.load.stop(); d.Must(os.RemoveAll(d.dir)) })
	program, err := os.ReadFile(labtest.Built("srr-lab"))
	d.Must(err)
	d.Must(os.WriteFile(filepath.Join(d.dir, "srr-lab-ledger"), program, 0o755))
	return d
}

// do runs a phase, after which the client must be served and the strict service must never have run twice.
func (d *depot) do(title string, tasks ...task) {
	d.Helper()
	ctx, cancel := context.WithTimeout(d.Context(), 3*time.Minute)
	defer cancel()
	d.Must(d.phase(ctx, title, append(tasks, d.load.more, d.runsOnce)...))
}

// procedure follows a section of the page. Names are pairs of a host in the page, and the host that takes its place.
func (d *depot) procedure(title string, names []string, before []task, after ...task) {
	d.Helper()
	d.Must(unmatched(d.sections, map[string]hook{title: {}}))
	d.followed = append(d.followed, title)
	words := strings.NewReplacer(append(names, pageDevice, replicaFile)...)
	for _, step := range d.sections[slices.IndexFunc(d.sections, func(s manual.Section) bool { return s.Title == title })].Steps {
		step.Hosts, step.Text = strings.Fields(words.Replace(strings.Join(step.Hosts, " "))), words.Replace(step.Text)
		before = append(before, func(ctx context.Context) error { return d.step(ctx, step) })
	}
	d.do(title, append(before, after...)...)
}

// install boots a new host with an empty device. The package is in root's directory.
func (d *depot) install(name string) task {
	return func(ctx context.Context) error {
		m, err := machine.BootFrom(ctx, filepath.Join(d.System, "root"), d.dir)
		if err != nil {
			return err
		}
		d.containers[name], d.hosts[name] = container{m}, container{m}
		d.plug(cable{name, "eth0", "lan", d.addressOf(name) + "/24", ""})
		d.sh(name, "hostname %s; systemctl stop postgresql@15-main; truncate -s %d %s", name, header+blocks*block, replicaFile)
		d.load.offer(m.Path(diskSocket))
		return d.deliver(ctx, firstVersion)
	}
}

func (d *depot) addressOf(name string) string {
	return d.network + strings.NewReplacer(witness, "9", "n", "").Replace(name)
}

func (d *depot) lose(name string) task {
	return func(ctx context.Context) error {
		d.load.withdraw(d.containers[name].Path(diskSocket))
		return d.destroy(ctx, name)
	}
}

const installPackage = "apt-get install -y --no-install-recommends ./srr_*.deb\n"

// joins runs the last printed join command on a new host.
func (d *depot) joins(name string) task {
	return func(ctx context.Context) error { return d.join(ctx, name, installPackage+joinCommand) }
}

func (d *depot) found(ctx context.Context) error {
	return inOrder(ctx, d.install("n1"), d.install("n2"), d.install("n3"),
		d.on("n1", installPackage+"srrd init --yes --shared --cluster shop --peers n1=192.0.2.1,n2=192.0.2.2 --tolerance 0; systemctl enable --now srrd"), d.joins("n2"),
		d.on("n1", "srrctl node add n3=192.0.2.3 --yes"), d.joins("n3"),
		d.prints("n1", "srrctl quorum", "3 of 3 voters answer"),
		d.apply("n1", "192.0.2.80"), d.on("n1", "srrctl mirror create disk --wait"),
		func(context.Context) error { d.load.start(d.Context()); return nil })
}

func (d *depot) apply(name, address string) task {
	return d.on(name, "srrctl config apply - --yes <<END\n"+fmt.Sprintf(dayTwoServices, d.dir, address)+"END")
}

func (d *depot) prints(name, command, text string) task {
	return func(ctx context.Context) error { return d.await(ctx, name, command, text) }
}

// changeService gives the service another address on one server, and undoes that on another.
func (d *depot) changeService(ctx context.Context) error {
	before, err := d.status(ctx, "n1")
	if err != nil {
		return err
	}
	address := func(want, gone string) task {
		return func(ctx context.Context) error {
			return poll.Until(ctx, time.Second, func() error {
				var all string
				for _, name := range []string{"n1", "n2", "n3"} {
					out, err := d.query(ctx, name, "ip -brief address")
					all += out
					if err != nil {
						return err
					}
				}
				if strings.Count(all, want) != 1 || strings.Contains(all, gone) {
					return fmt.Errorf("want %s once, and not %s:\n%s", want, gone, all)
				}
				return nil
			})
		}
	}
	healthy := d.settled("n1 n2 n3", "n1 n2 n3")
	return inOrder(ctx, d.apply("n2", "192.0.2.81"), address("192.0.2.81", "192.0.2.80"), healthy,
		d.on("n3", fmt.Sprintf("srrctl config rollback %d --yes", before.Shared.Revision.Number)), address("192.0.2.80", "192.0.2.81"), healthy)
}

// moveTo makes a server the primary. The client reads all blocks whenever it connects, and so checks that replica.
func (d *depot) moveTo(name string) task {
	return func(ctx context.Context) error {
		return inOrder(ctx, d.on(name, "srrctl move store "+name+" --timeout 1m"), d.load.more)
	}
}

func (d *depot) status(ctx context.Context, name string) (api.Snapshot, error) {
	var status struct{ Snapshot api.Snapshot }
	out, err := d.hosts[name].RunWith(ctx, nil, "sh", "-c", "srrctl status --output json || true")
	if err == nil {
		err = json.Unmarshal([]byte(out), &status)
	}
	return status.Snapshot, err
}

// settled waits until each of the servers is green, and reports these voters and a replica on every server.
func (d *depot) settled(servers, voters string) task {
	check := func(ctx context.Context, name string) error {
		s, err := d.status(ctx, name)
		if err != nil {
			return err
		}
		disk, err := s.FindService("disk")
		if err != nil || disk.Mirror == nil || s.Quorum == nil {
			return fmt.Errorf("%s knows no mirror or no quorum", name)
		}
		var replicas, voting []string
		for _, c := range disk.Mirror.Copies {
			if !c.UpToDate() {
				return fmt.Errorf("on %s, the replica of %s is %s", name, c.Node, c.Summary())
			}
			replicas = append(replicas, c.Node)
		}
		for _, v := range s.Quorum.Voters {
			voting = append(voting, v.Name+v.Fault)
		}
		list := func(names []string) string { return strings.Join(slices.Sorted(slices.Values(names)), " ") }
		if list(replicas) != servers || list(voting) != voters {
			return fmt.Errorf("%s reports the replicas %s and the voters %s, want %s and %s", name, replicas, voting, servers, voters)
		}
		return nil
	}
	return func(ctx context.Context) error {
		for name := range strings.FieldsSeq(servers) {
			if err := poll.Until(ctx, 500*time.Millisecond, func() error { return check(ctx, name) }); err != nil {
				return err
			}
			if err := d.await(ctx, name, "srrctl status", "Nothing is wrong"); err != nil {
				return err
			}
		}
		return nil
	}
}

func (d *depot) runs() (ledger.History, error) {
	text, err := os.ReadFile(filepath.Join(d.dir, "ledger"))
	if err != nil {
		return nil, err
	}
	return ledger.Read(bytes.NewReader(text))
}

// runsOnce waits until the strict service runs, and fails if it ever ran twice.
func (d *depot) runsOnce(ctx context.Context) error {
	var runs ledger.History
	since := ledger.Now()
	err := poll.Until(ctx, 200*time.Millisecond, func() (err error) {
		if runs, err = d.runs(); err == nil && runs.Last().Last < since {
			err = fmt.Errorf("the strict service does not run: %s", runs)
		}
		return err
	})
	if runs.Overlaps() > 0 {
		return fmt.Errorf("the strict service ran twice: %s", runs)
	}
	return err
}
