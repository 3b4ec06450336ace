package webconsole

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/console"
)

const (
	// shareTimeout bounds the requests to one node.
	shareTimeout = 5 * time.Second
	// sessionsEvery is how often srrd checks which nodes lack the current sessions.
	sessionsEvery = time.Second
	// sessionsRetry is the delay before a failed push is retried.
	sessionsRetry = 5 * time.Second
)

// peerState is the version of the local sessions that another node has received.
type peerState struct {
	incarnation uint64 // of its srrd, which keeps them in memory
	state       uint64
	failed      time.Time
}

// shareSessions pushes logins and ended sessions to the other nodes, and again to each node that returns.
func (c *Console) shareSessions(ctx context.Context) {
	known := peerStates{}
	for now := range clock.Every(ctx, sessionsEvery) {
		state := c.server.SessionsState()
		if state == 0 || !c.identity.HasNodeCertificate() {
			continue
		}
		known = known.sync(c.consoles(), state, now, func(n *api.Node) error { return c.pushSessions(ctx, n) })
	}
}

// peerStates has the state of each reachable node.
type peerStates map[routerid.ID]peerState

// sync calls push for each node that lacks the current state. Nodes that are not listed are dropped, so that they get
// the state again when they return.
func (a peerStates) sync(nodes []*api.Node, state uint64, now time.Time, push func(*api.Node) error) peerStates {
	states := make([]peerState, len(nodes))
	var wg sync.WaitGroup
	for i, n := range nodes {
		current := peerState{incarnation: n.Incarnation, state: state}
		if states[i] = a[n.RouterID]; n.Self || states[i] == current || now.Sub(states[i].failed) < sessionsRetry {
			continue
		}
		wg.Go(func() {
			if states[i] = current; push(n) != nil {
				states[i] = peerState{failed: now}
			}
		})
	}
	wg.Wait()
	next := peerStates{}
	for i, n := range nodes {
		next[n.RouterID] = states[i]
	}
	return next
}

// pushSessions sends all parts of the sessions to a node. A peer of an older release accepts them only at its console.
// A node that serves the path on neither port does not support shared sessions.
func (c *Console) pushSessions(ctx context.Context, n *api.Node) error {
	ctx, cancel := context.WithTimeout(ctx, shareTimeout)
	defer cancel()
	known, err := c.pushSessionsTo(ctx, n.RouterID, n.Console)
	for _, o := range c.host.Snapshot().Nodes {
		if err == nil && !known && o.RouterID == n.RouterID && o.Console != "" && o.Console != n.Console {
			known, err = c.pushSessionsTo(ctx, o.RouterID, o.Console)
		}
	}
	return err
}

func (c *Console) pushSessionsTo(ctx context.Context, node routerid.ID, address string) (known bool, err error) {
	for _, p := range c.server.Sessions(node) {
		resp, err := c.identity.RequestNode(ctx, node, address, http.MethodPost, console.SessionsPath, p)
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

// consoles returns the reachable nodes in random order, with Console set to the address for requests.
func (c *Console) consoles() (all []*api.Node) {
	s := c.host.Snapshot()
	if s == nil {
		return nil
	}
	peers := c.host.Config().Peers
	for i := range s.Nodes {
		n := s.Nodes[i]
		if k := slices.IndexFunc(peers, func(p config.Peer) bool { return p.Name == n.Name }); k >= 0 {
			n.Console = peers[k].Address.String() // the peer port serves the same requests, even without a console
		}
		if n.Name != "" && n.Console != "" && (n.Self || n.State == api.NodeUp) {
			all = append(all, &n)
		}
	}
	rand.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	return all
}
