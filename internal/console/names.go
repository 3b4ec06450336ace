package console

import (
	"context"
	"crypto/tls"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/identity"
)

// names resolves the host names by which browsers reach the other consoles. Records carry addresses, which a
// certificate need not name; and names in records would let any router of the area redirect users. So each name is
// taken from the certificate that the console presents.
type names struct {
	config func(routerid.ID) *tls.Config

	mu sync.Mutex
	of map[routerid.ID]named
}

type named struct {
	at, as string    // as in the record, and as in the certificate
	sure   bool      // the console has answered
	until  time.Time // when to query again, since certificates are renewed
}

const (
	namesEvery   = time.Second // how often due queries are looked for
	namesHold    = time.Hour
	namesRetry   = time.Minute // after no answer
	namesTimeout = 5 * time.Second
)

// anonymous removes the client certificate: the console has none.
func anonymous(c *tls.Config) *tls.Config {
	c.Certificates, c.GetClientCertificate = nil, nil
	return c
}

// follow queries the consoles in turn until ctx ends.
func (n *names) follow(ctx context.Context, snapshot func() api.Snapshot) {
	n.refresh(ctx, snapshot())
	for range clock.Every(ctx, namesEvery) {
		n.refresh(ctx, snapshot())
	}
}

func (n *names) refresh(ctx context.Context, snap api.Snapshot) {
	known := map[routerid.ID]named{} // drops nodes that have left
	for i := range snap.Nodes {
		o := &snap.Nodes[i]
		if o.Self || o.Console == "" {
			continue
		}
		k := n.known(o.RouterID)
		if now := time.Now(); o.State == api.NodeUp && (k.at != o.Console || now.After(k.until)) {
			k = n.query(ctx, o, k, now)
		}
		known[o.RouterID] = k
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.of = known
}

func (n *names) known(id routerid.ID) named {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.of[id]
}

// query fetches a console's certificate. On failure the previous name is kept.
func (n *names) query(ctx context.Context, o *api.Node, before named, now time.Time) named {
	ctx, cancel := context.WithTimeout(ctx, namesTimeout)
	defer cancel()
	c, err := (&tls.Dialer{Config: n.config(o.RouterID)}).DialContext(ctx, "tcp", o.Console)
	if err != nil {
		if before.at != o.Console {
			before = named{at: o.Console, as: o.Console}
		}
		before.until = now.Add(namesRetry)
		return before
	}
	defer c.Close()
	leaf := c.(*tls.Conn).ConnectionState().PeerCertificates[0]
	return named{at: o.Console, as: identity.Reachable(leaf, o.Console), sure: true, until: now.Add(namesHold)}
}

// page returns the URL of a console for a browser, and whether that node has authenticated itself there.
func (n *names) page(o *api.Node) (address string, sure bool) {
	k := n.known(o.RouterID)
	if k.at != o.Console {
		return "https://" + o.Console, false
	}
	return "https://" + k.as, k.sure
}
