package daemon

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/base/clock"
	"srr/internal/journal"
)

// auditor records users' commands: all of them in the audit trail and, rate-limited, in the log and the journal.
type auditor struct {
	trail   *journal.Trail
	refused sync.Map // share → *clock.Quota

	mu        sync.Mutex
	forwarded map[string][]string // by node: the forwarded user names that have their own share
}

// maxForwarded is how many of the users forwarded by one node get their own share of the trail.
const maxForwarded = 16

// shareOf returns the share of the trail that a caller's entries are charged to. The shares of a node are bounded,
// because the holder of its key can forward any number of arbitrary names.
func (a *auditor) shareOf(c apiserver.Caller) string {
	if c.Node == "" {
		return c.Name
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.forwarded == nil {
		a.forwarded = map[string][]string{}
	}
	if names := a.forwarded[c.Node]; !slices.Contains(names, c.Name) {
		if len(names) == maxForwarded {
			return "\x00" + c.Node
		}
		a.forwarded[c.Node] = append(names, c.Name)
	}
	return c.Name + "\x00" + c.Node
}

// audit records a requested change. It is called by the API's goroutines. Refused commands are rate-limited per user in
// the log and the journal, and the excess is only counted, so that they cannot displace other events.
func (d *Daemon) audit(a apiserver.AuditEntry) {
	e := journal.Event{Time: time.Now(), Node: d.snapshot.Load().Node, Kind: api.EventCommand, Service: a.Service, Reason: auditReason, Detail: a.String()}
	share := d.auditor.shareOf(a.Caller)
	d.auditor.trail.Add(share, a.Caller.Name+"\x00"+a.What+"\x00"+a.Result, e)
	if !a.Accepted() {
		of, _ := d.auditor.refused.LoadOrStore(share, new(clock.Quota))
		ok, suppressed := of.(*clock.Quota).Take(e.Time)
		if !ok {
			return
		}
		if suppressed > 0 {
			e.Detail += fmt.Sprintf(" (%d more were refused before)", suppressed)
		}
	}
	d.log.Info("command", "from", a.Caller.Name+" ("+a.Caller.Via+") "+a.Caller.From, "what", a.What, "service", a.Service, "result", a.Result)
	d.events.Append(e)
}

// auditReason is the reason of audit entries in the journal.
const auditReason = "command"
