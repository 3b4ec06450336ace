package storage

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"srr/internal/lease"
	"srr/internal/mirror/follower"
	"srr/internal/mirror/server"
)

// sourceRequest is what the voters of a promoted site store about its former source, so that any server can ask that
// to yield. It has a key of its own: the mirror's record has no room, and a primary of 1.1.0 would drop it.
type sourceRequest struct {
	// Request stays after its end, so that a follower which has missed that cannot begin it again. nil: there never was one.
	Request *server.Supersession `json:"request,omitempty"`
	Source  *server.Source       `json:"source,omitempty"`  // nil: the request has ended
	Planned bool                 `json:"planned,omitempty"` // as in follower.Settings
}

// sourceKey returns the key at the voters. The ID of a service may be as long as a key.
func sourceKey(id string) string { return fmt.Sprintf("source.%.8x", sha256.Sum256([]byte(id))) }

func parseSourceRequest(data string) (q sourceRequest) {
	if json.Unmarshal([]byte(data), &q) != nil {
		return sourceRequest{}
	}
	return q
}

func (q sourceRequest) isOpen() bool { return q.Request != nil && q.Source.IsComplete() }

func (q sourceRequest) is(request *server.Supersession) bool {
	return q.Request != nil && request != nil && slices.Equal(q.Request.Signature, request.Signature)
}

func (q sourceRequest) ended() sourceRequest { return sourceRequest{Request: q.Request} }

// with returns the request after what the follower of this host knows. A take-over without a promotion is not the cluster's.
func (q sourceRequest) with(s *follower.Settings) sourceRequest {
	switch {
	case s.Promoted.IsZero() || s.Supersede == nil:
	case q.is(s.Supersede) && !s.MustStop:
		return q.ended()
	case !q.is(s.Supersede) && s.MustStop:
		return sourceRequest{Request: s.Supersede, Source: s.Source, Planned: s.Planned}
	}
	return q
}

// encode leaves out the last nodes if not all fit. Any node of the source can carry out the request, and names the others.
func (q sourceRequest) encode() (string, error) {
	for {
		text, _ := json.Marshal(q) // strings and addresses always encode
		if len(text) <= lease.MaxData {
			return string(text), nil
		}
		if q.Source == nil || len(q.Source.Nodes) < 2 {
			return "", fmt.Errorf("the addresses and CAs of the former source exceed %d bytes", lease.MaxData)
		}
		fewer := *q.Source
		fewer.Nodes = fewer.Nodes[:len(fewer.Nodes)-1]
		q.Source = &fewer
	}
}

// changeSourceRequest returns the request as a majority has it now, after a change that mostly leaves it as it is.
func (st *Storage) changeSourceRequest(ctx context.Context, service string, change func(sourceRequest) sourceRequest) (sourceRequest, error) {
	st.changingRequest.Lock()
	defer st.changingRequest.Unlock()
	key := sourceKey(st.id(service))
	v, err := st.read(ctx, key)
	q := parseSourceRequest(v.Data)
	if err != nil || change(q) == q {
		return q, err
	}
	err = st.amendKey(ctx, key, func(v lease.Value) (string, error) {
		q = change(parseSourceRequest(v.Data))
		return q.encode()
	})
	if err != nil {
		return sourceRequest{}, err
	}
	return q, nil
}
