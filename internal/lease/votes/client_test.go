package votes

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/base/sockets"
	"srr/internal/lease"
)

// slowVoter writes for each request. As in a store, requests that arrive during one write share the next.
type slowVoter struct{ write time.Duration }

func (v slowVoter) Handle(_ string, q *lease.Request) (lease.Response, <-chan struct{}) {
	durable := make(chan struct{})
	time.AfterFunc(v.write, func() { close(durable) })
	return lease.Response{Claim: q.Claim}, durable
}

// TestOwnVoterWritesTogether: writes of the local voter are batched like those of a remote one. Renewals share its
// queue, and depend on it when another voter is down.
func TestOwnVoterWritesTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const services, write = 500, 10 * time.Millisecond
		heard := make(chan uint64, services)
		c := NewClient("n1", slowVoter{write}, sockets.Host{}, nil, func(_ context.Context, _ string, answers []lease.Response) {
			for i := range answers {
				heard <- answers[i].Claim
			}
		}, slog.New(slog.DiscardHandler))
		defer c.Close()
		var letters []lease.Envelope
		for i := range uint64(services) {
			letters = append(letters, lease.Envelope{To: lease.Member{Node: "n1"}, Request: lease.Request{Claim: i}})
		}
		began := time.Now()
		c.Send(letters)
		for i := range uint64(services) {
			if claim := <-heard; claim != i || time.Since(began) < write {
				t.Fatalf("answer %d is to question %d, after %s", i, claim, time.Since(began))
			}
		}
		if took := time.Since(began); took > 2*write {
			t.Errorf("the last answer has come after %s", took)
		}
	})
}
