// Package notices is the subsystem that sends notifications by mail, webhook and command.
package notices

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"time"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/notify"
)

// Notices is the subsystem.
type Notices struct {
	subsystem.Base
	notifier *notify.Notifier
	current  []config.Notify
}

// New returns the subsystem, without any route until Prepare.
func New(host subsystem.Host) *Notices {
	return &Notices{notifier: notify.New(func() api.Snapshot { return *host.Snapshot() }, host.Log)}
}

// Prepare implements subsystem.Subsystem. Unchanged sinks are kept, so that their deliveries go on.
func (n *Notices) Prepare(next *config.Config) (commit func(), err error) {
	if reflect.DeepEqual(n.current, next.Notify) {
		return nil, nil
	}
	return func() {
		n.current = next.Notify
		n.notifier.Set(noticeRoutes(next))
	}, nil
}

// Run implements subsystem.Subsystem. After ctx has ended, it delivers the last notices.
func (n *Notices) Run(ctx context.Context) { n.notifier.Run(ctx) }

// Changed reports a new snapshot.
func (n *Notices) Changed() { n.notifier.Changed() }

func noticeRoutes(c *config.Config) []notify.Route {
	var out []notify.Route
	for i := range c.Notify {
		n := &c.Notify[i]
		var on []notify.Event
		for _, e := range n.On {
			on = append(on, notify.Event(e))
		}
		switch {
		case n.Mail != nil:
			for _, to := range n.Mail.To {
				out = append(out, notify.Route{Name: "mail to " + to + " by " + n.Mail.Server, Sink: mailSink(n.Mail, to, c.Name), On: on})
			}
		case n.Webhook != nil:
			h := &notify.Webhook{URL: n.Webhook.URL, TokenFile: n.Webhook.TokenFile, CAFile: n.Webhook.CAFile}
			out = append(out, notify.Route{Name: n.String(), Sink: h, On: on})
		default:
			out = append(out, notify.Route{Name: n.String(), Sink: &notify.Command{Argv: n.Command}, On: on})
		}
	}
	return out
}

func mailSink(m *config.Mail, to, name string) notify.Sink {
	host, _ := os.Hostname()
	return &notify.Mail{
		Server: m.Server, TLS: m.TLS, CAFile: m.CAFile, From: m.From, For: to, To: m.To,
		User: m.User, PasswordFile: m.PasswordFile, Hello: cmp.Or(host, name),
	}
}

// SendTest sends a test notice through every sink of a configuration and prints each result. The error counts the
// failures.
func SendTest(ctx context.Context, c *config.Config, out io.Writer) error {
	routes := noticeRoutes(c)
	if len(routes) == 0 {
		return errors.New("send a test notice: the configuration has no notify section")
	}
	failed := 0
	for _, r := range routes {
		result, err := r.Sink.Send(ctx, notify.TestMessage(c.Cluster, c.Name, c.RouterID.String(), time.Now()))
		if err != nil {
			failed++
			result = "FAILED: " + err.Error()
		}
		fmt.Fprintf(out, "%s: %s\n", r.Name, result)
	}
	if failed > 0 {
		return fmt.Errorf("send a test notice: %d of %d failed", failed, len(routes))
	}
	return nil
}
