package certsync

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/identity"
)

const (
	// retryInterval follows a failed exchange. It is also the poll interval of a member without an endpoint.
	retryInterval = 3 * time.Second
	// pollInterval is that of other members, for CRLs that an older version does not push.
	pollInterval = time.Minute
	// retention is how long an endpoint that has left the directory is still offered new CRLs. A revoked node
	// leaves it as soon as its records are ignored.
	retention = time.Hour
)

// remote is the state of the exchange with one endpoint.
type remote struct {
	version uint64    // of the store before the last successful exchange; 0: none, or it is to be repeated
	listed  time.Time // when the directory had it last
	began   time.Time // of the last exchange
	failed  bool
	busy    bool
}

// schedule decides when to exchange CRLs: with every endpoint after each change of the store, until that has
// succeeded, and with one endpoint per poll interval.
type schedule struct {
	remotes map[Endpoint]*remote
	polled  time.Time
}

// due returns the endpoints to contact now, and marks them busy.
func (s *schedule) due(now time.Time, listed []Endpoint, version uint64, poll time.Duration) (start []Endpoint) {
	for _, e := range listed {
		if s.remotes[e] == nil {
			s.remotes[e] = &remote{}
		}
		s.remotes[e].listed = now
	}
	var oldest *remote
	for _, e := range listed {
		if r := s.remotes[e]; !r.busy && !r.failed && (oldest == nil || r.began.Before(oldest.began)) {
			oldest = r
		}
	}
	if oldest != nil && now.Sub(s.polled) >= poll {
		s.polled, oldest.version = now, 0
	}
	for e, r := range s.remotes {
		switch {
		case r.busy:
		case now.Sub(r.listed) > retention:
			delete(s.remotes, e)
		case r.version != version && (!r.failed || now.Sub(r.began) >= retryInterval):
			r.busy, r.began, r.version = true, now, version
			start = append(start, e)
		}
	}
	return start
}

// done records the end of an exchange.
func (s *schedule) done(e Endpoint, failed bool) {
	r := s.remotes[e]
	if r.busy, r.failed = false, failed; failed {
		r.version = 0
	}
}

// repeat makes the exchange with a member due.
func (s *schedule) repeat(node string) {
	for e, r := range s.remotes {
		if e.Node == node {
			r.version, r.failed = 0, false
		}
	}
}

// syncCRLs owns the schedule.
func (s *Syncer) syncCRLs(ctx context.Context) {
	type result struct {
		Endpoint
		err error
	}
	var exchanges sync.WaitGroup
	defer exchanges.Wait()
	plan, results, saved := schedule{remotes: map[Endpoint]*remote{}}, make(chan result), uint64(0)
	for next := clock.Next(tick); ; {
		select {
		case <-ctx.Done():
			return
		case r := <-results:
			if r.err != nil && !plan.remotes[r.Endpoint].failed {
				s.Log.Debug("cannot exchange CRLs with a member; retrying", "node", r.Node, "err", r.err)
			}
			plan.done(r.Endpoint, r.err != nil)
			continue
		case node := <-s.notified:
			plan.repeat(node)
		case <-next:
			next = clock.Next(tick)
		}
		if !s.Identity.HasNodeCertificate() {
			continue
		}
		if s.Identity.Version() != saved {
			if err := s.Identity.SaveCRLs(); err != nil {
				s.Log.Warn("cannot restore revocations that the CRL file has lost", "err", err)
			}
			saved = s.Identity.Version()
		}
		poll, all := retryInterval, s.Directory()
		self := func(e Endpoint) bool { return e.Node == s.Node }
		if slices.ContainsFunc(all, self) {
			poll = pollInterval
		}
		for _, e := range plan.due(time.Now(), slices.DeleteFunc(all, self), saved, poll) {
			exchanges.Go(func() {
				select {
				case results <- result{e, s.exchange(ctx, e)}:
				case <-ctx.Done():
				}
			})
		}
	}
}

// Receive answers POST identity.CRLPath of an authenticated member. A request without a body asks this
// member to fetch the CRLs.
func (s *Syncer) Receive(w http.ResponseWriter, r *http.Request, node string) {
	body := bufio.NewReader(r.Body) // a console may forward the request without its length
	if _, err := body.Peek(1); err == nil {
		r.Body = io.NopCloser(body)
		s.Identity.ReceiveCRLs(w, r)
		return
	}
	select {
	case s.notified <- node:
	default: // the pending exchanges bring the same CRL
	}
}

// exchange fetches the CRLs of an endpoint, and pushes ours if it lacks any.
func (s *Syncer) exchange(ctx context.Context, e Endpoint) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	text, err := s.fetch(ctx, e, s.lenientTLS(e))
	if err != nil {
		return err
	}
	news, err := s.Identity.Offer(text)
	if news {
		// A newer list need not revoke anything: the CA signs one whenever it issues a certificate.
		s.Log.Info("fetched a newer certificate revocation list", "node", e.Node)
	}
	theirs, _ := identity.ParseCRLs(text) // Offer has reported any error
	ours := s.Identity.CRLs()
	if _, lacks := identity.MergeCRLs(theirs, ours); lacks {
		err = errors.Join(err, s.push(ctx, e, identity.EncodeCRLs(ours)))
	}
	return err
}

func (s *Syncer) fetch(ctx context.Context, e Endpoint, config *tls.Config) ([]byte, error) {
	status, text, err := request(ctx, e, config, http.MethodGet, nil)
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("fetch CRLs: status %d", status)
	}
	return text, err
}

func (s *Syncer) push(ctx context.Context, e Endpoint, lists []byte) error {
	body, err := json.Marshal(identity.CRLPush{Lists: lists})
	if err != nil {
		return err
	}
	status, _, err := request(ctx, e, s.lenientTLS(e), http.MethodPost, body)
	if err != nil || status != http.StatusOK { // a console accepts only small bodies, and can fetch instead
		status, _, err = request(ctx, e, s.lenientTLS(e), http.MethodPost, nil)
	}
	// The vote port of an older version accepts no POST; that member polls.
	if err == nil && status != http.StatusOK && status != http.StatusMethodNotAllowed {
		err = fmt.Errorf("push CRLs: status %d", status)
	}
	return err
}

// lenientTLS also accepts a revoked server, which must learn of its revocation and can no longer connect as a client.
// That is safe for CRLs only: they are public, and verified by their signatures.
func (s *Syncer) lenientTLS(e Endpoint) *tls.Config {
	config := s.clientTLS(e)
	verify := config.VerifyConnection
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if err := verify(state); !errors.Is(err, identity.ErrRevoked) {
			return err
		}
		return nil
	}
	return config
}

func request(ctx context.Context, e Endpoint, config *tls.Config, method string, body []byte) (status int, text []byte, _ error) {
	response, err := identity.Request(ctx, config, e.Address, method, identity.CRLPath, body)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	text, err = io.ReadAll(io.LimitReader(response.Body, identity.MaxCRLBytes+1))
	return response.StatusCode, text, err
}
