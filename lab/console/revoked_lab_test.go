//go:build lab

package console

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"srr/internal/identity"
)

// testRevoked: a revocation on one host also takes effect on the others, and ends an open stream and a session.
func (f *fixture) testRevoked() {
	gone := f.as("gone", identity.Administrator)
	r, err := http.NewRequestWithContext(f.Ctx, http.MethodPost, f.console("n2")+"/v1/logins", strings.NewReader(`{"name":"heir","role":"operator","valid_seconds":60,"session_seconds":600}`))
	f.Must(err)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Srr-Request", "1")
	code, text := f.do(gone, r)
	_, rest, _ := strings.Cut(text, `"token":"`)
	token, _, ok := strings.Cut(rest, `"`)
	if code != http.StatusOK || !ok {
		f.Fatalf("%d %s", code, text)
	}
	heir := f.withCookies()
	resp, err := heir.PostForm(f.console("n2")+"/login", url.Values{"token": {token}})
	f.Must(err)
	resp.Body.Close()
	if code, _ := f.get(heir, f.console("n2")+"/nodes"); code != http.StatusOK {
		f.Fatalf("the session: %d", code)
	}
	r, err = http.NewRequestWithContext(f.Ctx, http.MethodGet, f.console("n2")+"/v1/watch", nil)
	f.Must(err)
	stream, err := gone.Do(r)
	f.Must(err)
	defer stream.Body.Close()

	f.pki.Revoke("user/gone", f.dirs["n1"])
	began := time.Now()
	_, _ = io.Copy(io.Discard, stream.Body)
	f.Logf("the stream ended after %s", time.Since(began))
	f.Eventually("the session has ended", func() bool {
		code, _ := f.get(heir, f.console("n2")+"/nodes")
		return code == http.StatusUnauthorized
	})
	f.Logf("all has ended after %s", time.Since(began))
	if took := time.Since(began); took > 30*time.Second { // 10 s on an idle machine
		f.Errorf("that took %s", took)
	}
}
