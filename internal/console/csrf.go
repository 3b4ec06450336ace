package console

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"

	"srr/internal/console/backend"
	"srr/internal/identity"
)

// CSRF protection. A browser presents the user's certificate with cross-site requests too, so they are refused.
//
//   - Browsers report a request's origin (Sec-Fetch-Site, W3C Fetch Metadata; older ones Origin). A POST is
//     accepted only from this console's pages and from clients that are not browsers.
//   - A cross-site GET must be a navigation by a link.
//   - Forms carry a secret token, and API requests a header that needs a CORS preflight.

// apiHeader is required in every API request that changes state.
const apiHeader = backend.RequestHeader

var crossOrigin = http.NewCrossOriginProtection()

// isCrossSite reports whether a request is a forbidden cross-site one.
func isCrossSite(r *http.Request) bool {
	if crossOrigin.Check(r) != nil {
		return true
	}
	if isAPI(r) && r.Method != http.MethodGet && r.Header.Get(apiHeader) == "" {
		return true
	}
	switch r.Header.Get("Sec-Fetch-Site") {
	case "", "same-origin", "none":
		return false
	}
	followed := r.Header.Get("Sec-Fetch-Mode") == "navigate" && r.Header.Get("Sec-Fetch-Dest") == "document"
	return !followed || isAPI(r)
}

// token returns the CSRF token for a user's forms.
func (s *Server) token(u identity.User) string {
	m := hmac.New(sha256.New, s.opt.Settings.Secret)
	m.Write([]byte(u.Name + "\x00" + u.Via))
	return hex.EncodeToString(m.Sum(nil))
}

var errToken = errors.New("the form was loaded before srrd restarted, or comes from another console")

// readForm parses a form and verifies its CSRF token.
func (s *Server) readForm(v *visit) error {
	if err := v.r.ParseForm(); err != nil {
		return invalid("read the form: " + err.Error())
	}
	if !hmac.Equal([]byte(v.r.PostForm.Get("token")), []byte(s.token(v.user))) {
		return errToken
	}
	return nil
}

// The content security policies of pages, and of API responses, which must never act as a page.
const (
	pagePolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
	dataPolicy = "default-src 'none'; frame-ancestors 'none'; sandbox"
)

// setHeaders sets restrictive security headers. There is no Strict-Transport-Security: it would apply to all ports of
// the host name, where other programs may serve plain HTTP.
func setHeaders(h http.Header) {
	h.Set("Content-Security-Policy", pagePolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Permissions-Policy", "camera=(), geolocation=(), microphone=()")
	h.Set("Cache-Control", "no-store")
}
