package cli

import (
	"context"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/api/apitest"
)

// socketRelay passes all relayed requests to the socket at a path.
type socketRelay string

func (r socketRelay) To(*api.Node) (http.RoundTripper, error) { return r, nil }
func (socketRelay) From(*http.Request) (string, bool)         { return "", false }

func (r socketRelay) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	req.URL.Scheme = "http"
	req.URL.Host = "srrd"
	req.URL.Path = strings.TrimPrefix(req.URL.Path, apiserver.RelayPrefix)
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", string(r))
	}
	return (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(req)
}

type secretDefinitions struct{}

func (secretDefinitions) Documents(context.Context, string) (api.Documents, error) {
	const web = `services: {web: {run: [/usr/bin/web, hidden], check: {http: "http://u:hidden@web/?hidden"}}} # hidden`
	return api.Documents{Documents: []api.Document{{Name: "service/web", Text: web}}}, nil
}

// besideFailingCheck returns a shell on n1 of a shared cluster. The check of web fails on n2, and n3 is down.
func besideFailingCheck(t *testing.T, n2Relays bool) *shell {
	n2 := apitest.NewFake()
	n2.Checked = []api.CheckRun{{Health: "down", Text: "502 Bad Gateway", Count: 3, First: apitest.Now, Last: apitest.Now}}
	_, socket := apitest.Serve(t, n2, n2)
	s := sharedPair(t, n2Relays, func(*api.Service, *api.Instance, *api.Instance) {})
	n1 := struct {
		*apitest.Fake
		secretDefinitions
		socketRelay
	}{Fake: s.fake, socketRelay: socketRelay(socket)}
	_, s.env["SRR_SOCKET"] = apitest.Serve(t, n1, n1)
	return s
}

func TestOutputHasTheChecksOfOtherServers(t *testing.T) {
	_, out, _ := besideFailingCheck(t, true).run(t.Context(), "output", "web", "check")
	for _, want := range []string{"web health on n2", "down: 502 Bad Gateway  3 times since"} {
		if !strings.Contains(out, want) {
			t.Errorf("want %q in:\n%s", want, out)
		}
	}
}

func TestOutputNamesAServerThatItCannotAsk(t *testing.T) {
	code, _, errOut := besideFailingCheck(t, false).run(t.Context(), "output", "web", "check")
	if code != exitOK {
		t.Errorf("exit code %d, want 0", code)
	}
	if want := "run the command on n2"; !strings.Contains(errOut, want) {
		t.Errorf("stderr is %q, want %q in it", errOut, want)
	}
}

func TestSupportHasTheWholeCluster(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	archive := filepath.Join(dir, "out.tar.gz")
	code, _, errOut := besideFailingCheck(t, true).run(t.Context(), "support", archive, "--config", filepath.Join(dir, "srr.yaml"))
	if code != exitOK {
		t.Fatalf("exit code %d: %s", code, errOut)
	}
	files := unpack(t, archive)
	for name, want := range map[string]string{
		"definitions/service/web.yaml": "/usr/bin/web",
		"servers/n2/snapshot.json":     "web",
		"servers/n2/events.json":       "dns",
		"servers/n2/checks.json":       "502 Bad Gateway",
		"servers/n3.missing":           "it is down",
	} {
		if !strings.Contains(files[name], want) {
			t.Errorf("%s lacks %q:\n%s", name, want, files[name])
		}
	}
	if text := files["definitions/service/web.yaml"]; strings.Contains(text, "hidden") {
		t.Errorf("the definition has a secret:\n%s", text)
	}
}
