package disk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/api"
	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/guest"
)

// BenchOptions configure Bench.
type BenchOptions struct {
	Files string // the directory that `make guests` has filled
	SRRD  string // for the node that only votes
	Out   io.Writer
	Times int // repetitions of each measurement
}

// goal is the share of DRBD's commits that a mirrored disk should reach.
const goal = 0.5

// The two guests, each with a replica.
const first, second = "n1", "n2"

// Bench compares a mirrored disk with DRBD in the same two machines, one after the other: two replicas each, and no
// write is acknowledged before both have it (protocol C).
func Bench(ctx context.Context, o BenchOptions) error {
	if o.Times < 1 {
		return fmt.Errorf("measure %d times: once at least", o.Times)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, demoTimeout, fmt.Errorf("not within %v", demoTimeout))
	defer cancel()
	l, err := lab.Up(ctx, lab.Options{Topology: "pair", Timers: "emulated"})
	if err != nil {
		return err
	}
	defer l.Close()
	b, err := newPair(ctx, l, o)
	if err != nil {
		return err
	}
	own, err := b.measure(ctx, o.Times)
	if err != nil {
		return err
	}
	fmt.Fprintf(o.Out, "mirrored disk        %.0f commits/s\n", own)
	if err := b.useDRBD(ctx); err != nil {
		return fmt.Errorf("use DRBD: %w", err)
	}
	peer, err := b.measure(ctx, o.Times)
	if err != nil {
		return err
	}
	fmt.Fprintf(o.Out, "DRBD, protocol C     %.0f commits/s\n", peer)
	fmt.Fprintf(o.Out, "of DRBD's            %.2f; the goal is %.1f\n", own/peer, goal)
	return nil
}

// newPair starts a cluster with a mirrored disk in two guests, in use on the first one.
func newPair(ctx context.Context, l *lab.Lab, o BenchOptions) (*bed, error) {
	pki, err := cluster.Certify(l, nodes...)
	if err != nil {
		return nil, err
	}
	b := &bed{lab: l}
	b.Cluster, err = cluster.Start(l, cluster.Config{
		Binary: o.SRRD, Restart: time.Second, PKI: pki, Quorum: cluster.ThreeVoters,
		Services: []cluster.Service{
			{Name: disk, On: cluster.Equal(first, second), Settings: []string{"mirror: {device: /dev/vdb, mount: /srv/web}"}},
			{Name: "other", On: cluster.Equal(nodes[2]), Settings: []string{fmt.Sprintf("addresses: [%s]", serverAddr)}}, // it votes, too
		},
	})
	if err != nil {
		return nil, err
	}
	b.guests, err = guest.Install(ctx, l, guest.Options{Files: o.Files, Data: 2 * dataSize})
	if err != nil {
		return nil, err
	}
	if err := errors.Join(b.power(ctx, true, first, second), l.WaitReady(ctx), b.make(ctx, 2), b.awaitInSync(ctx, 2)); err != nil {
		return nil, err
	}
	return b, nil
}

// useDRBD reboots the two guests without srrd, and creates a DRBD device on their disks.
func (b *bed) useDRBD(ctx context.Context) error {
	c := b.Client(first)
	defer c.Close()
	if _, err := c.Do(ctx, api.Request{Verb: api.Stop, Unit: disk}); err != nil {
		return err
	}
	address := map[string]string{}
	for _, name := range []string{first, second} {
		n, err := b.lab.Topology().Node(name)
		if err != nil {
			return err
		}
		address[name] = fmt.Sprintf("ipv4:%s:7789", n.RouterID)
		if _, err := b.guests[name].Run(ctx, "sh", "-c", "rm /etc/srr/srr.yaml && sync"); err != nil {
			return err
		}
	}
	if err := errors.Join(b.power(ctx, false, first, second), b.power(ctx, true, first, second), b.lab.WaitReady(ctx)); err != nil {
		return err
	}
	for name, other := range map[string]string{first: second, second: first} {
		g := b.guests[name]
		if err := g.InstallExtra(ctx, guest.Extra{Module: "drbd", Programs: []string{"sbin/drbdmeta", "lib/drbd/drbdsetup-84"}}); err != nil {
			return err
		}
		for _, command := range []string{
			"mkdir -p /var/lock /var/lib/drbd",
			"echo /bin/true >/sys/module/drbd/parameters/usermode_helper",
			"dd if=/dev/zero of=/dev/vdb bs=1M count=1",
			"drbdmeta --force 0 v08 /dev/vdb internal create-md",
			"/lib/drbd/drbdsetup-84 new-resource disk",
			"/lib/drbd/drbdsetup-84 new-minor disk 0 0",
			"/lib/drbd/drbdsetup-84 attach 0 /dev/vdb /dev/vdb internal",
			fmt.Sprintf("/lib/drbd/drbdsetup-84 connect disk %s %s --protocol=C", address[name], address[other]),
		} {
			if _, err := g.Run(ctx, "sh", "-c", command); err != nil {
				return err
			}
		}
	}
	g := b.guests[first]
	err := polling.Wait(ctx, "DRBD to be connected", func() error {
		state, err := g.Run(ctx, "/lib/drbd/drbdsetup-84", "cstate", "0")
		if err == nil && !strings.Contains(state, "Connected") {
			err = errors.New(strings.TrimSpace(state))
		}
		return err
	})
	if err != nil {
		return err
	}
	_, err = g.Run(ctx, "sh", "-c", // skips the initial sync: both replicas are empty
		"/lib/drbd/drbdsetup-84 new-current-uuid --clear-bitmap 0 && /lib/drbd/drbdsetup-84 primary 0 && "+
			"mkfs.ext4 -q /dev/drbd0 && mount -t ext4 /dev/drbd0 /srv/web")
	return err
}

// measure returns the 4 KiB commits per second on the first guest, as the median of several runs. Throughput is not
// measured: on an emulated CPU, AES would limit it.
func (b *bed) measure(ctx context.Context, times int) (float64, error) {
	const commits = 200
	g := b.guests[first]
	if err := g.InstallExtra(ctx, guest.Extra{Programs: []string{"bin/dd"}}); err != nil { // busybox's dd, which its shell prefers, cannot flush after each block
		return 0, err
	}
	// The file exists beforehand, so that a commit changes no more than its block. It has no zeros, which a mirror does not send.
	prepare := fmt.Sprintf("/bin/dd if=/dev/urandom of=/data bs=4k count=%d && /bin/dd if=/data of=/srv/web/file bs=128k conv=fsync", commits)
	if _, err := g.Run(ctx, "sh", "-c", prepare); err != nil {
		return 0, err
	}
	took := make([]float64, times)
	for i := range took {
		out, err := g.Run(ctx, "sh", "-c", "/bin/dd if=/data of=/srv/web/file bs=4k conv=notrunc oflag=dsync 2>&1")
		if err == nil {
			took[i], err = seconds(out)
		}
		if err != nil {
			return 0, err
		}
	}
	slices.Sort(took)
	return commits / took[times/2], nil
}

var copied = regexp.MustCompile(`copied, ([0-9.e+-]+) s`)

// seconds parses the duration that dd reports.
func seconds(out string) (float64, error) {
	m := copied.FindStringSubmatch(out)
	if m == nil {
		return 0, fmt.Errorf("read the time of dd: %q", out)
	}
	return strconv.ParseFloat(m[1], 64)
}
