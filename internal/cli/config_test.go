package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

const newWeb = "services:\n  # the shop\n  web:\n    addresses: [10.1.0.81]\n"

// sharedShell returns a shell of a shared cluster, in an empty working directory with the given files.
func sharedShell(t *testing.T, files map[string]string) *shell {
	t.Helper()
	s := newShell(t)
	snap := s.fake.Snapshot()
	snap.Shared = apitest.ShopShared()
	s.fake.SetSnapshot(snap)
	t.Chdir(t.TempDir())
	for name, text := range files {
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o700)); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// expect runs a command line, and checks its exit code and a part of its output.
func (s *shell) expect(t *testing.T, line string, code int, part string) string {
	t.Helper()
	got, out, errOut := s.run(t.Context(), strings.Fields(line)...)
	if got != code || !strings.Contains(out+errOut, part) {
		t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", line, got, code, part, out, errOut)
	}
	return out
}

func (s *shell) latestRevision(t *testing.T) uint64 {
	t.Helper()
	all, err := s.fake.Documents(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	return all.Revision.Number
}

func TestSharedSession(t *testing.T) {
	path, err := filepath.Abs("testdata/shared.txt")
	if err != nil {
		t.Fatal(err)
	}
	s := sharedShell(t, map[string]string{"web.yaml": newWeb + "    # \x1b[2J\n"})
	s.fake.Amend = func(c api.SharedChange, r *api.SharedResult) error {
		if c.Do == api.SharedApply && r.Changed {
			r.Effects, r.Warnings, r.Absent = []string{"web is stopped on n1"}, []string{"no check\x1b[2J"}, c.Down
			if !c.DryRun {
				r.Applying = []string{"n2"}
			}
		}
		if c.Do == api.SharedAddNode {
			r.Join = "srrctl join --server 10.0.0.1:7000 TOKEN"
		}
		return nil
	}
	s.tty, s.stdin, s.env["NO_COLOR"] = true, "yes\n", "1"
	var session strings.Builder
	s.printed = func(text string) { session.WriteString(text) }
	for _, line := range []string{
		"config history", "config show", "config apply web.yaml --dry-run", "config apply web.yaml --down n3", "config apply web.yaml", "config show web",
		"config show web --revision 2", "config remove dns --yes", "config diff 2 4", "config rollback 2 -y -o json",
		"node add n4=10.0.0.4 -y",
	} {
		fmt.Fprintf(&session, "$ srrctl %s\n", line)
		s.expect(t, line, exitOK, "")
	}
	got := session.String()
	assertHarmless(t, got)
	golden(t, path, got)
}

func TestSharedConfirmation(t *testing.T) {
	for _, c := range []struct {
		tty          bool
		stdin, flags string
		code         int
		requests     string
	}{
		{true, "yes\n", "", exitOK, "dry base"},
		{true, "no\n", "", exitRefused, "dry"},
		{false, "yes\n", "", exitRefused, "dry"},
		{false, "", "--yes", exitOK, "commit"},
		{false, "", "--yes --dry-run", exitOK, "dry"},
	} {
		s := sharedShell(t, map[string]string{"web.yaml": newWeb})
		s.tty, s.stdin = c.tty, c.stdin
		s.expect(t, "config apply web.yaml "+c.flags, c.code, "+    addresses: [10.1.0.81]")
		var requests []string
		for _, r := range s.fake.Changes() {
			switch {
			case r.DryRun:
				requests = append(requests, "dry")
			case r.Base == apitest.ShopShared().Revision.ID:
				requests = append(requests, "base")
			default:
				requests = append(requests, "commit"+r.Base)
			}
		}
		if got := strings.Join(requests, " "); got != c.requests {
			t.Errorf("%+v: the requests were %q", c, got)
		}
	}
}

func TestSharedRequests(t *testing.T) {
	s := sharedShell(t, map[string]string{"d/a.yaml": "a", "d/.b.yaml": "b", "d/README": "c", "yml/a.yml": "a", "utf16.yaml": "\xff\xfe", "empty/README": ""})
	s.stdin = "text"
	for line, want := range map[string]api.SharedChange{
		"config apply d - --prune":            {Do: api.SharedApply, Prune: true, Files: []api.SharedFile{{Name: "d/a.yaml", Text: "a"}, {Name: "stdin.yaml", Text: "text"}}},
		"config import":                       {Do: api.SharedImport},
		"config rename a b":                   {Do: api.SharedRename, Names: []string{"a", "b"}},
		"config resolve --keep n2":            {Do: api.SharedResolve, Node: "n2"},
		"cluster enable":                      {Do: api.SharedEnable},
		"ca rotate --finish":                  {Do: api.SharedRotateCA, Finish: true},
		"node add p=::1 --witness":            {Do: api.SharedAddNode, New: "p=::1", Witness: true},
		"node remove n3 --compromised":        {Do: api.SharedRemoveNode, Node: "n3", Compromised: true},
		"node replace n2 --down=n2 --down=n3": {Do: api.SharedReplaceNode, Node: "n2", Down: []string{"n2", "n3"}},
		"node replace n2 n4=::1 --router-id 1.1.1.1 --replica a=/b": {Do: api.SharedReplaceNode, Node: "n2", New: "n4=::1", RouterID: "1.1.1.1", Replicas: map[string]string{"a": "/b"}},
	} {
		s.expect(t, line+" --yes", exitOK, "")
		if all := s.fake.Changes(); len(all) == 0 || !cmp.Equal(want, all[len(all)-1]) {
			t.Errorf("%s: sent %+v", line, all)
		}
	}
	sent := len(s.fake.Changes())
	for line, code := range map[string]int{
		"config apply -y": exitUsage, "config resolve -y": exitUsage, "config bogus": exitUsage, "node add n4 -y": exitUsage,
		"node add n4=::1 --replica a -y": exitUsage, "config apply d yml -y": exitFailed, "config apply utf16.yaml -y": exitFailed,
		"config apply empty -y": exitFailed, "config apply missing -y": exitFailed, "config show ftp": exitRefused,
	} {
		s.expect(t, line, code, "srrctl: ")
	}
	if all := s.fake.Changes(); len(all) != sent {
		t.Errorf("invalid commands were sent: %+v", all[sent:])
	}
}

func TestPendingChange(t *testing.T) {
	defer func(d time.Duration) { pendingEvery = d }(pendingEvery)
	pendingEvery = time.Millisecond
	start := func(last func(*api.SharedResult) error) *shell {
		s, step := sharedShell(t, nil), 0
		s.tty, s.stdin = true, "yes\n"
		s.fake.Amend = func(c api.SharedChange, r *api.SharedResult) error {
			if c.DryRun {
				return nil
			}
			step++
			if step > 3 {
				r.Changed, r.Text = false, "done"
				return last(r)
			}
			r.Pending, r.Changed, r.Text = true, step == 1, "waiting"
			if step == 1 {
				r.Join = "srrctl join TOKEN"
			}
			return nil
		}
		return s
	}
	var result api.SharedResult
	out := start(func(*api.SharedResult) error { return nil }).expect(t, "node replace n2 -o json", exitOK, "  srrctl join TOKEN\n")
	if err := json.Unmarshal([]byte(out), &result); err != nil || !result.Changed || result.Pending || result.Join == "" || result.Revision.Number != 3 {
		t.Errorf("the result lacks the first step: %s (%v)", out, err)
	}
	out = start(func(r *api.SharedResult) error { r.Failing = []string{"n3 is full"}; return nil }).expect(t, "node replace n2", exitDegraded, "n3 is full")
	if strings.Count(out, "TOKEN") != 1 || strings.Count(out, "\nwaiting") != 1 {
		t.Errorf("lines are missing or repeated:\n%s", out)
	}
	start(func(*api.SharedResult) error { return &api.Refusal{Text: "no quorum"} }).expect(t, "node remove n2", exitFailed, "no quorum")

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s := start(func(r *api.SharedResult) error { cancel(); r.Pending = true; return nil })
	if code, _, errOut := s.run(ctx, "node", "remove", "n2"); code != exitFailed {
		t.Errorf("interrupted: exit code %d: %s", code, errOut)
	}
}

func TestConfigEdit(t *testing.T) {
	s := sharedShell(t, map[string]string{"web.yaml": newWeb, "tmp/.keep": ""})
	s.env["TMPDIR"] = "tmp"
	kept := func() (texts []string) {
		paths, _ := filepath.Glob("tmp/srrctl-*/web.yaml")
		for _, path := range paths {
			b, _ := os.ReadFile(path)
			texts = append(texts, string(b))
			if err := os.RemoveAll(filepath.Dir(path)); err != nil {
				t.Fatal(err)
			}
		}
		return texts
	}
	s.env["EDITOR"] = "true"
	s.expect(t, "config edit web", exitOK, "nothing to change")
	s.env["EDITOR"] = "false"
	s.expect(t, "config edit web", exitFailed, "$EDITOR")

	s.env["EDITOR"] = "cp -v web.yaml"
	s.fake.Amend = func(api.SharedChange, *api.SharedResult) error { return &api.Refusal{Text: "invalid"} }
	s.expect(t, "config edit web -y", exitRefused, "srrctl config apply tmp/srrctl-")
	if got := kept(); len(got) != 1 || got[0] != newWeb {
		t.Errorf("after a refusal, the files are %q", got)
	}

	s.fake.Amend = nil
	s.printed = func(string) { // Another user changes the service while the editor runs.
		_, _ = s.fake.ChangeShared(t.Context(), "bert", api.SharedChange{Do: api.SharedApply, Files: []api.SharedFile{{Name: "web.yaml", Text: "theirs"}}})
	}
	s.expect(t, "config edit web -y", exitRefused, "while you were editing")
	s.printed = nil
	if len(kept()) != 1 || s.latestRevision(t) != 3 {
		t.Error("the text is lost, or has overwritten the other change")
	}

	s.expect(t, "config edit web -y", exitOK, "revision 4")
	if got := kept(); got != nil {
		t.Errorf("files remain after a commit: %q", got)
	}
}

func TestExportAndBackup(t *testing.T) {
	s := sharedShell(t, map[string]string{"used/web.yaml": "mine"})
	s.expect(t, "config export new", exitOK, "2 files")
	s.expect(t, "cluster backup b", exitOK, "secrets")
	s.expect(t, "config export used", exitFailed, "used/web.yaml exists")
	s.expect(t, "cluster backup used/web.yaml", exitFailed, "exists")
	for path, want := range map[string]string{"new/web.yaml": strings.Replace(newWeb, "81", "80", 1), "b": apitest.BackupData, "used/web.yaml": "mine", "used/dns.yaml": ""} {
		if got, _ := os.ReadFile(path); string(got) != want {
			t.Errorf("%s: %q", path, got)
		}
		if info, err := os.Stat(path); err == nil && want != "mine" && info.Mode() != 0o600 {
			t.Errorf("%s has mode %v", path, info.Mode())
		}
	}
	s.expect(t, "config apply new --prune -o json", exitOK, `"changed": false`)
}

func TestSharedStatus(t *testing.T) {
	s := sharedShell(t, nil)
	s.expect(t, "status", exitOK, "\nconfiguration: revision 2 on all 3 servers\n")
	snap := s.fake.Snapshot()
	snap.Shared = apitest.ShopShared()
	n2 := &snap.Shared.Members[1]
	n2.State, n2.Detail, n2.Revision.Number = api.MemberFailing, "no program", 1
	snap.Shared.Steps, snap.Shared.Rotating = []string{"drain n3", "revoke n3"}, true
	s.fake.SetSnapshot(snap)
	s.expect(t, "status", exitOK, "revision 2 on 2 of 3 servers; n2 is failing, at revision 1 (no program); remaining steps: drain n3, then revoke n3; the former CA")
	s.expect(t, "nodes", exitOK, "  REVISION\n")
	s.expect(t, "nodes", exitOK, "  1 (failing)\n")
}

func TestConfigureOfSharedService(t *testing.T) {
	s := sharedShell(t, nil)
	s.expect(t, "configure web --delete", exitRefused, "srrctl config edit web")
	s.expect(t, "configure ftp --delete", exitRefused, "not every node accepts")
	snap := s.fake.Snapshot()
	snap.Shared = apitest.ShopShared()
	snap.Shared.Members[0].Local = []string{"service/web"}
	s.fake.SetSnapshot(snap)
	s.expect(t, "configure web --delete", exitRefused, "not every node accepts")
}

func TestSharedCompletion(t *testing.T) {
	s := sharedShell(t, nil)
	for line, want := range map[string]string{
		"config edit ": "dns web", "config remove dns ": "web", "config rename dns ": "", "config diff 1 ": "2 1",
		"node remove ": "n1 n2 n3", "ca rotate --down ": "n1 n2 n3",
	} {
		_, out, _ := s.run(t.Context(), append([]string{"__complete"}, strings.Split(line, " ")...)...)
		words := strings.Fields(out)
		if got := strings.Join(words[:len(words)-1], " "); got != want {
			t.Errorf("%s<TAB>: %q, want %q", line, got, want)
		}
	}
}

func TestSupportOmitsSharedSecrets(t *testing.T) {
	s := sharedShell(t, map[string]string{"srr.yaml": "shared: true\n", "pki/cluster/applied.json": "hidden", "pki/cluster/keys.json": "hidden"})
	t.Setenv("PATH", t.TempDir())
	s.stdin = "services:\n  db: {run: [/bin/db, hidden]}\n"
	s.expect(t, "config apply - --yes", exitOK, "hidden")
	snap := s.fake.Snapshot()
	snap.Shared = apitest.ShopShared()
	snap.Shared.Members[1].State, snap.Shared.Members[1].Detail = api.MemberFailing, `shared service/db:2:13: "db hidden" is not an absolute path`
	s.fake.SetSnapshot(snap)
	s.expect(t, "support out.tar.gz --config srr.yaml", exitOK, "")
	files := unpack(t, "out.tar.gz")
	for name, text := range files {
		if strings.Contains(text, "hidden") {
			t.Errorf("%s has a secret", name)
		}
	}
	if !strings.Contains(files["status.txt"], "shared service/db:2:13:") || !json.Valid([]byte(files["snapshot.json"])) {
		t.Errorf("the shared state is missing:\n%s", files["status.txt"])
	}
}
