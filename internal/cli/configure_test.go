package cli

import (
	"context"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/console/backend"
	"srr/internal/identity"
)

// fakeFiles is the editor of one node. It can be set to refuse a definition.
type fakeFiles struct {
	backend.Configurator
	refuses, text string
}

// Check implements apiserver.Editor.
func (f *fakeFiles) Check(_ context.Context, service, text string) (api.Draft, error) {
	if f.refuses != "" && strings.Contains(text, f.refuses) {
		return api.Draft{}, &api.Refusal{Rule: "configuration", Text: "mistakes", List: []string{service + ".yaml:3:5: " + f.refuses + " is not here"}}
	}
	return api.Draft{Live: []string{"service " + service + ": added"}}, nil
}

// Save implements apiserver.Editor.
func (f *fakeFiles) Save(ctx context.Context, service, text string) (api.Reply, error) {
	_, err := f.Check(ctx, service, text)
	if err == nil {
		f.text = text
	}
	return api.Reply{Text: "1 change is in force"}, err
}

// TestConfigureNodes: each node reports its changes, and either all nodes save or none does. The client contacts each
// node itself: an operator is refused, and no node forwards the request for an administrator.
func TestConfigureNodes(t *testing.T) {
	a := newAfar(t)
	f1, f2 := &fakeFiles{}, &fakeFiles{refuses: "irc.service"}
	theirs := apitest.Shop()
	theirs.Node, theirs.RouterID = "n2", apitest.N2
	fake2 := apitest.NewFake()
	fake2.SetSnapshot(theirs)
	snap := apitest.Shop()
	snap.Nodes[1].Console = serveEditable(t, a.pki, "n2", apitest.N2, fake2, "127.0.0.1:0", f2)
	a.fake.SetSnapshot(snap)
	a.env["SRR_SERVER"] = serveEditable(t, a.pki, "n1", apitest.N1, a.fake, "127.0.0.1:0", f1)
	run := func(text string, args ...string) (int, string) {
		a.stdin = text
		code, out, errOut := a.run(t.Context(), append([]string{"configure", "irc"}, args...)...)
		return code, out + errOut
	}
	const good, bad = "services: {irc: {unit: ircd.service}}\n", "services: {irc: {unit: irc.service}}\n"
	if code, out := run(good, "n1", "n2", "--yes"); code != exitRefused || !strings.Contains(out, "anna is an operator") || f1.text+f2.text != "" {
		t.Errorf("an operator: %d %s", code, out)
	}
	a.env["SRR_CERT"] = a.as("ada", identity.Administrator)
	if code, out := run(good, "n1", "n2"); code != exitOK || out != "n1: yes\n  service irc: added\nn2: yes\n  service irc: added\nNothing was changed yet; --yes saves it.\n" || f1.text+f2.text != "" {
		t.Errorf("what they say: %d %s", code, out)
	}
	if code, out := run(bad, "n1", "n2", "--yes"); code != exitRefused || !strings.Contains(out, "n2: no\n  irc.yaml:3:5: irc.service is not here\n") || f1.text+f2.text != "" {
		t.Errorf("one refuses: %d %s", code, out)
	}
	if code, out := run(good, "n1", "n2", "--yes"); code != exitOK || !strings.Contains(out, "n2: 1 change is in force\n") || f1.text != good || f2.text != good {
		t.Errorf("saved: %d %s; %q and %q", code, out, f1.text, f2.text)
	}
	if code, out := run("", "n2", "--delete", "--yes"); code != exitOK || f1.text != good || f2.text != "" {
		t.Errorf("deleted on n2: %d %s", code, out)
	}
	for args, want := range map[string]string{"n1 --on n2": "not forwarded", "n3": "n3 has no web console", "n9": "n9"} {
		if code, out := run(good, strings.Fields(args)...); code == exitOK || !strings.Contains(out, want) {
			t.Errorf("%s: %d %s", args, code, out)
		}
	}
	if code, out := run("", "n1"); code == exitOK || !strings.Contains(out, "the definition is empty") {
		t.Errorf("no text: %d %s", code, out)
	}
}
