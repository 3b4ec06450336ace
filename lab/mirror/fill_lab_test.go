//go:build lab

package mirror

import (
	"encoding/hex"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/mirror/disk"
	"srr/lab/labtest"
)

// shell runs a script outside the lab, with arguments from $1 on.
func (b *bed) shell(script string, args ...string) string {
	b.Helper()
	out, err := exec.CommandContext(b.Ctx, "unshare", append([]string{"-m", "sh", "-ec", script, "sh"}, args...)...).CombinedOutput()
	if err != nil {
		b.Fatalf("%s: %v: %s", script, err, out)
	}
	return string(out)
}

// newSource returns a directory with all that a copy has to preserve.
func (b *bed) newSource() string {
	dir := b.TempDir()
	b.shell(`cd "$1"; mkdir sub; head -c 3M /dev/urandom >sub/table; ln sub/table hard; ln -s /nowhere soft; mkfifo .fifo
		chown -hR daemon:daemon .; chmod 2750 .; chmod 4710 hard`, dir)
	// user::rwx, user:7:r--, group::r-x, mask::r-x, other::---
	acl, err := hex.DecodeString("02000000" + "01000700ffffffff" + "0200040007000000" + "04000500ffffffff" +
		"10000500ffffffff" + "20000000ffffffff")
	b.Must(err)
	b.Must(unix.Setxattr(dir+"/sub", "system.posix_acl_access", acl, 0))
	b.Must(unix.Setxattr(dir, "system.posix_acl_default", acl, 0))
	b.Must(unix.Setxattr(dir+"/hard", "user.origin", []byte("shop"), 0))
	return dir
}

// describeTree is a script that prints the metadata and the checksums of the directory $1.
const describeTree = `cd "$1"; tar -c --sort=name --acls --xattrs --exclude=lost+found . |
	tar -tvv --acls --xattrs --numeric-owner --full-time; sha256sum sub/table; find . ! -user daemon`

// expectCopy stops the disk, and compares the file system on the standby's replica with a description.
func (b *bed) expectCopy(want string) {
	b.Helper()
	b.stop(first)
	const mount = `loop=$(losetup -f --show -r -b 4096 -o 1MiB "$2"); trap 'losetup -d $loop' EXIT; mount -o ro $loop "$1"; `
	if got := b.shell(mount+describeTree, b.TempDir(), b.Lab.Path(second, "disk", "copy")); got != want {
		b.Fatalf("the standby has\n%s\nwant\n%s", got, want)
	}
}

// fill returns the command, inside the first node.
func (b *bed) fill(dir string, flags ...string) *exec.Cmd {
	b.Helper()
	argv := []string{labtest.Built("srrctl"), "mirror", "create", service, "--fill", dir}
	cmd, err := b.Lab.Command(b.Ctx, first, append(argv, flags...)...)
	b.Must(err)
	return cmd
}

func (b *bed) expectFill(code int, text, dir string, flags ...string) string {
	b.Helper()
	cmd := b.fill(dir, flags...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), text) {
		b.Fatalf("--fill %v: %v, want exit %d and %q:\n%s", flags, err, code, text, out)
	}
	return string(out)
}

// fillWithFault has a script run after the real cp. The command must fail.
func (b *bed) fillWithFault(dir, script string) string {
	b.Helper()
	bin := b.TempDir()
	b.Must(os.WriteFile(bin+"/cp", []byte("#!/bin/sh\n/bin/cp \"$@\"\n"+script+"\n"), 0o700))
	cmd := b.fill(dir, "--ext4")
	cmd.Env = append(cmd.Environ(), "PATH="+bin+":"+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	if err == nil {
		b.Fatalf("with %q the command succeeds, want a failure: %s", script, out)
	}
	return string(out)
}

func (b *bed) expectUnfitSourcesRefused(dir string) {
	b.expectFill(2, "--ext4 or --xfs", dir)
	b.expectFill(2, "the server that has the data", dir, "--ext4", "--on", second)

	f, err := os.Open(dir + "/sub/table")
	b.Must(err)
	b.expectFill(4, "is in use by", dir, "--ext4")
	mapped, err := unix.Mmap(int(f.Fd()), 0, block, unix.PROT_READ, unix.MAP_SHARED)
	b.Must(err, f.Close())
	b.expectFill(4, "is in use by", dir, "--ext4")
	b.Must(unix.Munmap(mapped))

	large := b.TempDir()
	b.shell(`fallocate -l 65M "$1/table"`, large)
	b.AwaitNodeSrrctl(first, "mirror create disk --ext4 --fill "+large, "does not fit") // once the second node is heard
	b.Must(os.Truncate(large+"/table", 62<<20))                                         // less than the device, more than its file system
	b.expectFill(1, "does not fit", large, "--ext4")

	loop := b.shell(`losetup -f --show -r "$1"`, b.Lab.Path(first, "disk", "copy"))
	out, _ := b.fill(dir, "--ext4", "--overwrite").CombinedOutput()
	b.shell(`losetup -d $1`, loop)
	if !strings.Contains(string(out), "is in use through /dev/loop") {
		b.Fatalf("want a refusal of the device behind a loop device: %s", out)
	}

	// From outside the node, as through a forwarded socket.
	b.ExpectSrrctl(first, 2, "the server that has the data", "mirror", "create", service, "--ext4", "--fill", dir)

	b.Exec(second, "sh", "-ec", "sed s/^daemon:x:1:/daemon:x:4711:/ /etc/passwd >/run/passwd; mount --bind /run/passwd /etc/passwd")
	b.expectFill(4, "daemon has the ID 1 in the files, and 4711 on n2", dir, "--ext4")
	b.Exec(second, "umount", "--lazy", "/etc/passwd")
}

func (b *bed) expectFailedCopiesUnused(dir string) {
	if out := b.fillWithFault(dir, "touch "+dir+"/hard"); !strings.Contains(out, "has changed during the copy") {
		b.Fatalf("want a complaint about the changed source: %s", out)
	}
	if out := b.fillWithFault(dir, "kill -KILL $PPID"); !strings.Contains(out, "the copy goes to") {
		b.Fatalf("want a copy that has begun: %s", out)
	}
	b.Eventually("no loop device remains", func() bool {
		return b.shell(`losetup -j "$1"`, b.Lab.Path(first, "disk", "copy")) == ""
	})
	b.AwaitSrrctl(first, "was never created", "explain", service)
	b.ExpectSrrctl(first, 4, "", "mirror", "accept", service, first, "--yes")

	device := b.Lab.Path(first, "disk", "copy") // as after an interruption between the copy and the creation
	f, err := disk.BeginFill(device, "a", size, false)
	b.Must(err, f.Close(), disk.CompleteFill(device, "a"))
	b.ExpectSrrctl(first, 4, "has the copy of an interrupted", "mirror", "create", service)
}

func TestOnlyACompleteCopyOfADirectoryStarts(t *testing.T) {
	b := newBed(t, 10*time.Second, "")
	dir := b.newSource()
	b.expectUnfitSourcesRefused(dir)
	b.expectFailedCopiesUnused(dir)

	want := b.shell(describeTree, dir)
	b.Log(want, b.expectFill(0, "[UU]", dir, "--ext4", "--timeout", "1m"))
	b.expectFill(4, "n1 is the primary", dir, "--ext4", "--overwrite")
	b.expectCopy(want)
	b.expectFill(4, "it was created before", dir, "--ext4")

	for _, host := range []string{first, second} {
		b.Must(os.Truncate(b.Lab.Path(host, "disk", "copy"), 302<<20)) // the minimum of XFS
	}
	b.Log(b.expectFill(0, "this erases a replica", dir, "--xfs", "--overwrite"))
	b.command(first, "start", service)
	b.command(first, "mirror", "wait", service, "--timeout", "2m")
	b.expectCopy(want)
	if got := b.shell(describeTree, dir); got != want {
		t.Errorf("the source has become\n%s\nwant\n%s", got, want)
	}
}

func TestFillBesideAnOlderStandby(t *testing.T) {
	b := newBed(t, 10*time.Second, "")
	b.replace(second, b.released())
	dir := b.newSource()
	b.AwaitNodeSrrctl(first, "mirror create disk --ext4 --fill "+dir, "IDs were not compared")
	b.awaitReplicas("[UU]")
	b.expectCopy(b.shell(describeTree, dir))
}
