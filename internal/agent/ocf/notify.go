package ocf

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"srr/internal/agent"
	"srr/internal/agent/ocf/crm"
	"srr/internal/service"
)

// nodes formats a node list variable for notifications. Pacemaker writes an empty list as a space, and agents test for
// that.
func nodes(what string, names []string) string { return list(what+"_uname", names) }

func list(what string, items []string) string {
	if len(items) == 0 {
		items = []string{" "}
	}
	return meta + "notify_" + what + "=" + strings.Join(items, " ")
}

// instances are the variables that list nodes and clone instances by role and by operation. As in
// Pacemaker, the roles are those before the operation, also in its post notification.
func instances(c *crm.Cluster, before crm.Notified, e crm.Event) (env []string) {
	add := func(fits func(crm.Node) bool, whats ...string) {
		var names, resources []string
		for i, n := range c.Nodes {
			if was := before[n.Name]; fits(crm.Node{Name: n.Name, Online: was.Online, Promoted: was.Promoted}) {
				names, resources = append(names, n.Name), append(resources, fmt.Sprint(c.Resource, ":", i))
			}
		}
		for _, what := range whats {
			env = append(env, nodes(what, names), list(what+"_resource", resources))
		}
	}
	add(online, "active")
	add(func(n crm.Node) bool { return !n.Online }, "inactive")
	add(func(n crm.Node) bool { return n.Promoted }, "promoted", "master")
	add(func(n crm.Node) bool { return n.Online && !n.Promoted }, "unpromoted", "slave")
	for _, operation := range []string{crm.Demote, crm.Stop, crm.Start, crm.Promote} {
		add(func(n crm.Node) bool { return operation == e.Operation && n.Name == e.On.Name }, operation)
	}
	return env
}

// notifiedFile outlives srrd but not a boot, like the instance: a repeated "post promote" would make
// a replica start over from the position of that promotion.
func (s *session) notifiedFile() string { return filepath.Join(s.agent.Dir(), "notified.json") }

// notified assumes that an instance without the file is up to date: an older srrd has started it.
func (s *session) notified() crm.Notified {
	if s.known == nil {
		b, err := os.ReadFile(s.notifiedFile())
		if err != nil || json.Unmarshal(b, &s.known) != nil || s.known == nil {
			s.remember(s.now.Load().Baseline())
		}
	}
	return s.known
}

func (s *session) remember(known crm.Notified) {
	s.known = known
	b, _ := json.Marshal(known)                  // strings and numbers
	_ = os.WriteFile(s.notifiedFile(), b, 0o600) // only the next srrd reads it, and can do without
}

// notify calls the action, and reports whether it finished. As in Pacemaker, its exit code is ignored.
func (s *session) notify(ctx context.Context, req agent.Request, when string, e crm.Event, before crm.Notified) bool {
	m := Known(s.agent.name) // nil: it could not be read in time, and the agent may depend on notifications
	if _, advertised := m.Action("notify"); !advertised && m != nil {
		return true
	}
	req.Primitive, req.Interval, req.Lease = service.Check, 0, nil
	env := append(instances(s.now.Load(), before, e), meta+"notify_type="+when, meta+"notify_operation="+e.Operation)
	return s.agent.runAction(ctx, "notify", req, env...).Code != NoCode
}

// catchUp sends the post notifications for the operations of other nodes, in order. On a replica it stops at a demotion
// or promotion whose notification did not finish, and repeats that the next time.
func (s *session) catchUp(ctx context.Context, req agent.Request, takeover bool) error {
	c, known := s.now.Load(), s.notified()
	for e, due := c.Next(known, takeover); due; e, due = c.Next(known, takeover) {
		vital := !known[c.Self].Promoted && (e.Operation == crm.Demote || e.Operation == crm.Promote)
		if !s.notify(ctx, req, "post", e, known) && (vital || ctx.Err() != nil) {
			return fmt.Errorf("its agent has not finished the notification \"post %s\" of %s", e.Operation, e.On.Name)
		}
		known.Apply(e)
		s.remember(known)
	}
	return nil
}

// behind reports whether a notification is pending for a replica. It accesses no file.
func (s *session) behind() bool {
	self, peers, heard := s.cluster.Peers(s.agent.Name())
	_, due := crm.Join(s.agent.instance, crm.Attributes{Term: s.now.Load().Attributes.Term}, crm.Node{Name: self}, peers).Next(s.known, false)
	return heard && due
}

// perform runs an operation of this node between its notifications, and records it if it was done. An
// instance that does not run gets none, so there is no "pre start" and no "post stop".
func (s *session) perform(ctx context.Context, req agent.Request, operation string, do func() (done bool)) {
	c := s.now.Load()
	before := c.Baseline()
	e := crm.Event{Operation: operation, On: before[c.Self]}
	req.Timeout = min(req.Timeout/2, Known(s.agent.name).Timeout("notify"))
	if operation == crm.Start {
		before[c.Self] = crm.Node{Name: c.Self}
	} else {
		s.notify(ctx, req, "pre", e, before)
	}
	s.agent.roles = append(s.environment(c), instances(c, before, e)...)
	if !do() || operation == crm.Stop {
		return
	}
	if operation == crm.Start {
		s.remember(c.Baseline())
	} else {
		s.notified().Apply(e)
		s.remember(s.known)
	}
	s.notify(ctx, req, "post", e, before)
}
