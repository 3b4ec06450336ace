package console

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/base/routerid"
)

const (
	// statusEvery is how often `status` is polled for an instance whose page has watchers.
	statusEvery = 5 * time.Second
	// statusTimeout bounds such a poll. An explicit request may take longer.
	statusTimeout = 10 * time.Second
	// statusesAtOnce leaves slots for other requests even if all polls hang.
	statusesAtOnce = maxSlowRequests / 2
)

// statuses caches the output of `status` for the instances whose pages have watchers. A local instance is polled once
// for all of them. A remote one is polled per user, because its node authorizes each user.
type statuses struct {
	mu   sync.Mutex
	of   map[statusKey]*liveStatus
	busy int
}

// statusKey is an instance and, for a remote one, the user on whose behalf it is polled.
type statusKey struct {
	service string
	node    routerid.ID
	bearer  string // "": the instance is local
}

// liveStatus is the result of one poll.
type liveStatus struct {
	Output  api.Output
	Trouble string // the error, if there is no output
	asked   time.Time
	asking  bool
	known   bool
}

// last returns the last result, unless it is stale.
func (s *statuses) last(k statusKey, now time.Time) *liveStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.of[k]
	if l == nil || !l.known || now.Sub(l.asked) > statusTimeout+2*statusEvery {
		return nil
	}
	copied := *l
	return &copied
}

// begin reports whether a poll is due. If so, the caller must call end.
func (s *statuses) begin(k statusKey, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.of[k]
	if l == nil {
		l = &liveStatus{}
	}
	// The watchers' ticks may be slightly early.
	if l.asking || s.busy == statusesAtOnce || now.Sub(l.asked) < statusEvery-statusEvery/10 {
		return false
	}
	maps.DeleteFunc(s.of, func(_ statusKey, old *liveStatus) bool { return !old.asking && now.Sub(old.asked) > time.Minute })
	if s.of == nil {
		s.of = map[statusKey]*liveStatus{}
	}
	l.asked, l.asking = now, true
	s.of[k] = l
	s.busy++
	return true
}

func (s *statuses) end(k statusKey, out api.Output, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.busy--
	l := s.of[k]
	l.asking, l.known, l.Output, l.Trouble = false, true, out, ""
	if err != nil {
		l.Trouble = err.Error()
	}
}

// keepStatus polls `status` while the page of an instance is being watched.
func (s *Server) keepStatus(r *http.Request, view string) {
	s.callStatus(r, view)
	for range clock.Every(r.Context(), statusEvery) {
		s.callStatus(r, view)
	}
}

// callStatus polls once. It continues if this watcher leaves, since others may need the result.
func (s *Server) callStatus(r *http.Request, view string) {
	service, n := s.instanceOf(view)
	if n == nil || !isQueryable(n) {
		return
	}
	k := keyOfStatus(service, n, bearerOf(r))
	if !s.statuses.begin(k, time.Now()) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), statusTimeout)
	defer cancel()
	v := visitOf(r)
	v.ctx = ctx
	var out api.Output
	var err error
	if n.Self {
		out, err = limited(s, v, func(ctx context.Context) (api.Output, error) { return s.srrd.Status(ctx, service) })
	} else {
		out, err = fetch[api.Output](s, v, n, "status", url.Values{"service": {service}})
	}
	s.statuses.end(k, out, err)
}

func keyOfStatus(service string, n *api.Node, bearer string) statusKey {
	if n.Self {
		bearer = ""
	}
	return statusKey{service, n.RouterID, bearer}
}

// instanceOf returns the instance that a page shows; a nil node for other pages.
func (s *Server) instanceOf(view string) (service string, on *api.Node) {
	u, err := url.Parse(view)
	if err != nil {
		return "", nil
	}
	words := strings.Split(u.Path, "/")
	if len(words) != 4 || words[1] != "services" {
		return "", nil
	}
	snap := s.opt.Snapshot()
	n, err := snap.FindNode(words[3])
	if err != nil {
		return "", nil
	}
	svc, err := snap.FindService(words[2])
	if err != nil || svc.On(n.RouterID) == nil {
		return "", nil
	}
	return svc.Name, n
}

// isQueryable reports whether a node can be asked from here.
func isQueryable(n *api.Node) bool { return n.Self || n.Console != "" && n.State != api.NodeDown }
