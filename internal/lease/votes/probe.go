package votes

import (
	"bufio"
	"context"
	"errors"
	"sync"
	"time"

	"srr/internal/base/sockets"
	"srr/internal/lease"
	"srr/internal/transport"
)

// ProbeResult is the result of probing one voter.
type ProbeResult struct {
	lease.Member
	Err       error // why the voter does not count; nil: it votes
	RoundTrip time.Duration
	// WriteFault is the write error that the voter reports.
	WriteFault string

	newer lease.Set // a newer set that the voter has reported
}

var (
	errMoved        = errors.New("it has not learned yet that it is a voter")
	errWrongStorage = errors.New("it has lost its voting state and must be readmitted")
)

// Probe queries all voters of a set and returns the results in its order. If a voter reports a newer set, that set is
// probed instead. The context bounds the wait.
func Probe(ctx context.Context, node string, own Voter, network sockets.Dialer, id Identity, links transport.Links, set lease.Set) (lease.Set, []ProbeResult) {
	for {
		seen := make([]ProbeResult, len(set.Members))
		var asking sync.WaitGroup
		for i, m := range set.Members {
			asking.Go(func() { seen[i] = probeOne(ctx, node, own, network, id, links, m, set.Version) })
		}
		asking.Wait()
		newest := set
		for i := range seen {
			if seen[i].newer.Version > newest.Version {
				newest = seen[i].newer
			}
		}
		if newest.Version == set.Version || ctx.Err() != nil {
			return set, seen
		}
		set = newest
	}
}

func probeOne(ctx context.Context, node string, own Voter, network sockets.Dialer, id Identity, links transport.Links, m lease.Member, version uint64) ProbeResult {
	s, began := ProbeResult{Member: m}, time.Now()
	req := lease.Request{Kind: lease.Read, StorageID: m.StorageID, Set: version}
	var resp lease.Response
	if m.Node == node && own != nil {
		var durable <-chan struct{}
		resp, durable = own.Handle(node, &req)
		select {
		case <-durable:
		case <-ctx.Done():
			s.Err = errors.New("its disk does not respond")
		}
	} else {
		resp, s.Err = requestOnce(ctx, network, id, links, m, &req)
	}
	s.RoundTrip, s.WriteFault = time.Since(began), resp.WriteFault()
	switch {
	case s.Err != nil:
	case resp.Set.Version > version:
		s.newer, s.Err = resp.Set, errMoved
	case version == 0 || resp.Verdict == lease.Yes:
	case resp.Verdict == lease.WrongStorage:
		s.Err = errWrongStorage
	default:
		s.Err = errMoved
	}
	return s
}

// requestOnce sends one request over a new connection.
func requestOnce(ctx context.Context, network sockets.Dialer, id Identity, links transport.Links, m lease.Member, req *lease.Request) (lease.Response, error) {
	conn, err := transport.Dial(ctx, network, links.Of(m.Node, m.Address), id.ClientTLSByName(m.Node), Protocol)
	if err != nil {
		return lease.Response{}, err
	}
	defer conn.Close()
	w := bufio.NewWriter(conn)
	if err := errors.Join(write(w, req.Encode), w.Flush()); err != nil {
		return lease.Response{}, err
	}
	b, err := read(bufio.NewReader(conn))
	if err != nil {
		return lease.Response{}, err
	}
	return lease.DecodeResponse(b)
}
