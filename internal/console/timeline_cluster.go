package console

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/status/timeline"
)

// incidentsData is the default form of the timeline page: one entry for each incident, newest first.
type incidentsData struct {
	Service, Hours string
	Services       []string
	Days           []entryDay
	Unknown        []string // nodes whose journal is missing, and why
	Capped         bool
}

type entryDay struct {
	Day     string
	Entries []entryView
}

type entryView struct {
	*timeline.Entry
	ID, Class string
}

var entryClass = map[string]string{
	api.EventCrash: "warn", api.EventFailover: "warn", api.EventOutage: "bad", api.EventMove: "ok", timeline.Start: "ok",
	api.EventCommand: "note", api.EventServer: "note", timeline.Planned: "ok",
}

// isClusterTimeline reports whether a URL is that of this form. The filters for one journal select the other.
func isClusterTimeline(u *url.URL) bool {
	q := u.Query()
	return u.Path == "/events" && !q.Has("all") && !q.Has("node") && !q.Has("cause")
}

func (s *Server) clusterTimeline(v *visit) (page, error) {
	d := incidentsData{Service: v.r.URL.Query().Get("service"), Hours: v.r.URL.Query().Get("hours")}
	since, err := sinceHours(d.Hours)
	if err != nil {
		return page{}, err
	}
	q := api.EventQuery{Service: d.Service, Since: since, Summary: true, Limit: maxRead}
	live := onChange
	var events []api.Event
	if since.IsZero() {
		wanted := func(e *api.Event) bool { return e.IsSummary() && (d.Service == "" || e.Service == d.Service) }
		events, err = s.latestEvents.newest(v.ctx, maxRead, wanted)
	} else {
		live = still
		events, err = s.collect(v, q)
	}
	if err != nil {
		return page{}, err
	}
	others := s.otherJournals(v, q)
	d.Unknown = others.unknown
	entries := timeline.Merge(append(events, others.events...))
	d.Capped = len(entries) > maxEvents
	for i := len(entries) - 1; i >= max(len(entries)-maxEvents, 0); i-- {
		d.add(&entries[i])
	}
	for i := range v.snap.Services {
		d.Services = append(d.Services, v.snap.Services[i].Name)
	}
	return page{Title: "Timeline", Name: "incidents", Data: d, Live: live, Help: "timeline"}, nil
}

func (d *incidentsData) add(e *timeline.Entry) {
	day := e.Began.UTC().Format(dayLayout)
	if k := len(d.Days); k == 0 || d.Days[k-1].Day != day {
		d.Days = append(d.Days, entryDay{Day: day})
	}
	id := partID("entry", e.Kind, e.From, strings.Join(e.Services[:min(len(e.Services), 1)], ""), strconv.FormatInt(e.Began.UnixNano(), 36))
	latest := &d.Days[len(d.Days)-1]
	latest.Entries = append(latest.Entries, entryView{e, id, entryClass[e.Kind]})
}

// journals are the events of the other nodes.
type journals struct {
	events  []api.Event
	unknown []string
}

// journalCache keeps what each user has read from the other nodes, because a live page is rendered without a request.
type journalCache struct {
	mu   sync.Mutex
	last map[journalKey]journals
}

type journalKey struct{ bearer, service string }

// maxCachedJournals bounds the cache. A page whose journals were dropped shows the account of this node.
const maxCachedJournals = 32

// otherJournals asks the other nodes with the rights of the user, or returns the last responses for a live page.
func (s *Server) otherJournals(v *visit, q api.EventQuery) journals {
	c := &s.journals
	if v.bearer != "" {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.last[journalKey{v.bearer, q.Service}]
	}
	read := s.readJournals(v, q)
	if q.Since.IsZero() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.last == nil || len(c.last) >= maxCachedJournals {
			c.last = map[journalKey]journals{}
		}
		c.last[journalKey{bearerOf(v.r), q.Service}] = read
	}
	return read
}

func (s *Server) readJournals(v *visit, q api.EventQuery) (all journals) {
	events, unread := timeline.ReadOthers(v.snap.Nodes, func(n *api.Node) ([]api.Event, error) {
		if n.Console == "" {
			return nil, nil
		}
		return s.remoteEvents(v, n, q)
	})
	for _, u := range unread {
		all.unknown = append(all.unknown, u.Node+": "+api.Truncate(u.Err.Error(), 200))
	}
	all.events = events
	return all
}

// keepJournals reads the other journals again after each new incident, while a user watches the timeline.
func (s *Server) keepJournals(r *http.Request, view *url.URL) {
	seen := s.latestEvents.summaries()
	for range clock.Every(r.Context(), 2*time.Second) {
		now := s.latestEvents.summaries()
		if now == seen {
			continue
		}
		seen = now
		v := &visit{r: r, ctx: r.Context(), user: visitOf(r).user, snap: s.opt.Snapshot()}
		s.otherJournals(v, api.EventQuery{Service: view.Query().Get("service"), Summary: true, Limit: maxRead})
		s.live.changed()
	}
}
