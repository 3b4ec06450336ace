// Package dnscheck is the check of a name server.
package dnscheck

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/miekg/dns"

	"srr/internal/base/sockets"
	"srr/internal/health"
)

// Check is up when a name server answers a query without an error, and with the expected data.
type Check struct {
	Network sockets.Dialer
	Server  string // HOST:PORT
	Name    string // in full; the final dot may be missing
	Type    string // "A", "SOA", …; empty: A
	// Expect is data that must all be among the answers, as in a zone file:
	// "192.0.2.1", "10 mail.example.org."; empty: at least one answer.
	Expect []string
}

// Check queries over UDP. It retries without EDNS if the server does not support that (RFC 6891, section 7), and over
// TCP if the answer was truncated.
func (c *Check) Check(ctx context.Context) health.Result {
	kind := dns.TypeA
	if c.Type != "" {
		var ok bool
		kind, ok = dns.StringToType[strings.ToUpper(c.Type)]
		if !ok {
			return health.Unknownf("could not check: no DNS type %q", c.Type)
		}
	}
	question := new(dns.Msg)
	question.SetQuestion(dns.Fqdn(c.Name), kind)
	question.SetEdns0(1232, false)
	answer, err := c.exchange(ctx, "udp", question)
	if err == nil && (answer.Rcode == dns.RcodeFormatError || answer.Rcode == dns.RcodeNotImplemented) {
		question.Extra = nil
		answer, err = c.exchange(ctx, "udp", question)
	}
	if err == nil && answer.Truncated {
		answer, err = c.exchange(ctx, "tcp", question)
	}
	if err != nil {
		return health.FromError(ctx, err)
	}
	return c.evaluate(answer)
}

func (c *Check) exchange(ctx context.Context, network string, question *dns.Msg) (*dns.Msg, error) {
	conn, err := health.Dial(ctx, c.Network, network, c.Server)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	client := dns.Client{Net: network, Timeout: time.Hour} // ctx is the time-out
	for {
		answer, _, err := client.ExchangeWithConnContext(ctx, question, &dns.Conn{Conn: conn, UDPSize: 1232})
		// A reply with another ID may be late, or forged.
		if errors.Is(err, dns.ErrId) && ctx.Err() == nil {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("ask %s by %s: %w", c.Server, network, err)
		}
		return answer, nil
	}
}

func (c *Check) evaluate(answer *dns.Msg) health.Result {
	if answer.Rcode != dns.RcodeSuccess {
		return health.Downf("answer %s", dns.RcodeToString[answer.Rcode])
	}
	found := make(map[string]bool)
	var all []string
	for _, rr := range answer.Answer {
		data := strings.TrimPrefix(rr.String(), rr.Header().String())
		found[strings.ToLower(data)] = true
		all = append(all, data)
	}
	if len(all) == 0 {
		return health.Downf("answer without data")
	}
	for _, want := range c.Expect {
		if !found[strings.ToLower(want)] {
			return health.Downf("no %s among the answers %s", want, strings.Join(all, ", "))
		}
	}
	return health.Upf("answer %s", strings.Join(all, ", "))
}
