// Package vty talks to FRR's daemons over their vty sockets, as vtysh does,
// but without vtysh: a command and a NUL go in; the answer comes back and ends
// with three NULs and a status byte (FRR lib/vty.c, vtysh_read).
package vty

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// The daemons whose sockets SRR uses.
const (
	Zebra = "zebra"
	OSPFd = "ospfd"
	BFDd  = "bfdd"
	// Mgmtd holds zebra's configuration in later releases of FRR (10.7 does, 10.3 does not).
	Mgmtd = "mgmtd"
)

// RunDir is where FRR keeps its sockets.
const RunDir = "/run/frr"

const (
	defaultTimeout = 5 * time.Second
	defaultCap     = 16 << 20
)

// Options say which FRR to talk to. The zero value is the host's own.
type Options struct {
	RunDir    string        // default RunDir
	PathSpace string        // FRR's -N; empty without
	Timeout   time.Duration // of one call when its context has no deadline; default 5 s
	MaxOutput int           // bytes of one answer; default 16 MiB
}

// Client opens a session of its own for every call, so that it survives
// restarts of the daemons and shares no state. Safe for concurrent use.
type Client struct{ opt Options }

// New returns a client. It opens nothing.
func New(opt Options) *Client {
	if opt.RunDir == "" {
		opt.RunDir = RunDir
	}
	if opt.Timeout <= 0 {
		opt.Timeout = defaultTimeout
	}
	if opt.MaxOutput <= 0 {
		opt.MaxOutput = defaultCap
	}
	return &Client{opt: opt}
}

var nameOK = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9._-]*$`)

// Path is the daemon's socket. A daemon or path space that could leave the
// directory is an error.
func (c *Client) Path(daemon string) (string, error) {
	if !nameOK.MatchString(daemon) {
		return "", fmt.Errorf("find vty socket: bad daemon name %q", daemon)
	}
	if c.opt.PathSpace != "" && !nameOK.MatchString(c.opt.PathSpace) {
		return "", fmt.Errorf("find vty socket: bad path space %q", c.opt.PathSpace)
	}
	return filepath.Join(c.opt.RunDir, c.opt.PathSpace, daemon+".vty"), nil
}

// Began returns the daemon's start time, which is when it created its socket; zero if there is none.
func (c *Client) Began(daemon string) time.Time {
	path, err := c.Path(daemon)
	if err != nil {
		return time.Time{}
	}
	is, err := os.Lstat(path)
	if err != nil {
		return time.Time{}
	}
	return is.ModTime()
}

// Show runs one command in enable mode and returns what the daemon prints.
func (c *Client) Show(ctx context.Context, daemon, command string) ([]byte, error) {
	s, err := c.open(ctx, daemon)
	if err != nil {
		return nil, err
	}
	defer s.close()
	return s.run("enable", command)
}

// ShowJSON runs a `show … json` command and decodes its answer into v.
func (c *Client) ShowJSON(ctx context.Context, daemon, command string, v any) error {
	out, err := c.Show(ctx, daemon, command)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(out, v); err != nil {
		return fmt.Errorf("decode answer of %s to %q: %w", daemon, command, err)
	}
	return nil
}

// Configure runs the lines in one configuration session, in order, and stops at the first that is refused; earlier
// lines stay in force. The running configuration changes, no file. Lines name their context themselves (`router ospf`,
// …, `exit`). Lines that zebra does not know go to mgmtd, if it runs. There is no locking: ospfd 8.4.4 lets several
// sessions configure at once (measured).
func (c *Client) Configure(ctx context.Context, daemon string, lines ...string) error {
	if len(lines) == 0 {
		return nil
	}
	for _, line := range lines {
		if err := check(line); err != nil {
			return err
		}
	}
	err := c.configure(ctx, daemon, lines)
	var refused *CommandError
	if daemon == Zebra && errors.As(err, &refused) && strings.Contains(refused.Output, "Unknown command") {
		if path, _ := c.Path(Mgmtd); exists(path) {
			return c.configure(ctx, Mgmtd, lines)
		}
	}
	return err
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func (c *Client) configure(ctx context.Context, daemon string, lines []string) error {
	s, err := c.open(ctx, daemon)
	if err != nil {
		return err
	}
	defer s.close()
	if _, err := s.run("enable", "configure terminal"); err != nil {
		return err
	}
	var failed error
	for _, line := range lines {
		_, failed = s.run(line)
		if failed != nil {
			break
		}
	}
	_, ended := s.run("end")
	return errors.Join(failed, ended)
}

func (c *Client) connect(ctx context.Context, daemon string) (net.Conn, error) {
	path, err := c.Path(daemon)
	if err != nil {
		return nil, err
	}
	conn, err := dial(ctx, path)
	if err != nil {
		return nil, fmt.Errorf("open vty of %s: %w", daemon, err)
	}
	return conn, nil
}

// bound gives a context the timeout, unless it has a deadline.
func (o Options) bound(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, o.Timeout)
}

func (c *Client) open(ctx context.Context, daemon string) (*session, error) {
	ctx, cancel := c.opt.bound(ctx)
	conn, err := c.connect(ctx, daemon)
	if err != nil {
		cancel()
		return nil, err
	}
	s := newSession(ctx, conn, daemon, c.opt.MaxOutput)
	s.cancel = cancel
	return s, nil
}
