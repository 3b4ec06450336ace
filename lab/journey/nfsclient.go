package journey

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"srr/lab/poll"
)

// nfsClientHost is the guest that mounts the share.
const nfsClientHost = "app"

// The scripts of the client. Linux is a separate NFS client for each minor version, so the lock is contended at the server.
const (
	startNFSWriter = `mkdir /mnt/rival
mount -t nfs -o hard,vers=4.1 192.0.2.80:/srv/nfs/share /mnt/rival
systemd-run --unit nfsload nfsload write /mnt/share/records /mnt/rival/records /run/nfsload.log`
	// The unmount discards the client's cache.
	stopNFSWriter = `systemctl stop nfsload
umount /mnt/share /mnt/rival
mount -t nfs 192.0.2.80:/srv/nfs/share /mnt/share`
)

// nfsResult has the findings of the client.
type nfsResult struct {
	written   int
	refused   int // attempts of the rival to take the lock
	locksLost int // its successes
	errors    []string
	lost      []string // numbers of records
	// waits has the duration of each write, in seconds.
	waits []float64
}

// parseNFSEvents reads the log of nfsload write, whose last line may be incomplete.
func parseNFSEvents(text string) (r nfsResult) {
	for line := range strings.Lines(text) {
		line, complete := strings.CutSuffix(line, "\n")
		event, detail, _ := strings.Cut(line, " ")
		switch {
		case !complete:
		case event == "written":
			seconds, _ := strconv.ParseFloat(detail, 64) // only for display
			r.waits = append(r.waits, seconds)
			r.written++
		case event == "refused":
			r.refused++
		case event == "lock-lost":
			r.locksLost++
		default:
			r.errors = append(r.errors, line)
		}
	}
	return r
}

func (r nfsResult) String() string {
	return fmt.Sprintf("written %d, lost %d, errors %d, locks lost %d", r.written, len(r.lost), len(r.errors), r.locksLost)
}

func (r nfsResult) err() (err error) {
	if len(r.lost) > 0 {
		err = fmt.Errorf("records are lost, beginning with %v", r.lost[:min(10, len(r.lost))])
	}
	if len(r.errors) > 0 {
		err = errors.Join(err, fmt.Errorf("the client got errors, beginning with %q", r.errors[0]))
	}
	if r.locksLost > 0 {
		err = errors.Join(err, errors.New("another client has taken the lock"))
	}
	return err
}

// events returns the findings of the client so far.
func (n *nfs) events(ctx context.Context) (nfsResult, error) {
	text, err := n.guests[nfsClientHost].ReadFile(ctx, "/run/nfsload.log")
	return parseNFSEvents(text), err
}

// clientProceeds waits for further writes, and for refusals of the lock. So a client that does nothing cannot pass.
func (n *nfs) clientProceeds(ctx context.Context) error {
	const enough = 10
	before, _ := n.events(ctx) // the log may not exist yet
	return poll.Until(ctx, 2*time.Second, func() error {
		r, err := n.events(ctx)
		if err != nil || r.err() != nil {
			return err // the caller reports the findings
		}
		if r.written < before.written+enough || r.refused < before.refused+enough {
			return fmt.Errorf("the client makes no progress: %v, lock refused %d times", r, r.refused)
		}
		return nil
	})
}

// verify stops the writer, and reads its records from the server.
func (n *nfs) verify(ctx context.Context) error {
	if err := n.on(nfsClientHost, stopNFSWriter)(ctx); err != nil {
		return err
	}
	r, err := n.events(ctx)
	if err != nil {
		return err
	}
	lost, err := n.query(ctx, nfsClientHost, fmt.Sprint("nfsload verify /mnt/share/records ", r.written))
	r.lost = strings.Fields(lost)
	n.result = r
	return err
}
