//go:build lab

package device

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/mirror/nbd"
	"srr/lab/labtest"
	"srr/lab/poll"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 4 && os.Args[1] == "serve" {
		if err := serve(os.Args[2], os.Args[3]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// partition is a disk of the guest, used as the mirror uses a replica.
type partition struct {
	*os.File
	size int64
}

func open(path string) (partition, error) {
	f, err := os.OpenFile(path, os.O_RDWR|unix.O_DIRECT, 0)
	if err != nil {
		return partition{}, err
	}
	size, err := f.Seek(0, io.SeekEnd)
	return partition{f, size}, err
}

func (p partition) Size() int64  { return p.size }
func (p partition) Flush() error { return p.Sync() }

func (p partition) WriteAt(b []byte, off int64, fua bool) error {
	_, err := p.File.WriteAt(b, off)
	if err == nil && fua {
		err = p.Sync()
	}
	return err
}

// timeoutVariable passes the kernel's timeout to the server process.
const timeoutVariable = "SRR_TEST_NBD_TIMEOUT"

// serve is the server process, which the tests kill. It takes over the device of its predecessor.
func serve(path, name string) error {
	disk, err := open(path)
	if err != nil {
		return err
	}
	server, err := nbd.NewServer(disk)
	if err != nil {
		return err
	}
	timeout, _ := time.ParseDuration(os.Getenv(timeoutVariable)) // 0 is the default
	device, err := nbd.Reconnect(server, name, timeout, nil)
	if errors.Is(err, nbd.ErrUnattached) {
		device, err = nbd.Attach(server, name, timeout)
	}
	if err != nil {
		return err
	}
	fmt.Printf("/dev/nbd%d\n", device.Index)
	return device.Wait()
}

// start returns the server and its device, once that is served.
func start(t *testing.T, disk string) (*exec.Cmd, string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(self, "serve", disk, "test")
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { kill(cmd) })
	var device string
	if _, err := fmt.Fscanln(out, &device); err != nil {
		t.Fatalf("the server does not start: %v", err)
	}
	return cmd, device
}

func kill(server *exec.Cmd) {
	_ = server.Process.Kill() // fails only if it has exited
	_ = server.Wait()
}

func run(t *testing.T, argv ...string) {
	t.Helper()
	if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", strings.Join(argv, " "), err, out)
	}
}

const disk = "/dev/vdb"

// TestKilled kills the server again and again while programs write to a file system on its device.
// They notice nothing but the wait, and nothing is lost.
func TestKilled(t *testing.T) {
	server, device := start(t, disk)
	run(t, "mkfs.ext4", "-q", "-b", "4096", device)
	dir := t.TempDir()
	mount(t, device, dir)

	var done atomic.Bool
	var writing sync.WaitGroup
	written := make([]atomic.Int64, 4)
	for w := range written {
		writing.Go(func() {
			if err := appendRecords(filepath.Join(dir, fmt.Sprint(w)), w, &written[w], &done); err != nil {
				t.Error(err)
			}
		})
	}
	for range 3 {
		progress(t, written)
		kill(server)
		began := time.Now()
		server, _ = start(t, disk)
		progress(t, written)
		t.Logf("all write again after %v", time.Since(began))
	}
	done.Store(true)
	writing.Wait()

	if err := unix.Unmount(dir, 0); err != nil {
		t.Fatal(err)
	}
	run(t, "e2fsck", "-fn", device)
	mount(t, device, dir)
	for w := range written {
		n := written[w].Load()
		if err := readRecords(filepath.Join(dir, fmt.Sprint(w)), w, n); err != nil {
			t.Errorf("of %d records: %v", n, err)
		}
		t.Logf("%d records", n)
	}
	if err := unix.Unmount(dir, 0); err != nil {
		t.Fatal(err)
	}
	detach(t, server)
}

// detach kills the server first: the device stays, and any process can remove it.
func detach(t *testing.T, server *exec.Cmd) {
	t.Helper()
	kill(server)
	list, err := nbd.List()
	if err != nil || len(list) != 1 || list[0].Name != "test" {
		t.Fatalf("devices in use: %v, %v", list, err)
	}
	if err := nbd.Detach(t.Context(), list[0].Index); err != nil {
		t.Fatal(err)
	}
	if list, err := nbd.List(); err != nil || len(list) != 0 {
		t.Errorf("devices in use after the end: %v, %v", list, err)
	}
}

func mount(t *testing.T, device, dir string) {
	t.Helper()
	if err := unix.Mount(device, dir, "ext4", 0, ""); err != nil {
		t.Fatalf("mount %s: %v", device, err)
	}
}

// progress waits until each writer has written something more.
func progress(t *testing.T, written []atomic.Int64) {
	t.Helper()
	for i := range written {
		p, before := poll.Policy{Timeout: 2 * time.Minute, Interval: 10 * time.Millisecond}, written[i].Load()
		labtest.Must(t, p.WaitTrue(t.Context(), fmt.Sprint("writer ", i), func() bool { return written[i].Load() != before }))
	}
}

// record n of a writer is as long as its number says, so that they begin anywhere in a block.
func record(writer int, n int64) []byte {
	b := binary.LittleEndian.AppendUint64(nil, uint64(writer)<<32|uint64(n))
	return bytes.Repeat(b, 1+int(n*n%1000))
}

// appendRecords writes and syncs records: the first writer after each record, the others less and less often, so that
// much data is always in flight.
func appendRecords(path string, writer int, written *atomic.Int64, done *atomic.Bool) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer f.Close()
	for n := int64(0); !done.Load(); {
		for range 1 + 40*writer {
			if _, err := f.Write(record(writer, n)); err != nil {
				return err
			}
			n++
		}
		if err := f.Sync(); err != nil {
			return err
		}
		written.Store(n)
	}
	return nil
}

func readRecords(path string, writer int, n int64) error {
	got, err := os.ReadFile(path)
	for i := range n {
		want := record(writer, i)
		if !bytes.HasPrefix(got, want) {
			return errors.Join(err, fmt.Errorf("record %d of %s is not there", i, path))
		}
		got = got[len(want):]
	}
	return err
}

// gate is a disk whose writes block until the test releases them.
type gate struct {
	partition
	open chan struct{}
	fail atomic.Bool
}

func (g *gate) WriteAt(b []byte, off int64, fua bool) error {
	<-g.open
	if g.fail.Load() {
		return syscall.ENODEV
	}
	return g.partition.WriteAt(b, off, fua)
}

// block is aligned as O_DIRECT wants it.
var block = func() []byte {
	b, err := unix.Mmap(-1, 0, nbd.BlockSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		panic(err)
	}
	return b
}()

// TestSlow: a response may take longer than the kernel's timeout. The kernel retries, and the writing program only
// waits. If the device is removed instead, the program gets an error.
func TestSlow(t *testing.T) {
	p, err := open(disk)
	if err != nil {
		t.Fatal(err)
	}
	slow := &gate{partition: p, open: make(chan struct{})}
	server, err := nbd.NewServer(slow)
	if err != nil {
		t.Fatal(err)
	}
	device, err := nbd.Attach(server, "slow", 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := nbd.Attach(server, "slow", 0); err == nil || !strings.Contains(err.Error(), "already attached") {
		t.Errorf("attached twice: %v", err)
	}
	f, err := os.OpenFile(fmt.Sprintf("/dev/nbd%d", device.Index), os.O_RDWR|unix.O_DIRECT, 0)
	if err != nil {
		t.Fatal(err)
	}
	write := func() <-chan error {
		done := make(chan error, 1)
		go func() { _, err := f.WriteAt(block, 0); done <- err }()
		return done
	}

	var timeouts atomic.Int32
	device.OnDrop(func(d nbd.Drop) {
		if d.TimedOut {
			timeouts.Add(1)
		}
	})
	answered := write()
	select {
	case err := <-answered:
		t.Fatalf("a write that nobody has answered: %v", err)
	case <-time.After(12 * time.Second): // two timeouts of the kernel
	}
	close(slow.open)
	if err := <-answered; err != nil {
		t.Errorf("a slow write: %v", err)
	}
	if timeouts.Load() == 0 {
		t.Error("the reconnect is not reported as a timeout")
	}

	slow.fail.Store(true)
	if err := <-write(); !errors.Is(err, syscall.EIO) {
		t.Errorf("a write that fails: %v", err)
	}

	slow.open = make(chan struct{})
	answered = write()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := device.Detach(ctx); err != nil {
		t.Error(err)
	}
	if err := <-answered; !errors.Is(err, syscall.EIO) {
		t.Errorf("a write when the device is taken away: %v", err)
	}
	f.Close()
	close(slow.open)
	if err := device.Wait(); err != nil {
		t.Error(err)
	}
	if list, err := nbd.List(); err != nil || len(list) != 0 {
		t.Errorf("devices in use after the end: %v, %v", list, err)
	}
}

// TestStalledServer: a stall below the timeout delays requests only for its length, also if it fills the socket.
func TestStalledServer(t *testing.T) {
	const stall, timeout = 8 * time.Second, time.Minute
	t.Setenv(timeoutVariable, timeout.String())
	server, device := start(t, disk)
	labtest.Must(t, server.Process.Signal(syscall.SIGSTOP))
	time.AfterFunc(stall, func() { _ = server.Process.Signal(syscall.SIGCONT) })
	began := time.Now()
	run(t, "dd", "if=/dev/zero", "of="+device, "bs=4M", "count=1", "conv=fsync")
	if took := time.Since(began); took >= timeout {
		t.Errorf("the write took %v: the kernel has dropped the connection", took)
	}
	detach(t, server)
}

// slowDisk is a disk on which every write takes longer than the kernel waits at first.
type slowDisk struct{ partition }

func (s slowDisk) WriteAt(b []byte, off int64, fua bool) error {
	time.Sleep(6 * time.Second)
	return s.partition.WriteAt(b, off, fua)
}

// TestAlwaysSlow: the kernel does not repeat a slow request for ever.
func TestAlwaysSlow(t *testing.T) {
	p, err := open(disk)
	if err != nil {
		t.Fatal(err)
	}
	server, err := nbd.NewServer(slowDisk{p})
	if err != nil {
		t.Fatal(err)
	}
	device, err := nbd.Attach(server, "sluggish", 0)
	if err != nil {
		t.Fatal(err)
	}
	giveUp := time.AfterFunc(time.Minute, func() { _ = device.Detach(t.Context()) })
	defer giveUp.Stop()
	f, err := os.OpenFile(fmt.Sprintf("/dev/nbd%d", device.Index), os.O_RDWR|unix.O_DIRECT, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.WriteAt(block, 0)
	if err := errors.Join(err, f.Close(), device.Detach(t.Context()), device.Wait()); err != nil {
		t.Error(err)
	}
}

// TestStillOpen: a disk whose device was taken from a program that has it open gets another one.
func TestStillOpen(t *testing.T) {
	server, device := start(t, disk)
	f, err := os.OpenFile(device, os.O_RDWR|unix.O_DIRECT, 0)
	if err != nil {
		t.Fatal(err)
	}
	kill(server)
	list, err := nbd.List()
	if err != nil || len(list) != 1 {
		t.Fatalf("devices in use: %v, %v", list, err)
	}
	if err := nbd.Detach(t.Context(), list[0].Index); err != nil {
		t.Fatal(err)
	}
	server, next := start(t, disk)
	if next == device {
		t.Errorf("%s is served again, which a program has open", device)
	}
	if _, err := f.ReadAt(block, 0); !errors.Is(err, syscall.EIO) {
		t.Errorf("read a device that was taken away: %v", err)
	}
	f.Close()
	detach(t, server)
}
