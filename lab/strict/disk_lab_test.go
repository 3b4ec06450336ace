//go:build lab

package strict

import (
	"bufio"
	"context"
	"io"
	"sync"
	"testing"
	"time"

	"srr/lab/ledger"
)

// stateDiskScript moves the directory $1 to a file system of its own, and freezes that when it reads a line. It thaws
// it at the end of its input, so that nothing hangs for ever if the test dies.
const stateDiskScript = `truncate -s 16M /run/state.img && mkfs.ext4 -q /run/state.img && mkdir /run/state &&
mount -o loop /run/state.img /run/state && cp -a "$1"/. /run/state && mount --bind /run/state "$1" || exit
echo mounted && read line && fsfreeze -f /run/state && echo frozen && read line
fsfreeze -u /run/state`

// stateDisk restarts srrd on a host with its state on a file system that can hang.
func (f *fixture) stateDisk(host string) (freeze, thaw func()) {
	cmd, err := f.Lab.Command(context.WithoutCancel(f.Ctx), host, "sh", "-c", stateDiskScript, "state-disk", f.Lab.Path(host, "state"))
	f.Must(err)
	in, err := cmd.StdinPipe()
	f.Must(err)
	out, err := cmd.StdoutPipe()
	f.Must(err)
	lines := bufio.NewScanner(out)
	expect := func(word string) {
		if !lines.Scan() || lines.Text() != word {
			f.Fatalf("the file system on %s is not %s; apt-get install e2fsprogs util-linux", host, word)
		}
	}
	f.Must(f.killDaemon(host))
	f.Must(cmd.Start())
	thaw = sync.OnceFunc(func() {
		in.Close()
		_ = cmd.Wait() // it fails if the file system was never frozen
	})
	f.Cleanup(thaw)
	expect("mounted")
	f.Must(f.startDaemon(host))
	f.Must(f.Gather(f.Ctx, first))
	return func() {
		_, err := io.WriteString(in, "\n")
		f.Must(err)
		expect("frozen")
	}, thaw
}

// TestHungDisks: a holder whose disk hangs keeps its service while a majority of the voters cannot write, and yields it
// once they can.
func TestHungDisks(t *testing.T) {
	const length = 6 * time.Second
	f := newFixture(t, Options{Lease: length})
	freezeHolder, _ := f.stateDisk(first)
	freezeWitness, thawWitness := f.stateDisk(witness)
	time.Sleep(length) // the restarted voters grant nothing so far
	since := ledger.Now()
	freezeWitness()
	freezeHolder()
	f.Srrctl(second, "move", Convergent, second) // so that the holder has something to write
	time.Sleep(2 * length)
	h, err := f.History(Strict)
	f.Must(err)
	h = h.Since(since)
	if len(h) != 1 || h.Last().Last < since+2*length-time.Second {
		f.Fatalf("it was stopped, although no node could take over: %s", h)
	}
	thawWitness()
	h, err = f.Elsewhere(f.Ctx, Strict, first)
	f.Must(err)
	if h.Overlaps() > 0 {
		f.Errorf("it ran twice: %s", h)
	}
}
