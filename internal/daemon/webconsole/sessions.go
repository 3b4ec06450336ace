package webconsole

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"srr/internal/console/backend"
	"srr/internal/transport/members"
)

const (
	// shareTimeout bounds the requests to one node.
	shareTimeout = 5 * time.Second
	// sessionsRetry is the delay before a failed push is retried.
	sessionsRetry = 5 * time.Second
)

// shareSessions pushes logins and ended sessions to the other nodes. They keep them in memory, so each node that returns
// or restarts gets them again.
func (c *Console) shareSessions(ctx context.Context) {
	members.NewLoop(members.Job{
		Prepare: c.sessionsRound, Exchange: c.pushSessions, Retry: sessionsRetry,
		Log: c.host.Log, Failure: "cannot share logins with a node; retrying",
	}).Run(ctx)
}

func (c *Console) sessionsRound() (members.Round, bool) {
	state := c.server.SessionsState()
	if state == 0 || !c.identity.HasNodeCertificate() {
		return members.Round{}, false
	}
	return members.Round{Targets: c.reachableNodes(), Version: strconv.FormatUint(state, 10)}, true
}

// pushSessions sends all parts of the sessions to a node. A peer of an older release accepts them only at its console.
// A node that serves the path on neither port does not support shared sessions.
func (c *Console) pushSessions(ctx context.Context, node members.Endpoint) error {
	ctx, cancel := context.WithTimeout(ctx, shareTimeout)
	defer cancel()
	for _, e := range endpointsOf(c.directory(), node.RouterID) {
		if served, err := c.pushSessionsTo(ctx, e); served || err != nil {
			return err
		}
	}
	return nil
}

func (c *Console) pushSessionsTo(ctx context.Context, e members.Endpoint) (served bool, err error) {
	for _, part := range c.server.Sessions(e.RouterID) {
		resp, err := e.Request(ctx, c.host.Sockets, e.TLS(c.identity), http.MethodPost, backend.SessionsPath, part)
		if err != nil {
			return false, err
		}
		resp.Body.Close()
		switch {
		case resp.StatusCode == http.StatusNotFound:
			return false, nil
		case resp.StatusCode >= http.StatusInternalServerError:
			return false, errors.New("status " + resp.Status)
		}
	}
	return true, nil
}
