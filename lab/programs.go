package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/signal"
	"time"

	"srr/lab/echo"
	"srr/lab/ledger"
)

// The names under which the executable acts as a service.
const (
	echoName   = "srr-lab-echo"
	ledgerName = "srr-lab-ledger"
)

// EchoProgram is a service that starts at once, with an address as its
// argument, see package echo. It is at the same place on all nodes and
// belongs to root.
func (l *Lab) EchoProgram() string { return l.path("bin", echoName) }

// LedgerProgram is a service that logs to a file that it is running, see package ledger. The file is its argument;
// beside the program, it has the same path on all nodes.
func (l *Lab) LedgerProgram() string { return l.path("bin", ledgerName) }

// copyPrograms copies the lab's own executable for the nodes to run, because the original may not belong to root.
func (l *Lab) copyPrograms() error {
	if err := os.MkdirAll(l.path("bin"), 0o755); err != nil {
		return fmt.Errorf("copy programs: %w", err)
	}
	from, err := os.Open("/proc/self/exe")
	if err != nil {
		return fmt.Errorf("copy programs: %w", err)
	}
	defer func() { _ = from.Close() }()
	to, err := os.OpenFile(l.EchoProgram(), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o755)
	if err != nil {
		return fmt.Errorf("copy programs: %w", err)
	}
	_, err = io.Copy(to, from)
	if err = errors.Join(err, to.Close()); err == nil {
		err = os.Link(l.EchoProgram(), l.LedgerProgram())
	}
	if err != nil {
		return fmt.Errorf("copy programs: %w", err)
	}
	return nil
}

// serveEcho is the main function of EchoProgram.
func serveEcho(args []string) error {
	if len(args) != 1 {
		return fmt.Errorf("%s: want an address", echoName)
	}
	addr, err := netip.ParseAddr(args[0])
	if err != nil {
		return fmt.Errorf("%s: %w", echoName, err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), sigterm)
	defer stop()
	return echo.Serve(ctx, addr, echo.UDPPort, echo.HTTPPort)
}

// writeLedger is the main function of LedgerProgram.
func writeLedger(args []string) error {
	if len(args) != 1 {
		return fmt.Errorf("%s: want a file", ledgerName)
	}
	ctx, stop := signal.NotifyContext(context.Background(), sigterm)
	defer stop()
	me, err := identify(os.Getpid())
	if err != nil {
		return err
	}
	// The kernel rounds the start time down to 10 ms, so the process certainly existed one tick later.
	born := min(time.Duration(me.Start+1)*10*time.Millisecond, ledger.Now())
	return ledger.Run(ctx, args[0], ledger.Writer{Node: os.Getenv("SRR_NODE"), Epoch: os.Getenv("SRR_EPOCH"), Born: born})
}
