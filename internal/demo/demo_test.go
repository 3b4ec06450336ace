package demo

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/console"
	"srr/internal/status/diagnosis"
)

// stage is a demo whose time passes only on request.
type stage struct {
	*testing.T
	cluster *cluster
	handler http.Handler
	now     time.Time
}

func newStage(t *testing.T) *stage {
	now := time.Now()
	c, err := newCluster(now)
	if err != nil {
		t.Fatal(err)
	}
	return &stage{t, c, c.consoles(t.Context(), slog.New(slog.DiscardHandler)), now}
}

func (s *stage) pass(d time.Duration) {
	s.Helper()
	for end := s.now.Add(d); s.now.Before(end); {
		s.now = s.now.Add(min(max(tick, d/200), maxStep))
		if err := s.cluster.advance(s.now); err != nil {
			s.Fatal(err)
		}
	}
}

// send sends a request as a page of the demo does. header has further names and values.
func (s *stage) send(method, path, body string, header ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequestWithContext(s.Context(), method, "http://127.0.0.1:8480"+path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for h := range slices.Chunk(header, 2) {
		r.Header.Set(h[0], h[1])
	}
	if host := r.Header.Get("Host"); host != "" {
		r.Host = host
	}
	w := httptest.NewRecorder()
	s.handler.ServeHTTP(w, r)
	return w
}

func (s *stage) page(path string) string { return s.send("GET", path, "").Body.String() }

func (s *stage) form(name, value string) string {
	token := regexp.MustCompile(`name="token" value="(\w+)"`).FindStringSubmatch(s.page("/"))[1]
	return url.Values{"token": {token}, name: {value}}.Encode()
}

// press presses a button of the switchboard.
func (s *stage) press(action, name string) {
	s.Helper()
	if w := s.send("POST", "/simulation/switch", s.form(action, name)); w.Code != http.StatusSeeOther {
		s.Fatalf("%s %s: %d %s", action, name, w.Code, w.Body)
	}
}

func (s *stage) command(path, body string) {
	s.Helper()
	if w := s.send("POST", path, body, "Content-Type", "application/json", "Srr-Request", "1"); w.Code != http.StatusOK {
		s.Fatalf("%s: %d %s", body, w.Code, w.Body)
	}
}

// runs checks the servers that really run a service.
func (s *stage) runs(service string, want ...string) {
	s.Helper()
	got := slices.DeleteFunc(slices.Clone(servers), func(n string) bool { return !s.cluster.world.Host(n).Runs(service) })
	if !slices.Equal(got, want) {
		s.Fatalf("%s runs on %v, want %v", service, got, want)
	}
}

func (s *stage) green() {
	s.Helper()
	for _, m := range s.cluster.members {
		snap := m.Snapshot()
		for _, p := range diagnosis.Problems(&snap) {
			if p.Severity != api.Notice {
				s.Errorf("%s: %s: %s", snap.Node, p.Subject, p.Text)
			}
		}
		for i := range snap.Services {
			if svc := &snap.Services[i]; !svc.Served.Green() || !svc.Protected.Green() {
				s.Errorf("%s: %s: served %+v, protected %+v", snap.Node, svc.Name, svc.Served, svc.Protected)
			}
		}
	}
}

func (s *stage) route(want string) {
	s.Helper()
	page := s.page(s.send("GET", "/map", "").Header().Get("Location"))
	if !strings.Contains(page, "<b>"+want+"</b>") {
		s.Fatalf("want the route %s: %s", want, regexp.MustCompile(`id="way".*`).FindString(page))
	}
}

func TestFailoverAndRepair(t *testing.T) {
	s := newStage(t)
	s.green()
	s.route("client → r3 → r1 → n1")
	s.press("cut", "r1-r3")
	s.pass(5 * time.Second)
	s.route("client → r3 → r2 → r1 → n1")
	s.press("cut", "n1")
	s.pass(20 * time.Second)
	s.route("client → r3 → r2 → n2")
	s.runs("db", "n2")
	s.press("restore", "n1")
	s.press("restore", "r1-r3")
	s.pass(time.Minute)
	s.green()
	s.pass(70 * time.Minute) // longer than an LSA lives
	s.green()
}

func TestDeadServerKeepsItsPlaceOnAnUnvisitedMap(t *testing.T) {
	position := regexp.MustCompile(`x="\d+" y="\d+">n1<`)
	afterPowerCut := func(isVisited bool) []string {
		s := newStage(t)
		s.page("/simulation/console?node=n2")
		if isVisited {
			s.page("/map?from=")
		}
		s.press("cut", "n1")
		s.pass(20 * time.Second)
		return position.FindStringSubmatch(s.page("/map?from="))
	}
	want := afterPowerCut(true)[0]
	if got := afterPowerCut(false)[0]; got != want {
		t.Errorf("n1 is at %s, want %s", got, want)
	}
}

func TestStaleReplicaDoesNotStart(t *testing.T) {
	s := newStage(t)
	s.press("cut", "n2")
	s.pass(5 * time.Second)
	s.press("cut", "n1")
	if page := s.page("/"); !strings.Contains(page, "<title>No server is running") || strings.Contains(page, "answered at") {
		t.Errorf("a dead cluster shows %s", page)
	}
	s.press("restore", "n2")
	s.pass(3 * time.Minute)
	s.runs("web", "n2")
	s.runs("db")
}

func TestCommands(t *testing.T) {
	s := newStage(t)
	s.command("/v1/commands", `{"verb":"move","unit":"shop","node":"n2"}`)
	s.pass(20 * time.Second)
	s.runs("db", "n2")
	s.command("/v1/on/n1/commands", `{"verb":"drain"}`)
	s.command("/v1/commands", `{"verb":"stop","unit":"mail"}`)
	s.pass(20 * time.Second)
	s.runs("web", "n2")
	s.runs("mail")
}

// TestHistory counts a failure as an outage, but no planned action.
func TestHistory(t *testing.T) {
	s := newStage(t)
	history := func(after, want string) {
		t.Helper()
		for range 1000 { // in steps that are shorter than a start
			s.now = s.now.Add(20 * time.Millisecond)
			if err := s.cluster.advance(s.now); err != nil {
				t.Fatal(err)
			}
		}
		for _, name := range []string{"web", "db"} {
			if !strings.Contains(s.page("/services/"+name), want) {
				t.Fatalf("%s after %s: want %q: %+v", name, after, want, s.cluster.shown.meter.Periods(name))
			}
		}
	}
	history("the first start", "no outage in the")
	for _, c := range []string{
		`{"verb":"drain"}`, `{"verb":"undrain"}`, `{"verb":"stop","unit":"web"}`, `{"verb":"run","unit":"web"}`,
		`{"verb":"move","unit":"shop","node":"n2"}`, `{"verb":"move","unit":"shop","node":"n1"}`, `{"verb":"move","unit":"web","node":"n1"}`,
	} {
		s.command("/v1/on/n1/commands", c)
		history(c, "no outage in the")
	}
	s.press("cut", "n1")
	history("a power failure", "1 outage, ")
}

func TestWhatIf(t *testing.T) {
	s := newStage(t)
	m, _ := s.cluster.console()
	future, err := m.WhatIf(s.Context(), api.WhatIfQuery{Line: "power-off n1"})
	if err != nil || len(future.Units) != 2 || len(future.Differences) > 0 {
		t.Fatalf("%+v: %v", future, err)
	}
	for _, u := range future.Units {
		if !slices.Equal(u.After, []string{"n2"}) {
			t.Errorf("%+v", u)
		}
	}
	if score, err := m.Survives(s.Context()); err != nil || score.Survived == 0 {
		t.Errorf("%+v: %v", score, err)
	}
	s.runs("db", "n1")
}

// TestEveryPage: each page works or says that it is not simulated, and all carry the notice.
func TestEveryPage(t *testing.T) {
	s := newStage(t)
	fill := strings.NewReplacer("{$}", "", "{service}", "db", "{node}", "n2", "{id}", "1", "{file...}", "README.md")
	for _, pattern := range console.Routes() {
		path, isGet := strings.CutPrefix(fill.Replace(pattern), "GET ")
		if !isGet || regexp.MustCompile(`^/(v1/|api/|static/|metrics$|map$)`).MatchString(path) {
			continue
		}
		w := s.send("GET", path, "")
		if w.Code >= 500 || w.Code != http.StatusSeeOther && !strings.Contains(w.Body.String(), "This is a simulation.") {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
	for _, path := range []string{"/routing", "/lsdb", "/admin", "/configure", "/nodes/n2/about", "/v1/doctor"} {
		if page := s.page(path); !strings.Contains(page, console.NotSimulated.Text) {
			t.Errorf("%s does not say that it is not simulated: %s", path, page)
		}
	}
}

func TestMenuOffersOnlyWhatIsSimulated(t *testing.T) {
	s := newStage(t)
	if page := s.page("/map?from=x"); strings.Contains(page, `href="/lsdb"`) || strings.Contains(page, `href="/routing"`) {
		t.Errorf("the menu leads to a refusal: %s", page)
	}
	if page := s.page("/availability"); !strings.Contains(page, ">web</a>") {
		t.Errorf("no availability: %s", page)
	}
}

func TestClockJumps(t *testing.T) {
	for _, jump := range []time.Duration{time.Hour, -time.Hour} {
		s := newStage(t)
		before := s.cluster.world.Queue.Now()
		s.now = s.now.Add(jump)
		s.pass(20 * time.Second)
		if passed := s.cluster.world.Queue.Now() - before; passed.Round(time.Second) != 20*time.Second {
			t.Errorf("a jump by %v: %v were simulated", jump, passed)
		}
		if at := s.cluster.shown.Snapshot().At; at.Sub(s.now).Abs() > time.Second {
			t.Errorf("a jump by %v: the snapshot is of %v at %v", jump, at, s.now)
		}
		s.green()
	}
}

func TestRefusals(t *testing.T) {
	s := newStage(t)
	const flip = "/simulation/switch"
	for name, c := range map[string]struct {
		got  *httptest.ResponseRecorder
		want int
	}{
		"localhost":          {s.send("GET", "/", "", "Host", "localhost:9000"), http.StatusOK},
		"another host name":  {s.send("GET", "/", "", "Host", "localhost.example:8480"), http.StatusMisdirectedRequest},
		"cross-site form":    {s.send("POST", flip, s.form("cut", "n1"), "Sec-Fetch-Site", "cross-site"), http.StatusForbidden},
		"cross-site read":    {s.send("GET", "/v1/snapshot", "", "Sec-Fetch-Site", "cross-site"), http.StatusForbidden},
		"form without token": {s.send("POST", flip, "cut=n1"), http.StatusForbidden},
		"API without header": {s.send("POST", "/v1/commands", `{"verb":"drain"}`), http.StatusForbidden},
		"unknown switch":     {s.send("POST", flip, s.form("cut", "n1 n2")), http.StatusNotFound},
		"unknown server":     {s.send("GET", "/simulation/console?node=r1", ""), http.StatusNotFound},
	} {
		if c.got.Code != c.want {
			t.Errorf("%s: status %d, want %d", name, c.got.Code, c.want)
		}
	}
	s.runs("web", "n1")
}
