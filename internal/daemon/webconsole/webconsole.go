// Package webconsole is the subsystem of the web console. It supervises the unprivileged console process, keeps its
// certificate current, and shares login sessions with the other nodes.
package webconsole

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/subprocess"
	"srr/internal/console"
	"srr/internal/console/backend"
	"srr/internal/daemon/pki"
	"srr/internal/daemon/subsystem"
	"srr/internal/identity"
	"srr/internal/identity/login"
	"srr/internal/pki/enrol"
	"srr/internal/transport/members"
)

// consoleRetry is the pause before the console's address is tried again: it may
// belong to an interface that is not up yet, or to the console of a srrd that has just ended.
const consoleRetry = 200 * time.Millisecond

// Options are the dependencies of a Console.
type Options struct {
	PKI *pki.PKI
	// Backend has the API, the snapshot, the network and the configurator. New fills in the rest.
	Backend backend.Options
}

// Console is the subsystem. It exists only if console.listen is configured.
type Console struct {
	subsystem.Base
	host        subsystem.Host
	identity    *identity.Store
	directory   func() members.Directory
	server      *backend.Server
	certificate *identity.Console
	issuer      *enrol.ConsoleIssuer
	alarms      subsystem.AlarmSet // the loop owns it
}

// New returns the subsystem.
func New(host subsystem.Host, opt Options) *Console {
	h, o := opt.PKI.Handlers(), opt.Backend
	c := &Console{host: host, identity: opt.PKI.Store(), directory: opt.PKI.Directory, certificate: identity.NewConsole(opt.PKI.Store()), issuer: h.Certify}
	o.Identity, o.Credentials, o.Sessions, o.Log = c.identity, c.certificate, new(login.SessionStore), host.Log
	o.Enrol, o.Renew, o.Certify, o.ServeCRLs, o.ReceiveCRLs = h.Enrol, h.Renew, h.Certify, h.ServeCRLs, h.ReceiveCRLs
	c.server = backend.New(o)
	return c
}

// Register adds the route of the peer port on which other nodes share their sessions.
func (c *Console) Register(mux *http.ServeMux) {
	mux.HandleFunc("POST "+backend.SessionsPath, c.server.ReceiveSessions)
}

// Alarms implements subsystem.Subsystem.
func (c *Console) Alarms() []subsystem.Alarm { return c.alarms.List() }

// Run implements subsystem.Subsystem. It supervises the console process until ctx ends. Nothing else depends on the
// console, so a failure is logged once and retried. srrd owns the listener, so connections that arrive during a restart
// are served by the next process.
func (c *Console) Run(ctx context.Context) {
	go c.shareSessions(ctx)
	address := c.host.Config().Console.Listen.String()
	go c.keepConsoleCertified(ctx)
	l := c.listenForConsole(ctx, address)
	if l == nil {
		return
	}
	defer l.Close()
	c.host.Log.Info("the console is served", "to", address)
	ends := func(lasting bool) {
		text := ""
		if lasting {
			text = "the console keeps exiting"
		}
		c.consoleFault(text)
	}
	subprocess.Supervise(ctx, "console", c.host.Log, ends, func(ctx context.Context) error { return c.runProcess(ctx, l) })
}

// consoleFault raises the alarm for a lasting outage of the console. An empty text clears it.
func (c *Console) consoleFault(text string) {
	c.host.Raise(&c.alarms, "console", api.NewAlarm(alarm.Console, api.Alarm{Text: text}))
}

// listenForConsole retries until it has bound the address. It returns nil when ctx ends.
func (c *Console) listenForConsole(ctx context.Context, address string) *os.File {
	logged, lasts, began := false, false, time.Now()
	for {
		f, err := listenerFile(ctx, address)
		if err == nil {
			if lasts {
				c.consoleFault("")
			}
			return f
		}
		if !lasts && time.Since(began) >= subprocess.Lasting {
			lasts = true
			c.consoleFault("cannot listen on the console's address: " + err.Error())
		}
		if ctx.Err() == nil && !logged {
			c.host.Log.Error("the console cannot be started; retrying", "to", address, "err", err)
			logged = true
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(consoleRetry):
		}
	}
}

func listenerFile(ctx context.Context, address string) (*os.File, error) {
	l, err := console.Listen(ctx, address)
	if err != nil {
		return nil, err
	}
	defer l.Close() // the file is a duplicate, which srrd does not poll
	return l.(*net.TCPListener).File()
}

// runProcess runs one console process until it exits.
func (c *Console) runProcess(ctx context.Context, l *os.File) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	own, child, err := socketPair()
	if err != nil {
		return err
	}
	defer own.Close()
	defer child.Close()
	cmd := subprocess.Command(ctx, append([]string{console.Command}, c.host.HelperFlags...)...)
	cmd.ExtraFiles, cmd.Stderr = []*os.File{l, child}, os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // it may be sending the response to `detach`
	return subprocess.Run(cmd, func() error {
		defer cancel() // a console without srrd is of no use
		child.Close()
		return c.server.Serve(ctx, own)
	})
}

// socketPair returns the two ends of an unnamed connection: one for srrd, and one for the child process.
func socketPair() (own net.Conn, child *os.File, err error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("make a connection to the console: %w", err)
	}
	f := os.NewFile(uintptr(ends[0]), "console")
	defer f.Close()
	child = os.NewFile(uintptr(ends[1]), "srrd")
	if own, err = net.FileConn(f); err != nil {
		child.Close()
	}
	return own, child, err
}
