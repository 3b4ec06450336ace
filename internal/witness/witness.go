// Package witness is srrd on a host that only votes on strict services: the small third machine that two servers need.
// It runs no OSPF, starts no services, and needs no root.
package witness

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/sdnotify"
	"srr/internal/base/tolerance"
	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/platform"
	"srr/internal/sharedconfig"
	"srr/internal/status/tracking"
)

// closeTimeout bounds how long shutdown waits for the disk.
const closeTimeout = 3 * time.Second

// witness is a running witness.
type witness struct {
	config   *config.Config
	platform *platform.Platform
	log      *slog.Logger
	identity *identity.Store
	voter    *Voter
	prober   *prober
	history  *sharedconfig.Replica // nil unless it has opted in
	revised  chan struct{}         // the history has changed

	mu      sync.Mutex
	renewal tracking.Set
	tracker tracking.Tracker
}

// Run votes until ctx ends.
func Run(ctx context.Context, c *config.Config, p *platform.Platform, log *slog.Logger) (err error) {
	socket, err := p.ListenAPI(filepath.Join(c.Paths.Run, "srrd.sock"))
	if err != nil {
		return err
	}
	defer socket.Close()
	w := &witness{config: c, platform: p, log: log, prober: newProber(p)}
	w.openIdentity()
	if c.OptedIn {
		w.openHistory()
	}
	w.voter, err = OpenVoter(w.withOwnAddress(), p, w.identity, w.links, log)
	if err != nil {
		return err
	}
	defer func() {
		bound, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
		defer cancel()
		if e := w.voter.Close(bound); e != nil && err == nil {
			err = fmt.Errorf("close the state: %w", e)
		}
	}()

	var running sync.WaitGroup
	if c.OptedIn {
		w.voter.serveGuests(sharedconfig.PathPrefix, w.history.Handler())
		running.Go(func() { w.history.Run(ctx) })
		running.Go(func() { w.followHistory(ctx) })
	}
	w.voter.routes.HandleFunc("POST "+ReportPath, w.report)
	running.Go(func() { w.voter.Run(ctx) })
	running.Go(func() { w.prober.run(ctx) })
	running.Go(func() { w.identity.Run(ctx) })
	running.Go(func() { w.syncCertificates(ctx) })
	running.Go(func() { w.trackAlarms(ctx) })
	running.Go(func() {
		if err := w.serve(ctx, socket); err != nil { // voting continues without the socket
			log.Error("the control socket no longer accepts requests", "err", err)
		}
	})
	log.Info("this node is a witness: it votes on strict services", "node", c.Name)
	sdnotify.SetWatchdog(tolerance.HangLimit(c.Tolerance))
	sdnotify.Notify("READY=1")
	for range clock.Every(ctx, time.Second) {
		w.voter.Set() // blocks if the voter hangs, which trips the watchdog
		sdnotify.Notify("WATCHDOG=1")
	}
	sdnotify.Notify("STOPPING=1")
	running.Wait()
	return nil
}

// openIdentity loads the certificates. There may be none yet; they are loaded when they appear.
func (w *witness) openIdentity() {
	c := w.config
	w.identity = identity.New(identity.StoreOptions{Dir: c.Paths.PKI, Cluster: c.Cluster, Node: c.Name, Remember: true, Log: w.log})
	switch err := w.identity.Reload(); {
	case errors.Is(err, identity.ErrNoPKI), err == nil && !w.identity.HasNodeCertificate():
		w.log.Warn("other nodes cannot use this witness until it has a certificate: srrctl join, with a token from srrctl token "+c.Name, "path", c.Paths.PKI)
	case err != nil:
		w.log.Error("the certificates cannot be used; they are reloaded when the files change", "err", err)
	}
}
