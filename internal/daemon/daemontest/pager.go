package daemontest

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"srr/internal/notify"
)

// pager collects the notices of all servers, at the time at which they are queued for delivery.
type pager struct {
	mu    sync.Mutex
	pages []page
}

// page is a notice and its sender.
type page struct {
	notify.Notice
	sentAt time.Time
	node   *Node
	sender *srrd
}

func (p page) String() string {
	return fmt.Sprintf("%s has sent %q at %s", p.node.Host.Name, p.Notice.String(), p.sentAt.Format(clockFormat))
}

func (p page) isAbout(subject string) bool {
	return p.Subject == subject || slices.Contains(p.Subjects, subject)
}

// receiver returns daemon.Options.OnNotice for one srrd.
func (p *pager) receiver(n *Node, sender *srrd) func(notify.Notice) {
	if p == nil {
		return nil
	}
	return func(notice notify.Notice) {
		if isClosed(sender.process.Killed()) {
			return
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.pages = append(p.pages, page{Notice: notice, sentAt: time.Now(), node: n, sender: sender})
	}
}

// take returns the notices since its last call.
func (p *pager) take() []page {
	p.mu.Lock()
	defer p.mu.Unlock()
	pages := p.pages
	p.pages = nil
	return pages
}
