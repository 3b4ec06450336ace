package notify

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/smtp"
	"net/textproto"
	"slices"
	"strings"
	"time"
)

// The TLS modes of a connection to a mail server.
const (
	TLSStart = "starttls" // STARTTLS is demanded
	TLSFirst = "tls"      // TLS from the first byte
	TLSNone  = "none"     // in the clear; no password is sent then
)

// SMTP timeouts. Some servers delay their greeting. A server may also scan a complete mail for a long time before it
// accepts it, and a client that gives up earlier sends a duplicate (RFC 5321, section 4.5.3.2.6).
const (
	smtpTimeout     = 30 * time.Second
	smtpDataTimeout = 5 * time.Minute
)

// Mail sends each message as one mail to one recipient, so that a rejected or deferred recipient does not delay the
// others.
type Mail struct {
	Server       string // HOST:PORT; the certificate must name the host
	TLS          string
	CAFile       string   // PEM; "": the system's CAs
	From         string   // an address without a name
	For          string   // the envelope recipient
	To           []string // all recipients, for the To header
	User         string   // "": no authentication
	PasswordFile string
	Hello        string // the host name in EHLO
}

// Send hands the mail to the server.
func (x *Mail) Send(ctx context.Context, m Message) (string, error) {
	host, _, err := net.SplitHostPort(x.Server)
	if err != nil {
		return "", permanent(fmt.Errorf("send mail: %w", err))
	}
	conn, err := (&net.Dialer{Timeout: smtpTimeout}).DialContext(ctx, "tcp", x.Server)
	if err != nil {
		return "", fmt.Errorf("send mail by %s: %w", x.Server, err)
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	_ = conn.SetDeadline(time.Now().Add(smtpTimeout))
	client, err := x.greet(conn, host)
	if err == nil {
		err = asPermanent(x.send(client, conn, host, m))
	}
	if err != nil && ctx.Err() != nil {
		err = ctx.Err() // the connection was closed because of that
	}
	if err != nil {
		return "", fmt.Errorf("send mail by %s: %w", x.Server, err)
	}
	return "accepted for " + x.For, nil
}

func (x *Mail) greet(conn net.Conn, host string) (*smtp.Client, error) {
	roots, err := readRoots(x.CAFile)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{ServerName: host, RootCAs: roots, MinVersion: tls.VersionTLS12}
	if x.TLS == TLSFirst {
		conn = tls.Client(conn, config)
	}
	client, err := smtp.NewClient(conn, host)
	if err != nil {
		return nil, err
	}
	if err := client.Hello(x.Hello); err != nil || x.TLS != TLSStart {
		return client, err
	}
	if ok, _ := client.Extension("STARTTLS"); !ok {
		return nil, errors.New("the server does not offer STARTTLS")
	}
	return client, client.StartTLS(config)
}

// send returns nil once the server has accepted the mail, regardless of later errors.
func (x *Mail) send(client *smtp.Client, conn net.Conn, host string, m Message) error {
	if x.User != "" {
		password, err := readSecret(x.PasswordFile)
		if err != nil {
			return err
		}
		if err := client.Auth(x.auth(client, password, host)); err != nil {
			return fmt.Errorf("log in as %s: %w", x.User, err)
		}
	}
	if err := client.Mail(x.From); err != nil {
		return fmt.Errorf("from %s: %w", x.From, err)
	}
	if err := client.Rcpt(x.For); err != nil {
		return fmt.Errorf("to %s: %w", x.For, err)
	}
	body, err := client.Data()
	if err != nil {
		return err
	}
	if _, err := body.Write(x.compose(m)); err != nil {
		return err
	}
	_ = conn.SetDeadline(time.Now().Add(smtpDataTimeout))
	if err := body.Close(); err != nil {
		return err
	}
	_ = client.Text.PrintfLine("QUIT") // nothing depends on the answer
	return nil
}

// auth is PLAIN, or LOGIN where a server offers only that.
func (x *Mail) auth(client *smtp.Client, password, host string) smtp.Auth {
	plain := smtp.PlainAuth("", x.User, password, host)
	_, list := client.Extension("AUTH")
	offers := strings.Fields(strings.ToUpper(list))
	if slices.Contains(offers, "PLAIN") || !slices.Contains(offers, "LOGIN") {
		return plain
	}
	return &login{Auth: plain, answers: []string{x.User, password}}
}

// login is AUTH LOGIN, which no RFC describes: the server prompts for the user and then the password, with arbitrary
// texts.
type login struct {
	smtp.Auth // PLAIN, which checks that the connection is safe for a password
	answers   []string
}

// Start implements smtp.Auth.
func (l *login) Start(server *smtp.ServerInfo) (string, []byte, error) {
	_, _, err := l.Auth.Start(server)
	return "LOGIN", nil, err
}

// Next implements smtp.Auth.
func (l *login) Next(_ []byte, more bool) ([]byte, error) {
	if !more {
		return nil, nil
	}
	if len(l.answers) == 0 {
		return nil, errors.New("the server asks for more than user and password")
	}
	answer := l.answers[0]
	l.answers = l.answers[1:]
	return []byte(answer), nil
}

// asPermanent marks 5xx replies as permanent (RFC 5321, section 4.2.1).
func asPermanent(err error) error {
	var reply *textproto.Error
	if errors.As(err, &reply) && reply.Code >= 500 {
		return permanent(err)
	}
	return err
}
