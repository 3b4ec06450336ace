package daemon

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/config"
)

// pending holds the changes that a reload has read but could not apply. It is nil if there are none.
type pending struct {
	next    *config.Config // as it was read
	blocked []config.Change
	// waits has the services whose changes are applied automatically. The value is whether the service was inactive at
	// the last attempt.
	waits map[string]bool
}

// newPending returns the remainder of a reload. With all, every blocked change is deferred. Otherwise only services
// stay deferred that already were, and whose changes are still the same.
func newPending(before *pending, next *config.Config, plan *config.Plan, all bool, inactive func(string) bool) *pending {
	if len(plan.Blocked) == 0 {
		return nil
	}
	p := &pending{next: next, blocked: plan.Blocked, waits: map[string]bool{}}
	was := before.wanted()
	for name, wanted := range p.wanted() {
		if all || before.waitsFor(name) && slices.Equal(was[name], wanted) {
			p.waits[name] = inactive(name)
		}
	}
	return p
}

func (p *pending) waitsFor(service string) bool {
	if p == nil {
		return false
	}
	_, waits := p.waits[service]
	return waits
}

// wanted returns the blocked changes of each service, as sorted PROPERTY=VALUE strings.
func (p *pending) wanted() map[string][]string {
	names := map[string][]string{}
	if p != nil {
		for _, c := range p.blocked {
			if !isNodeChange(c) {
				names[c.Service] = append(names[c.Service], c.Property+"="+c.To)
			}
		}
	}
	for _, changes := range names {
		slices.Sort(changes)
	}
	return names
}

// awaited returns the services that, once inactive, must stay so until their changes have been retried.
func (p *pending) awaited() map[string]bool {
	names := map[string]bool{}
	if p != nil {
		for name, idle := range p.waits {
			names[name] = !idle
		}
	}
	return names
}

// due reports whether a retry is due: a service has become inactive or active since the last attempt, or an awaited
// address is free.
func (p *pending) due(inactive func(string) bool, taken func(service string, a netip.Addr) string) bool {
	if p != nil {
		for _, c := range p.blocked {
			if c.Reason == config.AddressTaken && p.waitsFor(c.Service) && taken(c.Service, c.Taken) == "" {
				return true
			}
		}
		for name, idle := range p.waits {
			if inactive(name) != idle {
				return true
			}
		}
	}
	return false
}

// refused returns the blocked changes that are not deferred.
func (p *pending) refused() (out []config.Change) {
	if p != nil {
		for _, c := range p.blocked {
			if !p.waitsFor(c.Service) {
				out = append(out, c)
			}
		}
	}
	return out
}

// reply returns the result of a reload for the client.
func (p *pending) reply(live []config.Change) (api.Reply, error) {
	refused := p.refused()
	if len(refused) == 0 {
		text := inForce(len(live))
		if p != nil {
			text += fmt.Sprintf(", %d more %s", len(p.blocked), pendingCondition(p.blocked))
			live = slices.Concat(live, p.blocked)
		}
		return api.Reply{Text: text, Warnings: changeList(live), Changes: changeList(live)}, nil
	}
	r := &api.Refusal{Rule: "active", Text: "some changes need an inactive service", List: changeList(refused), Advice: p.advice(refused)}
	if slices.ContainsFunc(refused, isNodeChange) {
		r.Rule, r.Text = "start", "some changes need a restart of srrd"
	} else if refused[0].Reason == config.AddressTaken {
		r.Rule, r.Text = "address", "an address still belongs to another service"
	}
	if len(live) == 0 {
		r.Text += "; nothing was changed"
	} else {
		r.Text += "; " + inForce(len(live))
	}
	return api.Reply{}, r
}

// pendingCondition describes when deferred changes will be applied.
func pendingCondition(blocked []config.Change) string {
	if slices.ContainsFunc(blocked, func(c config.Change) bool { return c.Reason == config.AddressTaken }) {
		return "when no other service has their addresses"
	}
	return "when their services are inactive"
}

func inForce(changes int) string {
	if changes == 1 {
		return "1 change is in force"
	}
	return fmt.Sprintf("%d changes are in force", changes)
}

func isNodeChange(c config.Change) bool { return c.Service == "" }

// advice returns the commands that unblock the first of the changes.
func (p *pending) advice(blocked []config.Change) string {
	c := blocked[0]
	if isNodeChange(c) && slices.ContainsFunc(blocked, movesState) {
		return "systemctl restart srrd; if paths changed, the restart moves services to other nodes"
	}
	if isNodeChange(c) {
		return "systemctl restart srrd; services keep running"
	}
	if c.Reason == config.AddressTaken {
		if p.waitsFor(c.Service) {
			return "srrctl reload-config, on each node whose file has changed"
		}
		return "srrctl reload-config --pending; the change is applied when no other service has the address"
	}
	commands := "srrctl deactivate " + c.Service
	if !p.waitsFor(c.Service) {
		commands = "srrctl reload-config --pending && " + commands
	}
	if c.To != "" { // else it is removed
		commands += " && srrctl activate " + c.Service
	}
	return commands
}

// alarms lists the pending changes, so that the next start of srrd does not apply them unexpectedly.
func (p *pending) alarms() []api.Alarm {
	if p == nil {
		return nil
	}
	const shown = 3
	list := changeList(p.blocked[:min(shown, len(p.blocked))])
	if more := len(p.blocked) - shown; more > 0 {
		list = append(list, fmt.Sprintf("and %d more", more))
	}
	return []api.Alarm{api.NewAlarm(alarm.NotInForce, api.Alarm{
		Advice: p.advice(p.blocked),
		Text:   "some configuration changes have not been applied: " + strings.Join(list, "; "),
	})}
}
