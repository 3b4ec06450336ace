package authority

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/identity"
	"srr/internal/identity/ca"
	"srr/internal/identity/certsync"
)

const (
	// tick is how often local state is examined; that needs no network.
	tick = time.Second
	// retryInterval follows a failed exchange.
	retryInterval = 2 * time.Second
	// pollInterval is that of exchanges without a local change. The other servers push theirs.
	pollInterval = 10 * time.Minute
	// requestTimeout bounds one request.
	requestTimeout = 4 * time.Second
	// patience is how long a fault lasts before it raises the alarm.
	patience = 30 * time.Second
)

// Options of New.
type Options struct {
	Dir, Name string // this server's directory of certificates, and its name
	Identity  *identity.Store
	// CAs reports whether this node is shared. The CAs in force are those that Install has written, so that a key
	// never travels ahead of the pins of its revision. It is called concurrently.
	CAs func() (CAs, bool)
	// Servers lists the peer ports of the servers; this one may be among them.
	Servers func() []certsync.Endpoint
	// Address returns the address of this server if it has been renumbered, and otherwise an invalid one. It may be nil.
	Address func() netip.Addr
	// Alarm reports each change of a fault; an empty text ends it.
	Alarm func(text string)
	Log   *slog.Logger
}

// Replicator gives a server the keys of the accepted CAs, and merges their registers with those of the other servers.
type Replicator struct {
	o    Options
	wake chan struct{}
}

// New returns a Replicator that is idle until Run.
func New(o Options) *Replicator { return &Replicator{o, make(chan struct{}, 1)} }

// Wake reports a change of the CAs or servers, which Run would otherwise notice within a second.
func (r *Replicator) Wake() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// HasKey reports whether this server has the key of the issuing CA.
func (r *Replicator) HasKey() bool {
	accepted, err := installed(r.o.Dir)
	return err == nil && usable(dirOf(r.o.Dir, accepted, accepted[0]), accepted[0])
}

func (r *Replicator) shared() bool {
	_, shared := r.o.CAs()
	return shared && r.o.Identity.Pinned() && !r.o.Identity.Revoked()
}

// stamp changes with the CAs, the pins, the keys and the registers.
func (r *Replicator) stamp() string {
	stamp := fmt.Sprint(r.o.Identity.Version(), r.address())
	for _, dir := range allDirs(r.o.Dir) {
		stamp += dir + ca.Stamp(dir)
	}
	return stamp
}

// job is repeated when the stamp changes, and at its next time.
type job struct {
	stamp string
	next  time.Time
	busy  bool
}

func (j job) due(stamp string, now time.Time) bool {
	return !j.busy && (j.stamp != stamp || !now.Before(j.next))
}

func finished(stamp string, err error) job {
	if err != nil {
		return job{stamp: stamp, next: time.Now().Add(retryInterval)}
	}
	return job{stamp: stamp, next: time.Now().Add(pollInterval)}
}

// Run works until ctx ends. It exchanges with each server independently, so that an unreachable one delays nothing.
func (r *Replicator) Run(ctx context.Context) {
	type result struct {
		server certsync.Endpoint
		job
	}
	var exchanges sync.WaitGroup
	defer exchanges.Wait()
	jobs, results, local, fault := map[certsync.Endpoint]job{}, make(chan result), job{}, fault{raise: r.o.Alarm}
	for next := clock.Next(tick); ; {
		select {
		case <-ctx.Done():
			return
		case done := <-results:
			jobs[done.server] = done.job
			continue
		case <-r.wake:
		case <-next:
			next = clock.Next(tick)
		}
		if !r.shared() {
			local = job{}
			fault.set(nil)
			continue
		}
		stamp, now := r.stamp(), time.Now()
		if local.due(stamp, now) {
			err := r.maintain(now)
			local = finished(stamp, err)
			fault.set(err)
		}
		for _, e := range r.o.Servers() {
			if e.Node == r.o.Name || !jobs[e].due(stamp, now) {
				continue
			}
			jobs[e] = job{busy: true}
			exchanges.Go(func() {
				err := r.exchange(ctx, e)
				if err != nil {
					r.o.Log.Debug("cannot replicate the CA; retrying", "node", e.Node, "err", err)
				}
				select {
				case results <- result{e, finished(stamp, err)}:
				case <-ctx.Done():
				}
			})
		}
	}
}

var errNoKey = errors.New("this server cannot issue or revoke certificates, because no reachable server has the key of the issuing CA: " +
	"start one that has it, or create a new CA with srrctl ca rotate")

// maintain completes an interrupted Install, and keeps the CRLs of former CAs current. Package certsync signs the issuer's.
func (r *Replicator) maintain(now time.Time) error {
	layout.Lock()
	accepted, err := installed(r.o.Dir)
	if err == nil {
		err = arrange(r.o.Dir, accepted)
	}
	layout.Unlock()
	if err != nil {
		return err
	}
	if !r.HasKey() {
		return errNoKey
	}
	err = r.certifyAddress(dirOf(r.o.Dir, accepted, accepted[0]), now)
	for _, former := range accepted[1:] {
		c, openErr := ca.Open(dirOf(r.o.Dir, accepted, former))
		if openErr != nil {
			continue // a rotation also replaces a lost CA
		}
		if !now.Before(c.PublishBy()) {
			err = errors.Join(err, c.Publish(now))
		}
		c.Close()
	}
	return err
}

func (r *Replicator) address() netip.Addr {
	if r.o.Address == nil {
		return netip.Addr{}
	}
	return r.o.Address()
}

// certifyAddress renews the certificate of a renumbered server, so that browsers accept its console at the new address.
func (r *Replicator) certifyAddress(dir string, now time.Time) error {
	a := r.address()
	speak, records := r.o.Identity.Certificates()
	if !a.IsValid() || speak == nil || speak.VerifyHostname(a.String()) == nil {
		return nil
	}
	c, err := ca.Open(dir)
	if err != nil {
		return err
	}
	defer c.Close()
	certs, err := c.Readdress(speak, records, a, now)
	if err != nil {
		return err
	}
	return r.o.Identity.Renew(certs.TLS, certs.Records)
}

// fault raises an alarm for an error that outlasts patience.
type fault struct {
	raise func(string)
	since time.Time
	text  string
}

func (f *fault) set(err error) {
	text := ""
	switch {
	case err == nil:
		f.since = time.Time{}
	case f.since.IsZero():
		f.since = time.Now()
	case time.Since(f.since) >= patience:
		text = err.Error()
	}
	if text != f.text {
		f.text = text
		f.raise(text)
	}
}
