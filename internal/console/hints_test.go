package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/base/seedtest"
	"srr/internal/cli"
	"srr/internal/service"
	"srr/internal/status"
	"srr/internal/status/diagnosis"
	"srr/sim"
	"srr/sim/host"
	"srr/sim/script"
)

// TestHintsCanBeTyped: advised commands work verbatim, on the node that the advice names. It covers the advice of
// status and explain, and the command line beside each form of the console.
func TestHintsCanBeTyped(t *testing.T) {
	site := newSite(t)
	typist := &typist{site: site, backend: &strict{Fake: site.fake}, typed: map[string]bool{}}
	_, typist.socket = apitest.Serve(t, typist.backend, site.fake)
	client := site.as("operator")
	for seed := range seedtest.Count(uint64(6)) {
		w, snaps := played(t, seed)
		for name, snap := range snaps {
			site.fake.SetSnapshot(snap)
			for _, p := range diagnosis.Problems(&snap) {
				typist.hints(p.Advice, adviceOn(&snap, &p), snaps)
			}
			for i := range snap.Units {
				u := &snap.Units[i]
				if e, ok := w.Host(name).Core().Explain(w.Host(name).Now(), u.Key()); ok {
					for _, line := range status.Explain(snap, e).Changes {
						typist.hints(line, name, snaps)
					}
				}
			}
			for _, link := range verbLinks.FindAllStringSubmatch(site.get(client, "/services").body, -1) {
				at, command := commandLine(t, site.get(client, html.UnescapeString(link[1])).body)
				typist.hints(command, cmp.Or(at, name), snaps)
			}
		}
	}
	if len(typist.typed) < seedtest.Count(50) {
		t.Errorf("only %d hints were found", len(typist.typed))
	}
}

// played runs the faults of a seed for a while, and returns what each node shows then.
func played(t *testing.T, seed uint64) (*script.World, map[string]api.Snapshot) {
	p := sim.NewPlan(seed)
	w := script.New(seed, func(*host.Effect) {})
	var steps []script.Step
	for _, text := range p.Build {
		steps = append(steps, script.Step{Text: text})
	}
	end := 12 * time.Minute
	for _, s := range p.Faults {
		if s.At < end {
			steps = append(steps, s)
		}
	}
	if err := w.Run(steps, end, func() bool { return false }); err != nil {
		t.Fatal(err)
	}
	snaps := map[string]api.Snapshot{}
	for _, h := range w.Hosts {
		if h.Core() != nil {
			var v status.View
			snaps[h.Name] = v.Snapshot(&status.Source{Core: h.Core().Snapshot(), Cluster: "sim", RouterID: h.ID, Name: h.Name, Now: h.Wall(), Boot: h.Now().Boot})
		}
	}
	return w, snaps
}

var (
	verbLinks = regexp.MustCompile(`href="(/act[^"]*unit=[^"]*)"`)
	hereShown = regexp.MustCompile(`on the command line(?: of ([^:<]*))?: <code>([^<]*)</code>`)
	elseShown = regexp.MustCompile(`must be run on ([^,<]*), which has no console. Run there: <code>([^<]*)</code>`)
)

// commandLine returns the srrctl command that a form shows, and its node if that is another one.
func commandLine(t *testing.T, body string) (at, command string) {
	for _, shown := range []*regexp.Regexp{hereShown, elseShown} {
		if found := shown.FindStringSubmatch(body); found != nil {
			return found[1], html.UnescapeString(found[2])
		}
	}
	if !strings.Contains(body, "No node is available") {
		t.Errorf("a form without a command line: %s", body)
	}
	return "", ""
}

// adviceOn is the node that an advice with the word "there" is for.
func adviceOn(snap *api.Snapshot, p *api.Problem) string {
	if strings.Contains(p.Advice, "there: ") {
		if on, ok := strings.CutPrefix(p.Text, "on "); ok {
			name, _, _ := strings.Cut(on, ":")
			return name
		}
		return strings.TrimPrefix(p.Subject, "node ")
	}
	return snap.Node
}

// typist types commands into srrctl as they were advised.
type typist struct {
	*site
	backend *strict
	socket  string
	typed   map[string]bool
}

// strict refuses, as srrd does, to explain and to place what its node does not have.
type strict struct{ *apitest.Fake }

func (s *strict) here(u service.Unit) error {
	snap := s.Snapshot()
	for i := range snap.Services {
		if snap.Services[i].Unit() == u && snap.Services[i].Local {
			return nil
		}
	}
	return fmt.Errorf("%s is not configured on %s: %w", u, snap.Node, api.ErrNotFound)
}

func (s *strict) Explain(ctx context.Context, u service.Unit) (api.Explain, error) {
	if err := s.here(u); err != nil {
		return api.Explain{}, err
	}
	return s.Fake.Explain(ctx, u)
}

func (s *strict) Do(ctx context.Context, c api.Command) (api.Reply, error) {
	if c.Unit.Name != "" {
		if err := s.here(c.Unit); err != nil {
			return api.Reply{}, err
		}
	}
	return s.Fake.Do(ctx, c)
}

func (s *strict) Outputs(ctx context.Context, name, primitive string) ([]api.Output, error) {
	return nil, errors.Join(s.here(service.Unit{Name: name}))
}

var onNode = regexp.MustCompile(`\bon ([A-Za-z0-9.]+): srrctl`)

// hints types every command of a text: each goes to the next semicolon.
func (x *typist) hints(text, on string, snaps map[string]api.Snapshot) {
	x.Helper()
	if found := onNode.FindStringSubmatch(text); found != nil {
		on = found[1]
	}
	for {
		_, rest, found := strings.Cut(text, "srrctl ")
		if !found {
			return
		}
		var line string
		line, text, _ = strings.Cut(rest, ";")
		words := strings.Fields(line)
		if slices.Contains([]string{"output", "doctor", "lsdb", "quorum"}, words[0]) {
			continue // what they print is not here; TestGolden has their form
		}
		snap, there := snaps[on]
		if key := on + " " + line; !there || x.typed[key] {
			continue
		} else {
			x.typed[key] = true
		}
		before := x.fake.Snapshot()
		x.fake.SetSnapshot(snap)
		var out, errs strings.Builder
		code := cli.Run(x.Context(), cli.Env{
			Args: words, In: strings.NewReader("yes\n"), Out: &out, Err: &errs, Now: time.Now, InTerminal: true,
			Getenv: func(k string) string { return map[string]string{"SRR_SOCKET": x.socket}[k] },
		})
		x.fake.SetSnapshot(before)
		if code != 0 {
			x.Errorf("on %s: srrctl %s: exit code %d: %s", on, line, code, &errs)
		}
	}
}
