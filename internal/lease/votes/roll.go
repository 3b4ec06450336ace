package votes

import (
	"bufio"
	"context"
	"errors"
	"sync"
	"time"

	"srr/internal/lease"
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
	errMoved    = errors.New("it has not learned yet that it is a voter")
	errStranger = errors.New("it has lost its voting state and must be readmitted")
)

// Probe queries all voters of a set and returns the results in its order. If a voter reports a newer set, that set is
// probed instead. The context bounds the wait.
func Probe(ctx context.Context, node string, own Voter, id Identity, set lease.Set) (lease.Set, []ProbeResult) {
	for {
		seen := make([]ProbeResult, len(set.Members))
		var asking sync.WaitGroup
		for i, m := range set.Members {
			asking.Go(func() { seen[i] = callOne(ctx, node, own, id, m, set.Version) })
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

func callOne(ctx context.Context, node string, own Voter, id Identity, m lease.Member, version uint64) ProbeResult {
	s, began := ProbeResult{Member: m}, time.Now()
	q := lease.Request{Kind: lease.Read, StorageID: m.StorageID, Set: version}
	var a lease.Response
	if m.Node == node && own != nil {
		var durable <-chan struct{}
		a, durable = own.Handle(node, &q)
		select {
		case <-durable:
		case <-ctx.Done():
			s.Err = errors.New("its disk does not respond")
		}
	} else {
		a, s.Err = askOnce(ctx, id, m, &q)
	}
	s.RoundTrip, s.WriteFault = time.Since(began), a.WriteFault()
	switch {
	case s.Err != nil:
	case a.Set.Version > version:
		s.newer, s.Err = a.Set, errMoved
	case version == 0 || a.Verdict == lease.Yes:
	case a.Verdict == lease.WrongStorage:
		s.Err = errStranger
	default:
		s.Err = errMoved
	}
	return s
}

// requestOnce sends one request over a new connection.
func askOnce(ctx context.Context, id Identity, m lease.Member, q *lease.Request) (lease.Response, error) {
	conn, err := connect(ctx, id, way{m.Node, m.Address})
	if err != nil {
		return lease.Response{}, err
	}
	defer conn.Close()
	w := bufio.NewWriter(conn)
	if err := errors.Join(write(w, q.Encode), w.Flush()); err != nil {
		return lease.Response{}, err
	}
	b, err := read(bufio.NewReader(conn))
	if err != nil {
		return lease.Response{}, err
	}
	return lease.DecodeResponse(b)
}
