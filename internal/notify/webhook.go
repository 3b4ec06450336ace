package notify

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Webhook sends the message as JSON to a URL by POST, on a connection of its own.
// It follows no redirect: the message and the token are for this URL.
type Webhook struct {
	URL       string // http or https
	TokenFile string // of a bearer token; "": none
	CAFile    string // PEM; "": the system's CAs
}

// chatEscaper keeps chat services, which show the field text, from taking a part of it for a link or a mention.
var chatEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// markup matches what a chat service may turn into a mention, a link or formatting.
var markup = regexp.MustCompile("(?i)[@[<*_~`]|://|www\\.")

// chatText returns the field text. It may contain a program's output, so any markup makes it a quotation in code.
func chatText(m *Message) string {
	summary := m.Summary()
	if event, rest, _ := strings.Cut(summary, ": "); markup.MatchString(rest) {
		summary = event + ": `" + strings.ReplaceAll(rest, "`", "'") + "`"
	}
	return chatEscaper.Replace(m.Cluster + ": " + summary)
}

// Send posts the message. Any status but 2xx is an error.
func (h *Webhook) Send(ctx context.Context, m Message) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	text, err := json.Marshal(struct {
		Message
		Text string `json:"text"`
	}{m, chatText(&m)})
	if err != nil {
		return "", permanent(fmt.Errorf("encode the message: %w", err))
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, h.URL, bytes.NewReader(text))
	if err != nil {
		return "", permanent(fmt.Errorf("post: %w", err))
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "srr-notify")
	if h.TokenFile != "" {
		token, err := readSecret(h.TokenFile)
		if err != nil {
			return "", err
		}
		r.Header.Set("Authorization", "Bearer "+token)
	}
	roots, err := readRoots(h.CAFile)
	if err != nil {
		return "", err
	}
	transport := &http.Transport{
		Proxy: nil, DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10,
		TLSHandshakeTimeout: 5 * time.Second, TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
	}
	response, err := transport.RoundTrip(r)
	if err != nil {
		return "", fmt.Errorf("post to %s: %w", redactURL(h.URL), err)
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxResponse)) // the body is informational only
	said := clean(response.Status + " " + string(body))
	switch code := response.StatusCode; {
	case code >= 200 && code < 300:
		return said, nil
	case code >= 500, code == http.StatusRequestTimeout, code == http.StatusTooManyRequests:
		err := fmt.Errorf("post to %s: %s", redactURL(h.URL), said)
		return "", retryAfterError{err, retryAfter(response.Header.Get("Retry-After"), time.Now())}
	default:
		return "", permanent(fmt.Errorf("post to %s: %s", redactURL(h.URL), said))
	}
}

// retryAfter parses Retry-After, in seconds or as a date (RFC 9110, section 10.2.3); 0 if it is absent or invalid.
func retryAfter(text string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(text, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(text); err == nil {
		return at.Sub(now)
	}
	return 0
}

// redactURL removes a URL's path and query, which may hold secrets.
func redactURL(text string) string {
	u, err := url.Parse(text)
	if err != nil {
		return "the address is not a URL"
	}
	return u.Scheme + "://" + u.Host + "/…"
}

// readRoots returns nil, meaning the system's CAs, for an empty path.
func readRoots(path string) (*x509.CertPool, error) {
	if path == "" {
		return nil, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the CA: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, errors.New("read the CA: there is no certificate in " + path)
	}
	return pool, nil
}
