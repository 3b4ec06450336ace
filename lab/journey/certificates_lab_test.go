//go:build lab

package journey

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/identity"
	"srr/internal/mirror/nbd/nbdtest"
	"srr/internal/pki/ca"
	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/labtest"
	"srr/lab/ledger"
	"srr/lab/poll"
)

func TestMain(m *testing.M) { labtest.Main(m) }

const (
	// lifeLeft is the remaining validity of the first certificates. The members only have to meet once in that time.
	lifeLeft = 15 * time.Second

	block, blocks = 4096, 4096
	header        = 1 << 20 // of a replica
)

// TestCertificates is journey-certificates in namespaces, and so without the wrong clocks. The strict service
// is a ledger, and the test itself writes to the mirror.
func TestCertificates(t *testing.T) {
	b := newBed(t)
	start := stage{"Start the cluster", []task{
		b.loseCA, b.start, b.createMirror, b.connect,
		func(ctx context.Context) error { return b.cluster.WaitOn(ctx, "ledger", primary) }, b.watchAddress, b.monitorStatus("pgdisk"),
	}}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	b.Must(b.run(ctx, slices.Concat([]stage{start}, b.expiry(), b.recovery())))
	b.Must(b.concludeStatus(ctx))
	b.stopWriting()
	b.Must(b.prints(primary, "srrctl show pgdisk", "[UU]")(ctx))
	b.Must(b.undisturbed())
	for _, name := range servers {
		if lost := b.lost(name); lost > 0 {
			t.Errorf("the replica on %s lacks %d of %d acknowledged writes", name, lost, b.written.Load())
		}
	}
}

type bed struct {
	certificates
	labtest.Fixture
	cluster *cluster.Cluster

	written     atomic.Uint64 // the last acknowledged write; they count from 1
	writeError  atomic.Pointer[error]
	stopWriting func()
}

func newBed(t *testing.T) *bed {
	b := &bed{Fixture: labtest.New(t, labtest.Options{}), stopWriting: func() {}}
	var err error
	b.procedures, err = readProcedures("../../docs/unshared.md")
	b.Must(err)
	network := topology("certificates", nil, members)
	network.Nodes[slices.Index(members, witness)].Kind = lab.Client // hosts become peers
	logs := labtest.Built("certificates-test")
	b.site, err = newSite(t.Context(), Options{Logs: logs, Out: t.Output()}, network)
	b.Must(err)
	t.Cleanup(func() {
		labtest.SaveLogsIfFailed(t, b.lab)
		b.Must(b.close())
	})
	b.restartDaemon, b.writes, b.undisturbed = b.signalRestart, b.moreWrites, b.oneRun
	for _, name := range members {
		b.hosts[name] = node{b.lab, name, labtest.Built()}
		b.Must(os.MkdirAll(b.lab.Path(name, "home"), 0o700))
	}
	for _, name := range servers {
		b.Must(os.WriteFile(b.lab.Path(name, "run/replica"), make([]byte, header+blocks*block), 0o600))
	}
	b.certify(time.Now().Add(lifeLeft - ca.ValidNode))
	return b
}

// certify creates the CA, its CRL and the certificates as of a past date.
func (b *bed) certify(then time.Time) {
	b.Must(os.MkdirAll(b.lab.Path(primary, "pki"), 0o755))
	authority, err := ca.Create(b.lab.Path(primary, "pki", identity.DirCA), "lab", then)
	b.Must(err)
	defer authority.Close()
	for i, name := range members {
		n := ca.Node{Name: name}
		if name != witness {
			n.RouterID, err = routerid.Parse(b.lab.Topology().Nodes[i].RouterID.String())
			b.Must(err)
		}
		keys, err := ca.NewPrivateKeys()
		b.Must(err)
		certs, err := authority.IssueNode(n, keys.Public(), ca.ValidNode, then)
		b.Must(err)
		list, err := authority.CRL(then)
		b.Must(err)
		b.Must(ca.WriteNode(b.lab.Path(name, "pki"), authority.Certificate, list, certs, &keys))
	}
}

func (b *bed) start(context.Context) (err error) {
	both := cluster.Preferences{primary: 200, standby: 100}
	b.cluster, err = cluster.Start(b.lab, cluster.Config{
		Binary: labtest.Built("srrd"), Restart: 100 * time.Millisecond, Witness: witness,
		PKI:    func(name string) string { return b.lab.Path(name, "pki") },
		Quorum: "{voters: {db1: 192.0.2.1, db2: 192.0.2.2, witness: 192.0.2.3}}",
		Groups: []cluster.Group{{Name: "pg", On: both}},
		Services: []cluster.Service{
			{Name: "pgdisk", On: both, Settings: []string{
				"group: pg", "mirror: {device: /run/replica, socket: /run/nbd}",
			}},
			{Name: "ledger", On: both, Settings: []string{
				"group: pg", "depends-on: [pgdisk]", fmt.Sprintf("run: [%q, %q]", b.lab.LedgerProgram(), b.ledger()),
			}},
			{Name: "vip", On: cluster.Preferences{primary: 100, standby: 200}, Settings: []string{"addresses: [" + virtualIP + "]"}},
		},
	})
	return err
}

func (b *bed) ledger() string { return b.lab.Path(primary, "ledger") }

// createMirror repeats the command, which is refused until the other server and the voters are known.
func (b *bed) createMirror(ctx context.Context) error {
	return inOrder(ctx, b.prints(primary, "srrctl explain pgdisk", "srrctl mirror create pgdisk"), func(ctx context.Context) error {
		return poll.Until(ctx, 300*time.Millisecond, func() error { return b.on(primary, "srrctl mirror create pgdisk")(ctx) })
	})
}

// signalRestart does what systemd does for a restart.
func (b *bed) signalRestart(ctx context.Context, name string) error {
	old, running := b.lab.DaemonProcess(name)
	if !running {
		return fmt.Errorf("srrd does not run on %s", name)
	}
	signal := syscall.SIGQUIT
	if name == witness {
		signal = syscall.SIGTERM
	}
	if err := old.Signal(signal); err != nil {
		return err
	}
	return poll.Until(ctx, 20*time.Millisecond, func() error {
		if p, running := b.lab.DaemonProcess(name); !running || p.PID == old.PID {
			return fmt.Errorf("srrd has not restarted on %s", name)
		}
		return nil
	})
}

// connect starts the client of the mirror. It never reconnects, and puts write n into block n modulo their number.
func (b *bed) connect(ctx context.Context) error {
	var disk *nbdtest.Client
	err := poll.Until(ctx, 100*time.Millisecond, func() (err error) {
		disk, err = nbdtest.Dial(b.lab.Path(primary, "run/nbd"), "pgdisk")
		return err
	})
	if err != nil {
		return err
	}
	var client sync.WaitGroup
	running, stop := context.WithCancel(b.Context())
	b.stopWriting = func() { stop(); client.Wait() }
	b.Cleanup(disk.Cut)
	client.Go(func() {
		for n := uint64(1); running.Err() == nil; n++ {
			if err := disk.WriteAt(content(n), int64(n%blocks)*block, true); err != nil {
				b.writeError.Store(&err)
				return
			}
			b.written.Store(n)
			b.responses.Answered(time.Now())
			_ = poll.Sleep(running, 20*time.Millisecond)
		}
	})
	return nil
}

func content(n uint64) []byte { return bytes.Repeat(binary.BigEndian.AppendUint64(nil, n), block/8) }

func (b *bed) moreWrites(ctx context.Context) error {
	want := b.written.Load() + 10
	err := poll.Until(ctx, 20*time.Millisecond, func() error {
		if b.written.Load() < want && b.writeError.Load() == nil {
			return errors.New("the mirror acknowledges no writes")
		}
		return nil
	})
	return errors.Join(err, b.interrupted())
}

func (b *bed) interrupted() error {
	if err := b.writeError.Load(); err != nil {
		return fmt.Errorf("the client of the mirror was interrupted: %w", *err)
	}
	return nil
}

// oneRun fails unless a single process has written the ledger, and still does.
func (b *bed) oneRun() error {
	ctx, cancel := context.WithTimeout(b.Context(), 20*time.Second)
	defer cancel()
	since := ledger.Now()
	return errors.Join(b.interrupted(), poll.Until(ctx, 50*time.Millisecond, func() error {
		text, err := os.ReadFile(b.ledger())
		if err != nil {
			return err
		}
		h, err := ledger.Read(bytes.NewReader(text))
		if err == nil && (len(h) != 1 || h[0].Node != primary || h[0].Last < since) {
			err = fmt.Errorf("the strict service did not keep running on %s: %s", primary, h)
		}
		return err
	}))
}

// lost counts the blocks of a replica that lack their last acknowledged write.
func (b *bed) lost(name string) (lost int) {
	replica, err := os.ReadFile(b.lab.Path(name, "run/replica"))
	b.Must(err)
	last := b.written.Load()
	for n := last; n > 0 && n+blocks > last; n-- {
		if !bytes.HasPrefix(replica[header+n%blocks*block:], content(n)) {
			lost++
		}
	}
	return lost
}

// node is a host that shares its files with this machine, so it maps the paths of the manual to its own.
type node struct {
	lab       *lab.Lab
	name, bin string
}

func (n node) RunWith(ctx context.Context, input io.Reader, argv ...string) (string, error) {
	own := n.lab.Path(n.name, "pki")
	paths := strings.NewReplacer(pki, own, "/root", n.lab.Path(n.name, "home"), "srrctl ca ", "srrctl ca --dir "+own+" ")
	mapped := []string{"env", "PATH=" + n.bin + ":/usr/sbin:/usr/bin:/sbin:/bin"}
	for _, arg := range argv {
		mapped = append(mapped, paths.Replace(arg))
	}
	cmd, err := n.lab.Command(ctx, n.name, mapped...)
	if err != nil {
		return "", err
	}
	cmd.Stdin = input
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return string(out), nil
}
