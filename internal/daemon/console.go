package daemon

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/subprocess"
	"srr/internal/console"
	"srr/internal/identity"
	"srr/internal/identity/enrol"
	"srr/internal/identity/login"
	"srr/internal/web"
)

// consoleRetry is the pause before the console's address is tried again: it may
// belong to an interface that is not up yet, or to the console of a srrd that has just ended.
const consoleRetry = 200 * time.Millisecond

// openConsole makes srrd's side of the console, if there is to be one.
func (d *Daemon) openConsole() {
	if !d.cfg.Console.Listen.IsValid() {
		return
	}
	ca := filepath.Join(d.cfg.Paths.PKI, identity.DirCA)
	d.consoleID = d.openConsoleIdentity()
	o := console.Options{
		API: d.server, Snapshot: (&backend{d}).Snapshot, Surveyor: d.lsdb, Identity: d.identity, Credentials: d.consoleID, Sessions: new(login.SessionStore),
		Enrol:     &enrol.Handler{Dir: ca, Log: d.log},
		Renew:     &enrol.Renewer{Dir: ca, Node: d.identity.Node, Log: d.log},
		Certify:   d.consoleID.issuer,
		ServeCRLs: http.HandlerFunc(d.identity.ServeCRLs), ReceiveCRLs: http.HandlerFunc(d.hearOfList), Router: d.vty, BGP: d.cfg.Routing.BGP, Log: d.log,
	}
	if d.cfg.Console.Edit {
		o.Configurator = &configurator{d, d.cfg.Paths.State}
	}
	d.console = console.New(o)
}

// runConsole has a console served until ctx ends, by a process of its own. Nothing else
// depends on it, so what keeps it from being served is told once and tried again. The listener
// is srrd's: who comes while there is no console is answered by the next one.
func (d *Daemon) runConsole(ctx context.Context, address string) {
	if d.console == nil {
		return
	}
	go d.keepConsoleCertified(ctx)
	l := d.listenForConsole(ctx, address)
	if l == nil {
		return
	}
	defer l.Close()
	d.log.Info("the console is served", "to", address)
	ends := func(lasting bool) {
		text := ""
		if lasting {
			text = "the console keeps exiting"
		}
		d.consoleFault(text)
	}
	subprocess.Supervise(ctx, "console", d.log, ends, func(ctx context.Context) error { return d.oneConsole(ctx, l) })
}

// consoleFault is why nobody has a console here, for longer than somebody waits; "": they have.
func (d *Daemon) consoleFault(text string) {
	d.inLoopSoon(func() { d.alarm("console", api.NewAlarm(alarm.Console, api.Alarm{Text: text})) })
}

// listenForConsole opens the address; nil: ctx has ended.
func (d *Daemon) listenForConsole(ctx context.Context, address string) *os.File {
	told, lasts, began := false, false, time.Now()
	for {
		f, err := listenerFile(ctx, address)
		if err == nil {
			if lasts {
				d.consoleFault("")
			}
			return f
		}
		if !lasts && time.Since(began) >= subprocess.Lasting {
			lasts = true
			d.consoleFault("cannot listen on the console's address: " + err.Error())
		}
		if ctx.Err() == nil && !told {
			d.log.Error("the console cannot be started; retrying", "to", address, "err", err)
			told = true
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(consoleRetry):
		}
	}
}

func listenerFile(ctx context.Context, address string) (*os.File, error) {
	l, err := web.Listen(ctx, address)
	if err != nil {
		return nil, err
	}
	defer l.Close() // the file is a copy, at which nobody waits here
	return l.(*net.TCPListener).File()
}

// oneConsole is one console from its start to its end.
func (d *Daemon) oneConsole(ctx context.Context, l *os.File) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	own, its, err := connection()
	if err != nil {
		return err
	}
	defer own.Close()
	defer its.Close()
	cmd := subprocess.Command(ctx, append([]string{web.Command}, d.opt.HelperFlags...)...)
	cmd.ExtraFiles, cmd.Stderr = []*os.File{l, its}, os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // it may be sending the answer to `detach`
	return subprocess.Run(cmd, func() error {
		defer cancel() // a console without srrd is of no use
		its.Close()
		return d.console.Serve(ctx, own)
	})
}

// connection has two ends, one of them for another process, and no name.
func connection() (own net.Conn, its *os.File, err error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("make a connection to the console: %w", err)
	}
	f := os.NewFile(uintptr(ends[0]), "console")
	defer f.Close()
	its = os.NewFile(uintptr(ends[1]), "srrd")
	if own, err = net.FileConn(f); err != nil {
		its.Close()
	}
	return own, its, err
}
