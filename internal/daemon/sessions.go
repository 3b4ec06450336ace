package daemon

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/console"
)

const (
	// sessionsEvery is how often it is looked who has to be told of sessions of the console.
	sessionsEvery = time.Second
	// sessionsRetry is the pause before a node is told again that did not answer.
	sessionsRetry = 5 * time.Second
)

// heard is what another node knows of the sessions here.
type heard struct {
	incarnation uint64 // of its srrd, which keeps them in memory
	state       uint64
	failed      time.Time
}

// tellOfSessions tells the other nodes who has logged in here, and whose session was ended. Each
// that comes back is told again.
func (d *Daemon) tellOfSessions(ctx context.Context) {
	if d.console == nil {
		return
	}
	known := audience{}
	for now := range clock.Every(ctx, sessionsEvery) {
		state := d.console.SessionsState()
		if state == 0 || !d.identity.HasNodeCertificate() {
			continue
		}
		known = known.tell(d.consoles(), state, now, func(n *api.Node) error { return d.tellSessions(ctx, n) })
	}
}

// audience is what each node has heard.
type audience map[routerid.ID]heard

// tell tells all who lack the state. Who cannot be reached now is forgotten, and told again when
// it is back.
func (a audience) tell(nodes []*api.Node, state uint64, now time.Time, tell func(*api.Node) error) audience {
	hear := make([]heard, len(nodes))
	var asked sync.WaitGroup
	for i, n := range nodes {
		current := heard{incarnation: n.Incarnation, state: state}
		if hear[i] = a[n.RouterID]; n.Self || hear[i] == current || now.Sub(hear[i].failed) < sessionsRetry {
			continue
		}
		asked.Go(func() {
			if hear[i] = current; tell(n) != nil {
				hear[i] = heard{failed: now}
			}
		})
	}
	asked.Wait()
	next := audience{}
	for i, n := range nodes {
		next[n.RouterID] = hear[i]
	}
	return next
}

// tellSessions gives a node all parts. A peer of an older release takes them only at its console;
// a node that knows the path nowhere takes no sessions of others.
func (d *Daemon) tellSessions(ctx context.Context, n *api.Node) error {
	ctx, cancel := context.WithTimeout(ctx, tellTimeout)
	defer cancel()
	known, err := d.tellSessionsAt(ctx, n.RouterID, n.Console)
	for _, o := range d.snapshot.Load().Nodes {
		if err == nil && !known && o.RouterID == n.RouterID && o.Console != "" && o.Console != n.Console {
			known, err = d.tellSessionsAt(ctx, o.RouterID, o.Console)
		}
	}
	return err
}

func (d *Daemon) tellSessionsAt(ctx context.Context, node routerid.ID, address string) (known bool, err error) {
	for _, p := range d.console.Sessions(node) {
		resp, err := d.identity.RequestNode(ctx, node, address, http.MethodPost, console.SessionsPath, p)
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
