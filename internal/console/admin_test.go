package console

import (
	"context"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/api/command"
	"srr/internal/cli"
)

const lostVoters = "n2, pi are lost for ever"

// fakeQuorumAdmin asks for confirmations as srrd does, and records the changes that it accepts.
type fakeQuorumAdmin struct {
	mu   sync.Mutex
	done []any
}

func (f *fakeQuorumAdmin) accept(change any) (api.Reply, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.done = append(f.done, change)
	return api.Reply{Text: "changed"}, nil
}

// take returns the changes since the last call.
func (f *fakeQuorumAdmin) take() (done []any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	done, f.done = f.done, nil
	return done
}

func (f *fakeQuorumAdmin) ChangeMirror(_ context.Context, c api.MirrorChange) (api.Reply, error) {
	switch {
	case c.Do == api.MirrorAccept && !c.Accepted:
		return api.Reply{}, &api.Refusal{Rule: "accept", Text: "the writes of the last 9 min are lost", List: []string{"n1: generation 7", "n3: generation 6"}, Advice: "bring n1 back, and nothing is lost"}
	case c.Do == api.MirrorAdopt && !c.Accepted:
		return api.Reply{}, &api.Refusal{Rule: "adopt", Text: "it is not certain that the device of n1 has the newest data", List: []string{"n2: no answer"}}
	case c.Do == api.MirrorRemove && c.Node == "n1":
		return api.Reply{}, &api.Refusal{Rule: "in-use", Text: "n1 is the primary", Advice: "srrctl move disk OTHER-NODE"}
	case c.Do == api.MirrorFollower && !c.Remove:
		reply, err := f.accept(c)
		reply.Token = followerToken
		return reply, err
	}
	return f.accept(c)
}

func (f *fakeQuorumAdmin) ChangeVoters(_ context.Context, c api.VoterChange) (api.Reply, error) {
	if c.Recover && c.Confirmed != lostVoters {
		return api.Reply{}, &api.Refusal{Rule: "recovery", Phrase: lostVoters, Text: "this removes the voters that do not respond", List: []string{"the voters will be: n1"}}
	}
	return f.accept(c)
}

// adminSite is a console with an administrator in front of it.
type adminSite struct {
	*site
	council *fakeQuorumAdmin
	client  *http.Client
}

func newAdminSite(t *testing.T) *adminSite {
	s := &adminSite{site: newSite(t), council: &fakeQuorumAdmin{}}
	s.back.API.SetQuorumAdmin(s.council)
	s.client = s.as("administrator")
	return s
}

var hiddenInput = regexp.MustCompile(`<input type="hidden" name="([^"]+)" value="([^"]*)">`)

// submit sends the form of a page with its hidden fields and what a user has entered.
func (s *adminSite) submit(page answer, entered string) answer {
	s.Helper()
	form, err := url.ParseQuery(entered)
	if err != nil {
		s.Fatal(err)
	}
	for name := range form {
		if !strings.Contains(page.body, ` name="`+name+`"`) {
			s.Fatalf("the form has no field %s: %s", name, page.body)
		}
	}
	for _, m := range hiddenInput.FindAllStringSubmatch(page.body, -1) {
		form.Add(m[1], html.UnescapeString(m[2]))
	}
	return s.send(s.client, http.MethodPost, "/admin", form)
}

func (s *adminSite) form(name string) answer {
	s.Helper()
	return s.get(s.client, "/admin?service=disk&command="+name)
}

// TestAdminCommandsEqualSrrctl: each form asks srrd for the same change as the command of srrctl, only after
// the same confirmation, and is audited.
func TestAdminCommandsEqualSrrctl(t *testing.T) {
	s := newAdminSite(t)
	_, socket := apitest.Serve(t, struct {
		*apitest.Fake
		*fakeQuorumAdmin
	}{s.fake, s.council}, s.fake)
	cases := map[string]struct{ entered, confirmed, srrctl string }{
		"mirror-create":          {"make=xfs&overwrite=true", "", "mirror create disk --xfs --overwrite"},
		"mirror-adopt":           {"overwrite=true", "true", "mirror adopt disk --overwrite --yes"},
		"mirror-add":             {"node=n2", "", "mirror add disk n2"},
		"mirror-accept":          {"node=n3", "true", "mirror accept disk n3 --yes"},
		"mirror-discard":         {"node=n3", "", "mirror discard disk n3"},
		"mirror-remove":          {"node=n3", "", "mirror remove disk n3"},
		"mirror-upgrade":         {"", "", "mirror upgrade disk"},
		"mirror-grow":            {"size=1.5TiB", "", "mirror grow disk --size 1.5TiB"},
		"mirror-verify":          {"", "", "mirror verify disk"},
		"mirror-keep":            {"keep=n2", "", "mirror verify disk --keep n2"},
		"mirror-stop":            {"", "", "mirror verify disk --stop"},
		"mirror-forget-source":   {"", "", "mirror forget-source disk"},
		"mirror-follower":        {"every=1m&max-age=15m&replace=true", "", "mirror follower disk --every 1m --max-age 15m --replace"},
		"mirror-remove-follower": {"", "", "mirror follower disk --remove"},
		"quorum-replace":         {"old=pi&new=pi2%3D192.0.2.11", "", "quorum replace pi pi2=192.0.2.11"},
		"quorum-set":             {"voters=n1+n2++n3", "", "quorum set n1 n2 n3"},
		"quorum-recover":         {"voters=n1&lease=10s", lostVoters, "quorum recover n1 --longest-lease 10s"},
	}
	for f := range command.Forms() {
		if f.Scope != command.ForDisk && f.Scope != command.ForQuorum {
			continue
		}
		name := f.Name
		c, known := cases[name]
		if !known {
			t.Fatalf("%s has no case", name)
		}
		got := s.submit(s.form(name), c.entered)
		if c.confirmed != "" {
			if done := s.council.take(); done != nil || !strings.Contains(got.body, "<code>srrctl "+strings.TrimSuffix(c.srrctl, " --yes")+"</code>") {
				t.Fatalf("%s before its confirmation: %v\n%s", name, done, got.body)
			}
			got = s.submit(got, "confirmed="+url.QueryEscape(c.confirmed))
		}
		byForm := s.council.take()
		if !strings.Contains(got.body, "<h1>Accepted") || len(byForm) != 1 {
			t.Fatalf("%s: %v\n%s", name, byForm, got.body)
		}
		var out strings.Builder
		cli.Run(t.Context(), cli.Env{
			Args: strings.Fields(c.srrctl), In: strings.NewReader(c.confirmed + "\n"), Out: &out, Err: &out, Now: time.Now, InTerminal: true,
			Getenv: func(k string) string { return map[string]string{"SRR_SOCKET": socket}[k] },
		})
		if diff := cmp.Diff(s.council.take(), byForm); diff != "" {
			t.Errorf("%s (-srrctl +form):\n%s%s", name, diff, &out)
		}
	}
	if n := strings.Count(s.deeds.String(), "anna"); n < len(cases) || !strings.Contains(s.deeds.String(), "mirror accept disk n3 --yes") {
		t.Errorf("the audit log:\n%s", s.deeds)
	}
}

// TestAdminFormRefuses shows why in the form, and changes nothing.
func TestAdminFormRefuses(t *testing.T) {
	s := newAdminSite(t)
	for _, c := range []struct{ command, entered, want string }{
		{"mirror-remove", "node=n1", "N1 is the primary"},
		{"mirror-remove", "node=", "required field is empty"},
		{"mirror-grow", "size=200GB", "200GiB"},
		{"quorum-recover", "lease=10", "duration with a unit"},
		{"quorum-set", "voters=%01", "NODE=ADDRESS"},
	} {
		got := s.submit(s.form(c.command), c.entered)
		_, alert, _ := strings.Cut(got.body, `role="alert"`)
		alert, _, _ = strings.Cut(alert, "</div>")
		if !strings.Contains(strings.ToLower(alert), strings.ToLower(c.want)) || strings.Contains(got.body, `name="confirmed"`) {
			t.Errorf("%s with %s: %d %s", c.command, c.entered, got.status, got.body)
		}
	}
	if got := s.submit(s.submit(s.form("quorum-recover"), ""), "confirmed=yes"); !strings.Contains(got.body, "To continue, type <b>"+lostVoters) {
		t.Errorf("after a wrong phrase: %s", got.body)
	}
	if got := s.send(s.client, http.MethodPost, "/admin", url.Values{"command": {"mirror-verify"}, "service": {"disk"}}); got.status != http.StatusForbidden {
		t.Errorf("without the form's token: %d", got.status)
	}
	if got := s.form("mirror-add&node=n2&overwrite=true"); strings.Contains(got.body, " checked") || !strings.Contains(got.body, "<option selected>n2") {
		t.Errorf("a link may choose the node, and nothing else: %s", got.body)
	}
	for _, path := range []string{"/admin?command=mirror-add&service=web", "/admin?command=format"} {
		if got := s.get(s.client, path); got.status != http.StatusBadRequest {
			t.Errorf("%s: %d", path, got.status)
		}
	}
	if done := s.council.take(); done != nil {
		t.Errorf("changed: %v", done)
	}
}

// TestAdminFormLinksToThePrimary, because an administrator's request is not forwarded.
func TestAdminFormLinksToThePrimary(t *testing.T) {
	s := newAdminSite(t)
	snap := apitest.Shop()
	on := snap.Services[0].Instances
	on[0].State, on[0].Hold, on[1].State, on[1].Hold = on[1].State, on[1].Hold, on[0].State, on[0].Hold
	snap.Nodes[1].Console = "10.0.0.2:8443"
	s.fake.SetSnapshot(snap)
	if got := s.form("mirror-grow").body; strings.Contains(got, `action="/admin"`) || !strings.Contains(got, `href="https://10.0.0.2:8443/admin?command=mirror-grow&amp;service=disk"`) {
		t.Errorf("grow: %s", got)
	}
	if got := s.form("mirror-verify").body; !strings.Contains(got, `action="/admin"`) {
		t.Errorf("any node takes verify: %s", got)
	}
}

var adminLink = regexp.MustCompile(`href="/admin\?command=([a-z-]+)`)

// TestAdminCommandsOffered: only those that apply, and only to administrators.
func TestAdminCommandsOffered(t *testing.T) {
	s := newAdminSite(t)
	pages := func(c *http.Client) string { return s.get(c, "/nodes").body + s.get(c, "/services/disk").body }
	const change = "quorum-replace quorum-set "
	allGood := func(m *api.Mirror) { m.Copies = m.Copies[:2] }
	for want, arrange := range map[string]func(*api.Snapshot, *api.Mirror){
		change + "mirror-create": func(_ *api.Snapshot, m *api.Mirror) { m.Copies = nil },
		change + "mirror-add mirror-discard mirror-remove mirror-grow mirror-follower": func(_ *api.Snapshot, m *api.Mirror) { m.Copies[2].State = api.CopySetAside },
		change + "mirror-add mirror-remove mirror-upgrade mirror-grow mirror-follower": func(_ *api.Snapshot, m *api.Mirror) { m.Format = 1 },
		change + "mirror-add mirror-remove mirror-grow mirror-follower mirror-verify":  func(_ *api.Snapshot, m *api.Mirror) { allGood(m) },
		change + "mirror-add mirror-remove mirror-grow mirror-follower mirror-verify mirror-keep": func(_ *api.Snapshot, m *api.Mirror) {
			allGood(m)
			m.Verification = &api.Verification{State: api.VerifyComplete, DifferingBytes: 4096}
		},
		change + "mirror-add mirror-remove mirror-grow mirror-follower mirror-stop": func(_ *api.Snapshot, m *api.Mirror) {
			m.Verification = &api.Verification{State: api.VerifyRunning}
		},
		change + "mirror-add mirror-remove mirror-grow mirror-follower mirror-remove-follower": func(_ *api.Snapshot, m *api.Mirror) {
			m.Follower = &api.Follower{State: api.FollowerConnected}
		},
		change + "mirror-accept": func(snap *api.Snapshot, m *api.Mirror) {
			m.Copies, m.Unrecorded, snap.Services[0].Instances[0].State = nil, true, "active/stopped"
		},
		"quorum-recover": func(snap *api.Snapshot, m *api.Mirror) { snap.Quorum.Reached, m.Copies, m.Unheard = false, nil, true },
	} {
		snap := apitest.Shop()
		arrange(&snap, snap.Services[0].Mirror)
		s.fake.SetSnapshot(snap)
		var offered []string
		for _, m := range adminLink.FindAllStringSubmatch(pages(s.client), -1) {
			offered = append(offered, m[1])
		}
		if got := strings.Join(offered, " "); got != want {
			t.Errorf("offered: %s\nwant:    %s", got, want)
		}
	}
	if adminLink.MatchString(pages(s.as("operator"))) {
		t.Error("an operator is offered an administrator's command")
	}
}
