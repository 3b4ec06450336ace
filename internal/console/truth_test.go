package console

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/base/seedtest"
	"srr/internal/cli"
	"srr/internal/notify"
	"srr/internal/status"
	"srr/internal/status/diagnosis"
	"srr/sim"
	"srr/sim/host"
	"srr/sim/script"
)

// truths is how many states of simulated nodes are compared.
const truths = 1000

// TestOneTruth: status, services, explain, the console, metrics and notices say the same about
// whether a service runs, where, and how healthy it is, whatever state a cluster is in.
func TestOneTruth(t *testing.T) {
	s := newSite(t)
	_, socket := apitest.Serve(t, s.fake, s.fake)
	m := &mirror{T: t, site: s, client: s.as("viewer"), socket: socket, seen: map[api.Runs]int{}}
	states := seedtest.Count(truths)
	for seed := uint64(0); m.states < states; seed++ {
		m.follow(seed)
	}
	if testing.Short() {
		return // too few states to expect each kind among them
	}
	for _, runs := range []api.Runs{api.Running, api.NotRunning, api.NotKnown} {
		if m.seen[runs] < states/20 {
			t.Errorf("only %d services are %s: the states say little", m.seen[runs], runs)
		}
	}
}

// mirror holds the six ways of showing a state side by side.
type mirror struct {
	*testing.T
	site   *site
	client *http.Client
	socket string
	states int
	seen   map[api.Runs]int
}

// follow runs a seed of the simulator's standard mix, and compares what its nodes show a moment
// after each fault.
func (m *mirror) follow(seed uint64) {
	p := sim.NewPlan(seed)
	w := script.New(seed, func(*host.Effect) {})
	steps := make([]script.Step, len(p.Build))
	for i, text := range p.Build {
		steps[i] = script.Step{Text: strings.TrimSuffix(text, " reports=once")} // a view that lasts needs regular reports
	}
	steps = append(steps, p.Faults...)
	views := map[string]*status.View{}
	never := func() bool { return false }
	most := m.states + truths/10
	for len(steps) > 0 && m.states < most {
		at := steps[0].At + 1500*time.Millisecond
		due := slices.IndexFunc(steps, func(s script.Step) bool { return s.At > at })
		if due < 0 {
			due = len(steps)
		}
		if err := w.Run(steps[:due], at, never); err != nil {
			m.Fatal(err)
		}
		steps = steps[due:]
		for _, h := range w.Hosts {
			if h.Core() == nil || m.states == most {
				continue
			}
			if views[h.Name] == nil {
				views[h.Name] = &status.View{}
			}
			m.compare(fmt.Sprintf("seed %d at %v on %s", seed, at, h.Name), h, views[h.Name])
		}
	}
}

func (m *mirror) compare(state string, h *host.Host, view *status.View) {
	m.states++
	snap := view.Snapshot(&status.Source{Core: h.Core().Snapshot(), Cluster: "sim", RouterID: h.ID, Name: h.Name, Now: h.Wall(), Boot: h.Now().Boot})
	m.site.fake.SetSnapshot(snap)
	page := m.site.get(m.client, "/").body
	services := m.srrctl("services")
	screens := map[string]map[string]string{
		"status": table(m.srrctl("status"), &snap), "services": table(services, &snap),
		"explain": explained(h, &snap), "console": overview(page),
		"metrics": metered(m.site.get(m.client, "/metrics").body), "notices": noticed(&snap),
	}
	m.compareColors(state, services, page)
	for i, w := range diagnosis.LocateAll(&snap) {
		name := snap.Services[i].Name
		m.seen[w.Runs]++
		if snap.Services[i].Runs != w.Runs {
			m.Errorf("%s: the API says that %s is %s", state, name, snap.Services[i].Runs)
		}
		for screen, says := range screens {
			want := brief(&w)
			if screen == "metrics" && w.Runs == api.Running {
				want = fmt.Sprintf("on %d", w.Copies())
			} else if a := snap.Services[i].Anycast; a != nil && w.Runs == api.Running {
				want = briefAnycast(screen, a)
			}
			if got, told := says[name]; told && got != want || !told && screen != "explain" && screen != "notices" {
				m.Errorf("%s: %s says that %s is %q, and not %q (%s)", state, screen, name, got, want, w.Why)
			}
		}
	}
}

var (
	color      = regexp.MustCompile("\x1b\\[[0-9]+m")
	placeColor = regexp.MustCompile("(?m)^(\\S+) +\\S+ +(?:\x1b\\[([0-9]+)m)?")
	rowClass   = regexp.MustCompile(`<tr id="service-([^"]+)" class="([a-z]+)"`)
)

// compareColors checks that srrctl shows the place of each service in the color of its row in the console.
func (m *mirror) compareColors(state, services, page string) {
	sgr := map[string]string{"ok": "32", "note": "33", "busy": "33", "warn": "33", "bad": "31"}
	printed := map[string]string{}
	for _, found := range placeColor.FindAllStringSubmatch(services, -1) {
		printed[found[1]] = found[2]
	}
	for _, found := range rowClass.FindAllStringSubmatch(page, -1) {
		if name, class := found[1], found[2]; printed[name] != sgr[class] {
			m.Errorf("%s: %s is %s in the console, and has the color %q in srrctl", state, name, class, printed[name])
		}
	}
}

// brief is the normal form to which each output is reduced: "on n1", "no" or "?".
func brief(w *diagnosis.Where) string {
	switch w.Runs {
	case api.Running:
		return "on " + w.Titles()
	case api.NotKnown:
		return "?"
	}
	return "no"
}

// briefAnycast is the normal form for an anycast service that runs. The console names the serving nodes, and the other
// screens count them.
func briefAnycast(screen string, a *api.Anycast) string {
	if screen != "console" {
		return "on " + a.Summary()
	}
	var on []string
	for _, n := range a.Nodes {
		if n.Serves() {
			on = append(on, n.Node)
		}
	}
	if on == nil {
		return "no"
	}
	return "on " + strings.Join(on, ", ")
}

func (m *mirror) srrctl(args ...string) string {
	var out, errs bytes.Buffer
	code := cli.Run(context.Background(), cli.Env{
		Args: args, In: strings.NewReader(""), Out: &out, Err: &errs, Now: time.Now, OutTerminal: true,
		Getenv: func(k string) string { return map[string]string{"SRR_SOCKET": m.socket}[k] },
	})
	if code != 0 {
		m.Fatalf("srrctl %v: %d, %s", args, code, &errs)
	}
	return out.String()
}

// table reads the column RUNS ON of the list of services.
func table(text string, snap *api.Snapshot) map[string]string {
	out := map[string]string{}
	_, text, _ = strings.Cut("\n"+color.ReplaceAllString(text, ""), "\nSERVICE ")
	head, rows, _ := strings.Cut(text, "\n")
	head = "SERVICE " + head
	from, to := strings.Index(head, "RUNS ON"), strings.Index(head, "FOR ")
	for row := range strings.Lines(rows) {
		name, _, _ := strings.Cut(row, " ")
		if _, err := snap.FindService(name); err != nil {
			continue
		}
		switch place := strings.TrimSpace(row[from:to]); {
		case place == "nowhere", place == "stopped":
			out[name] = "no"
		case strings.HasPrefix(place, "not known"):
			out[name] = "?"
		default:
			out[name] = "on " + place
		}
	}
	return out
}

// explained reads the verdicts on the services of a node that are in no group.
func explained(h *host.Host, snap *api.Snapshot) map[string]string {
	out := map[string]string{}
	for i := range snap.Services {
		svc := &snap.Services[i]
		e, ok := h.Core().Explain(h.Now(), svc.Unit())
		if !ok || svc.Group != "" {
			continue
		}
		verdict := strings.TrimPrefix(status.Explain(*snap, e).Verdict, svc.Name+" ")
		switch {
		case strings.HasPrefix(verdict, "runs nowhere"):
			out[svc.Name] = "no"
		case strings.HasPrefix(verdict, "may run"):
			out[svc.Name] = "?"
		case strings.HasPrefix(verdict, "shares "):
			out[svc.Name] = "on " + strings.Fields(verdict)[1]
		case strings.HasPrefix(verdict, "is an anycast service: "):
			count, _, _ := strings.Cut(strings.TrimPrefix(verdict, "is an anycast service: "), ",")
			out[svc.Name] = "on " + count
		default:
			place, _, _ := strings.Cut(strings.TrimPrefix(verdict, "is on "), ":")
			place, _, _ = strings.Cut(place, ", ahead of")
			place, _, _ = strings.Cut(place, ", although")
			out[svc.Name] = "on " + place
		}
	}
	return out
}

var (
	serviceCell = regexp.MustCompile(`(?s)<tr id="service-([^"]+)".*?<td data-l="runs on">(.*?)</td>`)
	runsChip    = regexp.MustCompile(`<a class="chip ok"[^>]*>([^<]*)</a>`)
)

// overview reads the column of the console.
func overview(body string) map[string]string {
	out := map[string]string{}
	for _, found := range serviceCell.FindAllStringSubmatch(body, -1) {
		var on []string
		for _, chip := range runsChip.FindAllStringSubmatch(found[2], -1) {
			on = append(on, chip[1])
		}
		switch {
		case len(on) > 0:
			out[found[1]] = "on " + strings.Join(on, ", ")
		case strings.Contains(found[2], "not known"):
			out[found[1]] = "?"
		default:
			out[found[1]] = "no"
		}
	}
	return out
}

var runningSample = regexp.MustCompile(`(?m)^srr_service_running\{service="([^"]+)".*\} (.*)$`)

func metered(body string) map[string]string {
	out := map[string]string{}
	for _, found := range runningSample.FindAllStringSubmatch(body, -1) {
		switch v, _ := strconv.ParseFloat(found[2], 64); {
		case math.IsNaN(v):
			out[found[1]] = "?"
		case v == 0:
			out[found[1]] = "no"
		default:
			out[found[1]] = "on " + found[2]
		}
	}
	return out
}

// noticed reads the notices about a lasting state: that a service does not run, or that its state is unknown. Running
// and intentionally stopped services cause none.
func noticed(snap *api.Snapshot) map[string]string {
	out := map[string]string{}
	var w notify.Watcher
	for now := time.Duration(0); now < time.Minute; now += 10 * time.Second {
		for _, n := range w.Step(now, snap) {
			switch {
			case strings.HasPrefix(n.Text, "runs nowhere"), strings.HasPrefix(n.Text, "not running"):
				out[n.Subject] = "no"
			case strings.HasPrefix(n.Text, "not known whether it is "): // served or protected
			case strings.HasPrefix(n.Text, "not known"), strings.Contains(n.Text, "nobody knows whether"):
				out[n.Subject] = "?"
			}
		}
	}
	return out
}
