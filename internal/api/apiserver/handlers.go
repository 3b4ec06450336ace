package apiserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"srr/internal/api"
)

// doTimeout is how long a command may wait for the core.
const doTimeout = 10 * time.Second

// reloadTimeout bounds the commands that first examine every agent: 1,000 Makefiles take ten seconds.
const reloadTimeout = 50 * time.Second

// inspectTimeout bounds an inspection. It is long because the doctor queries the routing daemons.
const inspectTimeout = 50 * time.Second

// snapshot shares one encoding among all clients, so that a slow reader holds no memory of its own.
func (s *Server) snapshot(w http.ResponseWriter, _ *http.Request) {
	snap := s.backend.Snapshot()
	f := s.encoded.Load()
	if f == nil || f.sequence != snap.Sequence {
		f = encode(&snap)
		s.encoded.Store(f)
	}
	send(w, http.StatusOK, f.encoded)
}

func encode(snap *api.Snapshot) *frame {
	b, err := json.Marshal(normalize(*snap))
	if err != nil {
		panic("encode a snapshot: " + err.Error()) // plain values always encode
	}
	return &frame{snap.Sequence, b}
}

// normalize makes missing lists empty lists, so that JSON says [] and not null.
func normalize(s api.Snapshot) api.Snapshot {
	if s.Alarms == nil {
		s.Alarms = []api.Alarm{}
	}
	if s.Nodes == nil {
		s.Nodes = []api.Node{}
	}
	if s.Units == nil {
		s.Units = []api.Unit{}
	}
	if s.Services == nil {
		s.Services = []api.Service{}
	}
	return s
}

func (s *Server) explain(w http.ResponseWriter, r *http.Request) {
	q, err := query(r, "unit")
	if err != nil {
		s.fail(w, r, err)
		return
	}
	snap := s.backend.Snapshot()
	unit, err := snap.FindUnit(q.Get("unit"))
	if err != nil {
		s.fail(w, r, err)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), doTimeout)
	defer cancel()
	e, err := s.backend.Explain(ctx, unit)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	if e.Candidates == nil {
		e.Candidates = []api.Candidate{}
	}
	s.respond(w, http.StatusOK, e)
}

// readJSON reads exactly one value. It requires the JSON content type, which a browser cannot send cross-site without a
// CORS preflight.
func readJSON(w http.ResponseWriter, r *http.Request, v any) error {
	return ReadJSON(maxBodyBytes, w, r, v)
}

// ReadJSON is readJSON with a limit in bytes.
func ReadJSON(limit int64, w http.ResponseWriter, r *http.Request, v any) error {
	if mt, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); mt != "application/json" {
		return invalidf("the content type must be application/json")
	}
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, limit))
	if err := d.Decode(v); err != nil {
		if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
			return err
		}
		return invalidf("read the request: %v", err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return invalidf("read the request: unexpected data after the JSON value")
	}
	return nil
}

// query parses a request's query. An unknown parameter is an error, because a mistyped filter would select too much.
func query(r *http.Request, known ...string) (url.Values, error) {
	v, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, invalidf("read the query: %v", err)
	}
	for k := range v {
		if !slices.Contains(known, k) {
			return nil, invalidf("unknown parameter %q", api.Truncate(k, 32))
		}
	}
	return v, nil
}

func (s *Server) lsdb(r *http.Request) (any, error) {
	v, err := query(r, "type", "area", "id", "advertiser", "raw")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), inspectTimeout)
	defer cancel()
	q := api.LSDBQuery{Type: v.Get("type"), Area: v.Get("area"), ID: v.Get("id"), Advertiser: v.Get("advertiser"), Raw: v.Get("raw") == "true"}
	return list(s.inspector.LSDB(ctx, q))
}

func (s *Server) doctor(r *http.Request) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), inspectTimeout)
	defer cancel()
	return list(s.inspector.Doctor(ctx))
}

func (s *Server) outputs(r *http.Request) (any, error) {
	v, err := query(r, "service", "primitive")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), inspectTimeout)
	defer cancel()
	return list(s.inspector.Outputs(ctx, v.Get("service"), v.Get("primitive")))
}

func (s *Server) status(r *http.Request) (any, error) {
	v, err := query(r, "service")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), inspectTimeout)
	defer cancel()
	return s.inspector.Status(ctx, v.Get("service"))
}

// list replaces a nil slice with an empty one.
func list[T any](l []T, err error) (any, error) {
	if l == nil {
		l = []T{}
	}
	return l, err
}

func (s *Server) events(w http.ResponseWriter, r *http.Request) {
	q, err := eventQuery(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	if !q.Follow { // a follower is counted as a stream instead
		release := s.Acquire(w, r, s.journalReads)
		if release == nil {
			return
		}
		defer release()
	}
	out := NewStream(w, r)
	defer out.Close()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	if q.Follow {
		go out.KeepAlive(ctx)
	}
	for e, err := range s.backend.Events(ctx, q) {
		if err != nil {
			if ctx.Err() == nil {
				_, body := classify(err)
				_ = out.Send("error", 0, api.ErrorBody{Error: body})
			}
			return
		}
		if out.Send("event", e.Sequence, e) != nil {
			return
		}
	}
}

func eventQuery(r *http.Request) (api.EventQuery, error) {
	v, err := query(r, "after", "since", "node", "service", "limit", "follow", "commands", "by", "summary")
	if err != nil {
		return api.EventQuery{}, err
	}
	q := api.EventQuery{Node: v.Get("node"), Service: v.Get("service"), Follow: v.Get("follow") == "true", By: v.Get("by")}
	q.Summary = v.Get("summary") == "true"
	q.Commands = v.Get("commands") == "true" || q.By != ""
	if q.Commands && q.Follow {
		return q, invalidf("commands and by cannot be combined with follow")
	}
	// A browser that reconnects names the last event that it has seen.
	if after := firstOf(r.Header.Get("Last-Event-ID"), v.Get("after")); after != "" {
		q.After, err = strconv.ParseUint(after, 10, 64)
		if err != nil {
			return q, invalidf("after: want a number, got %q", api.Truncate(after, 32))
		}
	}
	if since := v.Get("since"); since != "" {
		q.Since, err = time.Parse(time.RFC3339Nano, since)
		if err != nil {
			return q, invalidf("since: want a time such as %s, got %q", time.RFC3339, api.Truncate(since, 32))
		}
	}
	if limit := v.Get("limit"); limit != "" {
		q.Limit, err = strconv.Atoi(limit)
		if err != nil || q.Limit < 0 {
			return q, invalidf("limit: want a number, got %q", api.Truncate(limit, 32))
		}
	}
	return q, nil
}

func firstOf(a, b string) string {
	if a != "" {
		return a
	}
	return b
}

func (s *Server) watchSnapshots(w http.ResponseWriter, r *http.Request) {
	if _, err := query(r); err != nil {
		s.fail(w, r, err)
		return
	}
	out := NewStream(w, r)
	defer out.Close()
	go out.KeepAlive(r.Context())
	if err := s.watch.each(r.Context(), func(f frame) error {
		return out.SendEncoded("snapshot", f.sequence, f.encoded)
	}); err != nil && r.Context().Err() == nil {
		s.log.Debug("a watcher has gone", "err", fmt.Errorf("send a snapshot: %w", err))
	}
}
