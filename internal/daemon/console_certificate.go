package daemon

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"srr/internal/base/clock"
	"srr/internal/frr/doctor"
	"srr/internal/identity"
	"srr/internal/identity/enrol"
)

// The pause after a failed request for the console's certificate doubles between these bounds: the
// CA's host may be starting, too, or be offline for good.
const (
	consoleCertifyFirst = time.Second
	consoleCertifyLast  = 10 * time.Minute
)

// consoleIssuer certifies consoles, if the CA is on this host.
func (d *Daemon) consoleIssuer(authority string) *enrol.ConsoleIssuer {
	return &enrol.ConsoleIssuer{Dir: authority, Node: d.identity.Node, Log: d.log}
}

// consoleIdentity is what the console process shows, and where it comes from.
type consoleIdentity struct {
	*identity.Console
	issuer *enrol.ConsoleIssuer
}

func (d *Daemon) openConsoleIdentity() *consoleIdentity {
	return &consoleIdentity{identity.NewConsole(d.identity), d.consoleIssuer(filepath.Join(d.cfg.Paths.PKI, identity.DirCA))}
}

// keepConsoleCertified requests the console's certificate whenever it is due, until ctx ends.
func (d *Daemon) keepConsoleCertified(ctx context.Context) {
	var next time.Time
	pause, failed := consoleCertifyFirst, ""
	for now := range clock.Every(ctx, consoleCertifyFirst) {
		if !d.consoleID.Due() {
			next, pause, failed = now, consoleCertifyFirst, ""
			continue
		}
		if now.Before(next) {
			continue
		}
		err := d.certifyConsole(ctx)
		next, pause = time.Now().Add(pause), min(2*pause, consoleCertifyLast)
		switch {
		case err == nil:
			d.log.Info("the console has got its own certificate")
		case ctx.Err() == nil && err.Error() != failed:
			failed = err.Error()
			d.log.Info("the console has not got its own certificate; it is tried again", "err", err)
		}
	}
}

var errNoConsoleIssuer = errors.New("no reachable node has the CA and issues console certificates")

// certifyConsole tries this host's CA, then one node after the other.
func (d *Daemon) certifyConsole(ctx context.Context) error {
	err := d.consoleID.issuer.CertifyOwn(d.consoleID.Console)
	if err == nil {
		return nil
	}
	if errors.Is(err, enrol.ErrNotCAHost) {
		err = errNoConsoleIssuer
	}
	for _, n := range d.consoles() {
		if n.Self {
			continue
		}
		switch e := enrol.CertifyConsole(ctx, d.identity, d.consoleID.Console, n.RouterID, n.Console); {
		case e == nil:
			return nil
		case !errors.Is(e, enrol.ErrNotCAHost):
			err = e
		}
	}
	return err
}

// consoleFindings say which key the console uses. The node's is a notice, not a warning: it is the
// normal state during an upgrade.
func (d *Daemon) consoleFindings() []doctor.Finding {
	if d.consoleID == nil || !d.identity.HasNodeCertificate() {
		return nil
	}
	f := doctor.Finding{Name: "console key", Level: doctor.OK, Is: "the console has its own certificate"}
	if err := d.consoleID.Err(); err != nil {
		f.Is = "notice: the console still uses the node's key (" + err.Error() + "); " +
			"it gets its own certificate when the CA's host runs this release, as a peer or with a console"
	}
	return []doctor.Finding{f}
}
