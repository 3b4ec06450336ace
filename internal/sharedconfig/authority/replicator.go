package authority

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"time"

	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/transport/members"
)

const (
	// retryInterval follows a failed exchange or maintenance.
	retryInterval = 2 * time.Second
	// pollInterval is that of maintenance, and of the exchanges with each server, without a local change.
	// The other servers push theirs.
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
	Network   sockets.Dialer
	// CAs reports whether this node is shared. The CAs in force are those that Install has written, so that a key
	// never travels ahead of the pins of its revision. It is called concurrently.
	CAs func() (CAs, bool)
	// Servers lists the servers; this one may be among them. Only their peer ports are used.
	Servers func() members.Directory
	// Address returns the address of this server if it has been renumbered, and otherwise an invalid one. It may be nil.
	Address func() netip.Addr
	// Alarm reports each change of a fault; an empty text ends it.
	Alarm func(text string)
	Log   *slog.Logger
}

// Replicator gives a server the keys of the accepted CAs, and merges their registers with those of the other servers.
type Replicator struct {
	o    Options
	loop *members.Loop

	// The loop owns these.
	maintained string    // the stamp at the last maintenance
	maintainBy time.Time // when the next is due, even if the stamp is unchanged
	fault      fault
}

// New returns a Replicator that is idle until Run.
func New(o Options) *Replicator {
	r := &Replicator{o: o, fault: fault{raise: o.Alarm}}
	r.loop = members.NewLoop(members.Job{
		Prepare: r.prepare, Exchange: r.exchange, Retry: retryInterval,
		Log: o.Log, Failure: "cannot replicate the CA; retrying",
	})
	return r
}

// Run works until ctx ends.
func (r *Replicator) Run(ctx context.Context) { r.loop.Run(ctx) }

// Wake reports a change of the CAs or servers, which Run would otherwise notice within a second.
func (r *Replicator) Wake() { r.loop.Wake() }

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

// prepare maintains the local CAs, and has them exchanged with every other server.
func (r *Replicator) prepare() (members.Round, bool) {
	if !r.shared() {
		r.maintained = ""
		r.fault.set(nil)
		return members.Round{}, false
	}
	stamp := r.stamp()
	r.maintainIfDue(stamp, time.Now())
	servers := r.o.Servers().On(members.PeerPort).Without(r.o.Name)
	return members.Round{Targets: servers, Version: stamp, Poll: pollInterval / time.Duration(max(len(servers), 1))}, true
}

func (r *Replicator) maintainIfDue(stamp string, now time.Time) {
	if stamp == r.maintained && now.Before(r.maintainBy) {
		return
	}
	err := r.maintain(now)
	r.fault.set(err)
	r.maintained = stamp
	r.maintainBy = now.Add(pollInterval)
	if err != nil {
		r.maintainBy = now.Add(retryInterval)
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
