//go:build lab

package disk

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/lab/cluster"
	"srr/lab/guest"
	"srr/lab/labtest"
)

// growVerbs are shell functions for the guest. $fs is the type of a file system, and the name of its disk.
const growVerbs = `exec 2>&1; set -e
await() { for i in $(seq 120); do eval "$1" && return; sleep 1; done; echo "never: $1"; srrctl status; exit 1; }
mib() { df -m /srv/$fs | awk 'NR == 2 { print $2 }'; }
queue() { cat /sys/block/$(basename $(readlink /dev/srr/$fs))/queue/$1; }
server() { ps -o pid,args | awk '/[m]irror-helper \/run/ { print $1; exit }'; }
load() {
	rm -f /tmp/enough
	(while [ ! -e /tmp/enough ]; do dd if=/bin/busybox of=/srv/$fs/load bs=64k count=4 conv=fsync 2>/dev/null || touch /tmp/failed; done) &
}
unharmed() { touch /tmp/enough; wait; [ ! -e /tmp/failed ]; ! dmesg | grep -iE 'I/O error|EXT4-fs error|corrupt' || exit 1; }
`

// growBed has an ext4 and an XFS disk. Their replicas are sparse files, on the guest n1 and on n2.
type growBed struct {
	*bed
	labtest.Fixture
}

func newGrowBed(t *testing.T) *growBed {
	f := up(t, "guest")
	ctx, l := f.Ctx, f.Lab
	g := &growBed{&bed{lab: l}, f}
	pki, err := cluster.Certify(l, nodes...)
	g.Must(err)
	c := cluster.Config{
		Binary: labtest.Built("srrd"), Restart: time.Second, PKI: pki, Quorum: strings.TrimSuffix(cluster.ThreeVoters, "}") + ", lease: 1m}",
		Services: []cluster.Service{{Name: "other", On: cluster.Equal("n3"), Settings: []string{fmt.Sprintf("addresses: [%s]", serverAddr)}}}, // it votes, too
	}
	for _, fs := range []string{"ext4", "xfs"} {
		for node, file := range map[string]string{"n1": "/replicas/" + fs, "n2": l.Path("n2", fs)} {
			mount := "/srv/" + fs
			if node == "n2" {
				mount = l.Path(node, "srv", fs)
			}
			c.Services = append(c.Services, cluster.Service{
				Name: fs, On: cluster.Equal(node), Settings: []string{fmt.Sprintf("mirror: {device: %s, mount: %s, timeout: 30s}", file, mount)},
			})
		}
		g.Must(makeFile(l.Path("n2", fs), 0))
	}
	g.Cluster, err = cluster.Start(l, c)
	g.Must(err)
	g.guests, err = guest.Install(ctx, l, guest.Options{Files: labtest.Built("guest"), Data: 256 << 20, Seed: 1})
	g.Must(err)
	g.Must(errors.Join(g.power(ctx, true, "n1"), l.WaitReady(ctx)))
	g.Must(g.guests["n1"].InstallExtra(ctx, guest.Extra{Module: "xfs", Programs: []string{"sbin/mkfs.xfs", "sbin/resize2fs"}}))
	g.run("", "mkfs.ext4 -q /dev/vdb; mkdir /replicas; mount /dev/vdb /replicas")
	return g
}

func (g *growBed) run(fs, script string) string {
	g.Helper()
	out, err := g.guests["n1"].Run(g.Ctx, "sh", "-c", "fs="+fs+"\n"+growVerbs+script)
	g.Log(out)
	if err != nil {
		g.Fatalf("%s: %s\n%v", fs, script, err)
	}
	return out
}

// enlarge enlarges both devices for a disk of the given size.
func (g *growBed) enlarge(fs string, mib int64) {
	g.Helper()
	g.Must(os.Truncate(g.lab.Path("n2", fs), mib<<20+header))
	g.run(fs, fmt.Sprintf("truncate -s %d /replicas/$fs", mib<<20+header))
}

// allocated is how many KiB the replicas of n1 and n2 take.
func (g *growBed) allocated(fs string) (kib [2]int64) {
	g.Helper()
	var s syscall.Stat_t
	_, err := fmt.Sscan(g.run(fs, "du -k /replicas/$fs"), &kib[0])
	g.Must(errors.Join(err, syscall.Stat(g.lab.Path("n2", fs), &s)))
	kib[1] = s.Blocks / 2
	return kib
}

func (g *growBed) create(fs string, mib int64) {
	g.Helper()
	g.enlarge(fs, mib)
	g.run(fs, `
await 'srrctl mirror create $fs --$fs --overwrite'
await 'grep -q /srv/$fs /proc/mounts'
await 'srrctl show $fs | grep -qF [UU]'
cp /bin/busybox /srv/$fs/precious`)
}

// trim expects fstrim to free the space of a deleted file on both replicas. The file is large against the metadata that
// a grown file system writes meanwhile.
func (g *growBed) trim(fs string) {
	g.Helper()
	g.run(fs, `
[ "$(queue max_sectors_kb) $(queue nr_requests) $(queue discard_max_bytes)" = "128 32 67108864" ]
for i in $(seq 12); do cat /bin/busybox; done >/srv/$fs/large; sync`)
	before := g.allocated(fs)
	g.run(fs, "rm /srv/$fs/large; sync; sleep 1; sync; fstrim /srv/$fs")
	after := g.allocated(fs)
	g.Logf("%s: fstrim has freed %d and %d KiB", fs, before[0]-after[0], before[1]-after[1])
	if before[0]-after[0] < 18<<10 || before[1]-after[1] < 18<<10 {
		g.Errorf("%s: the replicas took %v KiB, and take %v after fstrim", fs, before, after)
	}
}

// TestGrow: ext4 and XFS grow under writes, with a real kernel. The cases share one boot.
func TestGrow(t *testing.T) {
	g := newGrowBed(t)
	g.create("ext4", 48)
	g.enlarge("ext4", 160)
	g.run("ext4", `load
srrctl mirror grow $fs --size 96M
await '[ $(mib) -gt 72 ]'
unharmed`)
	// The process is killed when the replica has grown. Its successor finds the kernel's device too small.
	g.run("ext4", `load; old=$(server)
srrctl mirror grow $fs &
until head -c 8192 /replicas/$fs | grep -q Size.:167772160; do :; done
kill -9 $old
await '[ $(mib) -gt 128 ]'
unharmed`)
	g.trim("ext4")

	g.create("xfs", 304)
	g.enlarge("xfs", 384)
	g.run("xfs", `load
srrctl mirror grow $fs | grep 'install the package xfsprogs'
await 'srrctl status | grep xfs_growfs'
[ $(mib) -lt 304 ]
unharmed`)
	g.Must(g.guests["n1"].InstallExtra(g.Ctx, guest.Extra{Programs: []string{"usr/sbin/xfs_growfs"}}))
	g.run("xfs", `load
await '[ $(mib) -gt 304 ]'
await '! srrctl status | grep xfs_growfs'
unharmed`)
	g.trim("xfs")

	// A replica is silent for longer than the kernel waits by default, but within its timeout.
	g.run("ext4", "dmesg -c >/dev/null")
	g.Must(g.lab.Drop("n2", "eth0", true))
	defer time.AfterFunc(8*time.Second, func() { _ = g.lab.Drop("n2", "eth0", false) }).Stop()
	g.run("ext4", "load; sleep 2; unharmed; ! dmesg | grep 'timed out'")

	for _, fs := range []string{"ext4", "xfs"} {
		g.run(fs, `
await 'srrctl show $fs | grep -qF [UU]'
echo 3 >/proc/sys/vm/drop_caches; cmp /bin/busybox /srv/$fs/precious
srrctl stop $fs; await '[ ! -L /dev/srr/$fs ]'`)
	}
	if out, err := exec.Command("e2fsck", "-fn", fmt.Sprintf("%s?offset=%d", g.lab.Path("n2", "ext4"), header)).CombinedOutput(); err != nil || !strings.Contains(string(out), "/40960 blocks") {
		t.Errorf("the file system on n2: %v: %s", err, out)
	}
}
