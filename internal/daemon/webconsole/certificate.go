package webconsole

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"srr/internal/base/clock"
	"srr/internal/daemon/subsystem"
	"srr/internal/doctor"
	"srr/internal/pki/enrol"
	"srr/internal/transport/members"
)

// The pause after a failed request for the console's certificate doubles between these bounds: the
// CA's host may be starting, too, or be offline for good.
const (
	consoleCertifyFirst = time.Second
	consoleCertifyLast  = 10 * time.Minute
)

// keepConsoleCertified requests the console's certificate whenever it is due, until ctx ends.
func (c *Console) keepConsoleCertified(ctx context.Context) {
	var next time.Time
	pause, failed := consoleCertifyFirst, ""
	for now := range clock.Every(ctx, consoleCertifyFirst) {
		if !c.certificate.Due() {
			next, pause, failed = now, consoleCertifyFirst, ""
			continue
		}
		if now.Before(next) {
			continue
		}
		err := c.certifyConsole(ctx)
		next, pause = time.Now().Add(pause), min(2*pause, consoleCertifyLast)
		switch {
		case err == nil:
			c.host.Log.Info("the console has got its own certificate")
		case ctx.Err() == nil && err.Error() != failed:
			failed = err.Error()
			c.host.Log.Info("the console has not got its own certificate; it is tried again", "err", err)
		}
	}
}

var errNoConsoleIssuer = errors.New("no reachable node has the CA and issues console certificates")

// certifyConsole tries this host's CA, then the other nodes in random order.
func (c *Console) certifyConsole(ctx context.Context) error {
	err := c.issuer.CertifyOwn(c.certificate)
	if err == nil {
		return nil
	}
	if errors.Is(err, enrol.ErrNotCAHost) {
		err = errNoConsoleIssuer
	}
	nodes := c.reachableNodes()
	rand.Shuffle(len(nodes), func(i, k int) { nodes[i], nodes[k] = nodes[k], nodes[i] })
	search := enrol.FindIssuer(nodes, func(e members.Endpoint) error {
		return enrol.CertifyConsole(ctx, c.host.Sockets, c.identity, c.certificate, e)
	})
	if search.Found {
		return nil
	}
	return cmp.Or(search.Failure, err)
}

// Diagnose implements subsystem.Subsystem. It reports which key the console uses. Use of the node's key is a notice,
// not a warning: it is normal during an upgrade.
func (c *Console) Diagnose(_ context.Context, r *subsystem.Report) error {
	if !c.identity.HasNodeCertificate() {
		return nil
	}
	f := doctor.Finding{Name: "console key", Level: doctor.OK, Is: "the console has its own certificate"}
	if err := c.certificate.Err(); err != nil {
		f.Is = "notice: the console still uses the node's key (" + err.Error() + "); " +
			"it gets its own certificate when the CA's host runs this release, as a peer or with a console"
	}
	r.Add(f)
	return nil
}
