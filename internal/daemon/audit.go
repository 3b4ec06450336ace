package daemon

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"srr/internal/api/apiserver"
	"srr/internal/base/clock"
	"srr/internal/journal"
)

// auditor writes down what users asked for: all of it in a trail of its own, and for those who
// look at what happened, in log and journal, too.
type auditor struct {
	trail   *journal.Trail
	refused sync.Map // share → *clock.Quota

	mu      sync.Mutex
	brought map[string][]string // names with a share, by node
}

// maxBrought is how many of the users that one node brings have a share of their own.
const maxBrought = 16

// shareOf is whose room a deed takes. Whoever has the key of a node can bring any name, and any
// number of them.
func (a *auditor) shareOf(c apiserver.Caller) string {
	if c.Node == "" {
		return c.Name
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.brought == nil {
		a.brought = map[string][]string{}
	}
	if names := a.brought[c.Node]; !slices.Contains(names, c.Name) {
		if len(names) == maxBrought {
			return "\x00" + c.Node
		}
		a.brought[c.Node] = append(names, c.Name)
	}
	return c.Name + "\x00" + c.Node
}

// audit writes down a change that somebody asked for. It is called by the goroutines of the API.
// Log and journal have room for so much: of what was refused to one user in quick succession they
// have the first ones and a number, so that nobody pushes out by it what happened.
func (d *Daemon) audit(a apiserver.AuditEntry) {
	e := journal.Event{Time: time.Now(), Node: d.snapshot.Load().Node, Service: a.Service, Reason: auditReason, Detail: a.String()}
	share := d.auditor.shareOf(a.Caller)
	d.auditor.trail.Add(share, a.Caller.Name+"\x00"+a.What+"\x00"+a.Result, e)
	if !a.Accepted() {
		of, _ := d.auditor.refused.LoadOrStore(share, new(clock.Quota))
		ok, untold := of.(*clock.Quota).Take(e.Time)
		if !ok {
			return
		}
		if untold > 0 {
			e.Detail += fmt.Sprintf(" (%d more were refused before)", untold)
		}
	}
	d.log.Info("command", "from", a.Caller.Name+" ("+a.Caller.Via+") "+a.Caller.From, "what", a.What, "service", a.Service, "result", a.Result)
	d.events.Append(e)
}

// auditReason begins the entries of the audit trail in the journal.
const auditReason = "command"
