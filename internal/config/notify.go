package config

import (
	"context"
	"fmt"
	"net"
	"net/mail"
	"net/url"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"srr/internal/base/redact"
)

// Notify is one notification sink: exactly one of Command, Webhook and Mail is set.
type Notify struct {
	On      []string // of failure, failover, degraded, return; empty: all
	Command []string // the program, absolute, and its arguments
	Webhook *Webhook
	Mail    *Mail
}

// Webhook is a URL that messages are posted to.
type Webhook struct {
	URL       string // http or https, with a host
	TokenFile string // "": none
	CAFile    string // "": the CAs of the host
}

// Mail is how messages are mailed.
type Mail struct {
	Server       string // HOST:PORT
	TLS          string // starttls, tls or none
	CAFile       string // "": the CAs of the host
	From         string // an address without a name, in ASCII
	To           []string
	User         string // "": no authentication
	PasswordFile string
}

// String describes the sink briefly, without secrets.
func (n *Notify) String() string {
	switch {
	case n.Webhook != nil:
		u, _ := url.Parse(n.Webhook.URL) // validated already
		return "webhook " + u.Scheme + "://" + u.Host
	case n.Mail != nil:
		return "mail to " + strings.Join(n.Mail.To, ", ") + " by " + n.Mail.Server
	}
	if len(n.Command) == 1 {
		return "command " + n.Command[0]
	}
	return fmt.Sprintf("command %s with arguments %s", n.Command[0], redact.Sum(quoted(n.Command[1:])))
}

const (
	maxSinks      = 16
	maxRecipients = 50
)

// NotifySection is one entry of notify: one of command, webhook and mail.
type NotifySection struct {
	// The events to report: a critical problem (`failure`), an unplanned move of a service or group to another node (`failover`), reduced redundancy or safety (`degraded`), and the end of a problem (`return`). Default: all.
	On []string `yaml:"on" oneof:"failure|failover|degraded|return"`
	// Program, with arguments. It receives the notification as JSON on standard input, and a summary in SRR_* environment variables. It is killed after 10 s.
	Command []string `yaml:"command"`
	// URL to which the notification is posted as JSON.
	Webhook WebhookValue `yaml:"webhook"`
	// Mail server and recipients.
	Mail *MailSection `yaml:"mail"`
}

// WebhookValue is a URL, or a mapping.
type WebhookValue struct {
	// URL to post to. Redirects are not followed.
	URL string `yaml:"url" need:"required"`
	// File whose first line is a token for `Authorization: Bearer`. It must be owned by root and not be readable by others.
	TokenFile string `yaml:"token-file" is:"path"`
	// File with the server's CA certificate (PEM). Default: the host's trusted CAs.
	CAFile string `yaml:"ca-file" is:"path"`
}

func (w *WebhookValue) decodeYAML(d *decoder, n ast.Node) {
	if _, ok := stringOf(n); ok {
		d.scalar(n, &w.URL)
		return
	}
	type plain WebhookValue
	d.mapping(n, (*plain)(w), `write a URL, or {url: "https://…", token-file: /etc/srr/token}`)
}

// MailSection is the section mail of an entry of notify.
type MailSection struct {
	// `HOST:PORT` of the mail server. Its certificate must name the host.
	Server string `yaml:"server" need:"required"`
	// Whether to use STARTTLS, implicit TLS, or no TLS. Without TLS, no password is sent.
	TLS string `yaml:"tls" oneof:"starttls|tls|none"`
	// File with the server's CA certificate (PEM). Default: the host's trusted CAs.
	CAFile string `yaml:"ca-file" is:"path"`
	// Address of the sender.
	From string `yaml:"from" need:"required"`
	// Addresses of the recipients.
	To []string `yaml:"to" need:"required"`
	// User name for SMTP authentication. Default: no authentication.
	User string `yaml:"user"`
	// File whose first line is the password. It must be owned by root and not be readable by others.
	PasswordFile string `yaml:"password-file" is:"path"`
}

func (m *MailSection) setDefaults() { m.TLS = "starttls" }

// notify checks and translates the section notify.
func (v *validator) notify() []Notify {
	if n := len(v.file.Notify); n > maxSinks {
		v.failAt(v.where(&v.file.Notify), "", "%d notification entries, at most %d", n, maxSinks)
	}
	var out []Notify
	for _, s := range v.file.Notify {
		v.markIfInvalid(s, func() { out = append(out, v.sink(s)) })
	}
	return out
}

func (v *validator) sink(s *NotifySection) Notify {
	n := Notify{On: s.On}
	switch kinds := s.kinds(); {
	case len(kinds) == 0:
		v.failAt(v.where(s), "one of command, webhook and mail", "the entry does not say how to notify")
	case len(kinds) > 1:
		v.failAt(v.where(s), "write two entries", "an entry has one notification method, not both %s and %s", kinds[0], kinds[1])
	case s.Command != nil:
		v.program(&s.Command, s.Command)
		n.Command = s.Command
	case s.Mail != nil:
		n.Mail = v.mail(s.Mail)
	default:
		n.Webhook = v.webhook(&s.Webhook)
	}
	return n
}

func (s *NotifySection) kinds() (kinds []string) {
	for _, k := range []struct {
		name  string
		there bool
	}{{"command", s.Command != nil}, {"webhook", s.Webhook != WebhookValue{}}, {"mail", s.Mail != nil}} {
		if k.there {
			kinds = append(kinds, k.name)
		}
	}
	return kinds
}

func (v *validator) webhook(w *WebhookValue) *Webhook {
	at := v.where(&w.URL, w)
	u, err := url.Parse(w.URL)
	switch {
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
		v.failAt(at, "such as https://hooks.example.org/srr", "%q is not an http or https URL", Clip(w.URL))
	case u.User != nil:
		v.failAt(at, "write a token-file", "a password in a URL is visible to anyone who can read the configuration")
	case w.TokenFile != "" && u.Scheme == "http":
		v.failAt(v.where(&w.TokenFile), "write https", "over http the token is sent in clear text")
	}
	return &Webhook{URL: w.URL, TokenFile: w.TokenFile, CAFile: w.CAFile}
}

func (v *validator) mail(m *MailSection) *Mail {
	if host, port, err := net.SplitHostPort(m.Server); m.Server != "" && (err != nil || !validHost(host) || !validPort(port)) {
		v.failAt(v.where(&m.Server, m), "such as mail.example.org:587", "%q is not HOST:PORT", Clip(m.Server))
	}
	if m.From != "" {
		v.mailbox(m.From, &m.From, m)
	}
	for i := range m.To {
		v.mailbox(m.To[i], &m.To[i], &m.To)
	}
	if n := len(m.To); n > maxRecipients || n == 0 && v.has(&m.To) && !v.partial[&m.To] {
		v.failAt(v.where(&m.To, m), "", "%d recipients, want 1 to %d", n, maxRecipients)
	}
	switch {
	case (m.User == "") != (m.PasswordFile == ""):
		v.failAt(v.where(&m.User, &m.PasswordFile, m), "", "user and password-file belong together")
	case m.User != "" && m.TLS == "none":
		v.failAt(v.where(&m.TLS, m), "write starttls or tls, or remove user and password-file", "without TLS the password is sent in clear text")
	}
	return &Mail{
		Server: m.Server, TLS: m.TLS, CAFile: m.CAFile, From: m.From, To: m.To,
		User: m.User, PasswordFile: m.PasswordFile,
	}
}

// mailbox requires an address that can be used verbatim in a header and an SMTP command.
func (v *validator) mailbox(text string, fields ...any) {
	a, err := mail.ParseAddress(text)
	ascii := !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' })
	if err != nil || a.Name != "" || a.Address != text || !ascii || len(text) > 254 {
		v.failAt(v.where(fields...), "such as ops@example.org", "%q is not a mail address", Clip(text))
	}
}

func validHost(host string) bool {
	return host != "" && len(host) <= 253 && !strings.ContainsFunc(host, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:", r)
	})
}

func validPort(port string) bool {
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n > 0
}

// notifyChecks returns the host checks for the programs, secrets and CA files of the sinks.
func (l *loader) notifyChecks(f *File, prober Prober) (out []hostCheck) {
	secret := func(at Position, path string) {
		out = append(out, hostCheck{at: at, run: func(context.Context) error { return prober.CheckSecret(path) }, missing: missingHint(nil), policy: required})
	}
	authority := func(at Position, path string) {
		if path != "" {
			out = append(out, hostCheck{at: at, run: func(context.Context) error { return prober.CheckAuthority(path) }, policy: awaited})
		}
	}
	for _, s := range f.Notify {
		if l.broken[s] {
			continue
		}
		if s.Command != nil {
			out = append(out, programCheck(prober, l.where(&s.Command, s), s.Command, required))
		}
		if s.Webhook.TokenFile != "" {
			secret(l.where(&s.Webhook.TokenFile, s), s.Webhook.TokenFile)
		}
		authority(l.where(&s.Webhook.CAFile, s), s.Webhook.CAFile)
		if s.Mail != nil && s.Mail.PasswordFile != "" {
			secret(l.where(&s.Mail.PasswordFile, s), s.Mail.PasswordFile)
		}
		if s.Mail != nil {
			authority(l.where(&s.Mail.CAFile, s), s.Mail.CAFile)
		}
	}
	return out
}

// formatSinks formats the sinks for a Change. A URL may be a secret, so only its host and a checksum are shown.
func formatSinks(sinks []Notify) string {
	words := make([]string, len(sinks))
	for i := range sinks {
		n := &sinks[i]
		words[i] = n.String()
		switch {
		case n.Webhook != nil:
			words[i] += fmt.Sprintf(" (%s) %s %s", redact.Sum(n.Webhook.URL), n.Webhook.TokenFile, n.Webhook.CAFile)
		case n.Mail != nil:
			words[i] += fmt.Sprintf(" from %s %s %s %s %s", n.Mail.From, n.Mail.TLS, n.Mail.User, n.Mail.PasswordFile, n.Mail.CAFile)
		}
		words[i] = strings.Join(append(strings.Fields(words[i]), n.On...), " ")
	}
	return strings.Join(words, "; ")
}
