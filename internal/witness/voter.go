package witness

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"path/filepath"
	"sync"
	"time"

	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/journal"
	"srr/internal/lease/votes"
	"srr/internal/pki/enrol"
	"srr/internal/platform"
	"srr/internal/transport"
)

// Voter is the voter of a server or a witness. Its promises are in a journal of their own, so that no other write
// delays them.
type Voter struct {
	*votes.DurableVoter
	store  *journal.Store
	server *votes.Server
	routes *http.ServeMux
	at     netip.AddrPort
	log    *slog.Logger
	dir    string
	// testing holds a token during a test write, and for ever after Close.
	testing chan struct{}
	closed  sync.Once
}

// OpenVoter loads the voter of this node, for which Config.Votes must hold. Votes of a later format are left
// unchanged, and the error wraps votes.ErrLaterFormat.
func OpenVoter(c *config.Config, p *platform.Platform, id *identity.Store, links transport.Links, log *slog.Logger) (*Voter, error) {
	dir := filepath.Join(c.Paths.State, config.VotesDir)
	store, found, err := journal.Open(dir, log, p.StateDisk)
	if err != nil {
		return nil, fmt.Errorf("open the voting state of this node: %w", err)
	}
	if err := votes.CheckFormat(found.Values); err != nil {
		_ = store.Close(context.Background()) // nothing was written
		return nil, fmt.Errorf("open %s: %w: install that version again, or move the directory away, restart srrd and run srrctl quorum replace %s %[3]s", dir, err, c.Name)
	}
	v := &Voter{store: store, log: log, dir: dir, testing: make(chan struct{}, 1)}
	v.at, _ = c.VoteAddress(c.Name)
	// The monotonic clock costs no system call for each vote. It stands still while the host is suspended,
	// which only makes a voter keep its promises for longer.
	began := time.Now()
	clock := func() time.Duration { return time.Since(began) }
	v.DurableVoter = votes.NewDurableVoter(votes.DurableVoterOptions{
		Store: store, Found: found.Values, Damaged: found.Damaged > 0, File: c.Quorum.Members(), Clock: clock, Log: log,
	})
	v.server = votes.NewServer(v.DurableVoter, p.Sockets, id, log)
	v.server.Links, v.server.Member = links, c.Name
	isMember := func(r *http.Request) bool { _, ok := id.Member(*r.TLS); return ok }
	v.routes = http.NewServeMux()
	v.routes.Handle("/", forMembers(isMember, enrol.ForVoters(id, c.Paths.PKI, log)))
	v.server.HandleHTTP(transport.Node|transport.Witness|transport.Guest, v.routes)
	return v, nil
}

// serveGuests adds a route that needs no certificate. Without one the port admits only members. It precedes Run.
func (v *Voter) serveGuests(pattern string, h http.Handler) {
	v.routes.Handle(pattern, h)
	v.server.Guests = func() bool { return true }
}

// Run serves vote requests and tests the disk, until ctx ends.
func (v *Voter) Run(ctx context.Context) {
	var watching sync.WaitGroup
	watching.Go(func() { watchWrites(ctx, v.testDisk, v.noteWriteFault) })
	v.server.Run(ctx, v.at)
	watching.Wait()
}

func (v *Voter) testDisk() error {
	select {
	case v.testing <- struct{}{}:
		defer func() { <-v.testing }()
		return testWrite(v.dir)
	default: // closed
		return nil
	}
}

func (v *Voter) noteWriteFault(fault string) {
	v.SetWriteFault(fault)
	if fault == "" {
		v.log.Info("the voter on this node can write again")
	} else {
		v.log.Error("the voter on this node cannot write: it renews leases, but grants no new one", "err", fault)
	}
}

// Address is where the voter listens.
func (v *Voter) Address() netip.AddrPort { return v.at }

// Binding is the state of the vote port.
func (v *Voter) Binding() transport.Binding { return v.server.Binding() }

// Close waits for the disk, as long as ctx allows.
func (v *Voter) Close(ctx context.Context) error {
	err := v.store.Close(ctx)
	v.closed.Do(func() {
		select {
		case v.testing <- struct{}{}:
		case <-ctx.Done():
		}
	})
	return err
}
