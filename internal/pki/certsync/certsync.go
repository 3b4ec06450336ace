// Package certsync keeps the certificates of a server or witness current. It exchanges CRLs with the other
// members, renews this member's certificates, and on the CA host signs the CRL again in time. The peer port,
// the vote port and the console all serve the same HTTP requests for that.
package certsync

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/transport/members"
)

const (
	// tick is how often local state is examined; that needs no network.
	tick = time.Second
	// requestTimeout bounds the requests to one endpoint.
	requestTimeout = 4 * time.Second
)

// Options of New. All are required.
type Options struct {
	Identity *identity.Store
	Network  sockets.Dialer
	Dir      string // of this member's certificates
	Node     string // this member's name
	// Directory lists the endpoints of all members, reachable or not. If this member has none, it cannot receive pushed
	// CRLs and polls instead. It is called concurrently.
	Directory func() members.Directory
	// Alarm reports each change of a fault; an empty text ends it. It is called concurrently.
	Alarm func(subject, text string)
	Log   *slog.Logger
}

// Syncer does the work of this package for one member.
type Syncer struct {
	Options
	crls  *members.Loop
	saved uint64 // the version of the store whose CRLs were saved last; that loop owns it
}

// New returns a Syncer that is idle until Run.
func New(o Options) *Syncer {
	s := &Syncer{Options: o}
	s.crls = members.NewLoop(members.Job{
		Prepare: s.prepareCRLs, Exchange: s.exchange, Retry: retryInterval, Retention: retention,
		Log: o.Log, Failure: "cannot exchange CRLs with a member; retrying",
	})
	return s
}

// Run works until ctx ends. The three jobs are independent, so that no slow renewal delays a revocation.
func (s *Syncer) Run(ctx context.Context) {
	var jobs sync.WaitGroup
	jobs.Go(func() { s.crls.Run(ctx) })
	jobs.Go(func() { s.keepRenewed(ctx) })
	jobs.Go(func() { s.keepCRLSigned(ctx) })
	jobs.Wait()
}

func (s *Syncer) caDir() string { return filepath.Join(s.Dir, identity.DirCA) }

func (s *Syncer) others() members.Directory { return s.Directory().Without(s.Node) }

// reporter returns a function that passes the changes of one fault to Alarm; nil ends the fault.
func (s *Syncer) reporter(subject string) func(error) {
	last := ""
	return func(err error) {
		text := ""
		if err != nil {
			text = err.Error()
		}
		if text != last {
			last = text
			s.Alarm(subject, text)
		}
	}
}
