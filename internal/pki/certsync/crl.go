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
	"strconv"
	"time"

	"srr/internal/identity"
	"srr/internal/transport/members"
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

// prepareCRLs saves changed CRLs, and has them exchanged with every other member.
func (s *Syncer) prepareCRLs() (members.Round, bool) {
	if !s.Identity.HasNodeCertificate() {
		return members.Round{}, false
	}
	if s.Identity.Version() != s.saved {
		if err := s.Identity.SaveCRLs(); err != nil {
			s.Log.Warn("cannot restore revocations that the CRL file has lost", "err", err)
		}
		s.saved = s.Identity.Version()
	}
	all := s.Directory()
	round := members.Round{Targets: all.Without(s.Node), Version: strconv.FormatUint(s.saved, 10), Poll: pollInterval}
	if len(all.Of(s.Node)) == 0 {
		round.Poll = retryInterval
	}
	return round, true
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
	s.crls.Repeat(node)
}

// exchange fetches the CRLs of an endpoint, and pushes ours if it lacks any.
func (s *Syncer) exchange(ctx context.Context, e members.Endpoint) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	text, err := s.fetch(ctx, e, s.lenientTLS(e))
	if err != nil {
		return err
	}
	news, err := s.Identity.Offer(text)
	if news {
		// A newer list need not revoke anything: the CA signs one whenever it issues a certificate.
		s.Log.Info("fetched a newer certificate revocation list", "node", e.Member)
	}
	theirs, _ := identity.ParseCRLs(text) // Offer has reported any error
	ours := s.Identity.CRLs()
	if _, lacks := identity.MergeCRLs(theirs, ours); lacks {
		err = errors.Join(err, s.push(ctx, e, identity.EncodeCRLs(ours)))
	}
	return err
}

func (s *Syncer) fetch(ctx context.Context, e members.Endpoint, config *tls.Config) ([]byte, error) {
	status, text, err := s.request(ctx, e, config, http.MethodGet, nil)
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("fetch CRLs: status %d", status)
	}
	return text, err
}

func (s *Syncer) push(ctx context.Context, e members.Endpoint, lists []byte) error {
	body, err := json.Marshal(identity.CRLPush{Lists: lists})
	if err != nil {
		return err
	}
	status, _, err := s.request(ctx, e, s.lenientTLS(e), http.MethodPost, body)
	if err != nil || status != http.StatusOK { // a console accepts only small bodies, and can fetch instead
		status, _, err = s.request(ctx, e, s.lenientTLS(e), http.MethodPost, nil)
	}
	// The vote port of an older version accepts no POST; that member polls.
	if err == nil && status != http.StatusOK && status != http.StatusMethodNotAllowed {
		err = fmt.Errorf("push CRLs: status %d", status)
	}
	return err
}

// lenientTLS also accepts a revoked server, which must learn of its revocation and can no longer connect as a client.
// That is safe for CRLs only: they are public, and verified by their signatures.
func (s *Syncer) lenientTLS(e members.Endpoint) *tls.Config {
	config := e.TLS(s.Identity)
	verify := config.VerifyConnection
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if err := verify(state); !errors.Is(err, identity.ErrRevoked) {
			return err
		}
		return nil
	}
	return config
}

func (s *Syncer) request(ctx context.Context, e members.Endpoint, config *tls.Config, method string, body []byte) (status int, text []byte, _ error) {
	response, err := e.Request(ctx, s.Network, config, method, identity.CRLPath, body)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	text, err = io.ReadAll(io.LimitReader(response.Body, identity.MaxCRLBytes+1))
	return response.StatusCode, text, err
}
