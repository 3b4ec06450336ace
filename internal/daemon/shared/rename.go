package shared

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/config/document"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// renames knows the names that each service has had. A lease is keyed by the ID, so a service that is strict under both
// names cannot run twice. Otherwise the new name is not activated until the old one has stopped everywhere.
type renames struct {
	head   history.ID
	former map[string]renamedService // by the current name
}

// renamedService is a service that has had other names.
type renamedService struct {
	names  []string
	strict bool // under its current name
}

// stillRunning returns the services that a node may run under a former name.
func (r *renames) stillRunning(v *sharedconfig.View, s *api.Snapshot) (names []string) {
	if r.head != v.Head().ID && v.Documents != nil {
		r.head, r.former = v.Head().ID, formerNames(v)
	}
	for name, former := range r.former {
		if slices.ContainsFunc(former.names, func(old string) bool { return former.conflicts(s, old) }) {
			names = append(names, name)
		}
	}
	return names
}

// conflicts reports whether a node may run the service under a former name, and no lease excludes that.
func (r renamedService) conflicts(s *api.Snapshot, name string) bool {
	svc, err := s.FindService(name)
	return err == nil && slices.ContainsFunc(svc.Instances, func(i api.Instance) bool {
		isCurrent := i.LastKnown.IsZero() || i.Hold == api.Unknown
		sharesLease := r.strict && i.Has(api.FlagStrict)
		return i.Occupies() && isCurrent && !sharesLease
	})
}

// explicitID finds the few documents that are worth parsing.
var explicitID = regexp.MustCompile(`\bid["']?\s*:`)

func formerNames(v *sharedconfig.View) map[string]renamedService {
	namesOf := map[string][]string{} // by ID
	for _, e := range v.Entries() {
		for doc, id := range e.Documents {
			if text := v.Text(id); strings.HasPrefix(doc, document.ServicePrefix) && explicitID.MatchString(text) {
				if info, err := document.Inspect(text); err == nil && info.ID != info.Name {
					namesOf[info.ID] = append(namesOf[info.ID], info.Name, info.ID)
				}
			}
		}
	}
	former := map[string]renamedService{}
	for id, names := range namesOf {
		retired := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return v.Documents[document.ServicePrefix+name] != "" })
		for _, name := range names {
			if info, err := document.Inspect(v.Documents[document.ServicePrefix+name]); err == nil && info.ID == id {
				former[name] = renamedService{names: retired, strict: info.Strict}
			}
		}
	}
	return former
}

// successors returns, for each service whose name or group differs between two configurations, its old and new form.
func successors(before, after *config.Config) (pairs [][2]*config.Service) {
	byID := map[string]*config.Service{}
	for i := range before.Services {
		byID[before.Services[i].ID] = &before.Services[i]
	}
	for i := range after.Services {
		s := &after.Services[i]
		if old := byID[s.ID]; old != nil && (old.Name != s.Name || old.Group != s.Group) {
			pairs = append(pairs, [2]*config.Service{old, s})
		}
	}
	return pairs
}

// holdSuccessors keeps renamed services inactive until carryOver is done. It returns, by their former names, those that
// were active before the change.
func (c *converger) holdSuccessors(ctx context.Context, before, after *config.Config) (wasActive map[string]bool) {
	wasActive = map[string]bool{}
	_ = c.host.InLoop(ctx, func() {
		c.awaited = maps.Clone(c.awaited)
		for _, pair := range successors(before, after) {
			c.awaited[pair[1].Name] = true
			wasActive[pair[0].Name] = c.host.Core().WantsActive(pair[0].Name)
		}
	})
	return wasActive
}

// carryOver repeats an operator's stop, activation, deactivation and disable under the new names. The snapshot is from
// before the change.
func (c *converger) carryOver(ctx context.Context, before, after *config.Config, s *api.Snapshot, wasActive map[string]bool) {
	for _, pair := range successors(before, after) {
		old, next := pair[0], pair[1]
		if u := s.Unit(old.Unit()); u != nil && u.Stopped() && s.Unit(next.Unit()) == nil {
			c.do(ctx, api.Command{Verb: api.Stop, Unit: next.Unit(), Reason: u.Intent.Reason})
		}
		c.endRevivedIntent(ctx, s, old.Unit(), next.Unit())
		if old.Name == next.Name {
			continue
		}
		if svc, err := s.FindService(old.Name); err == nil && svc.StoppedMember == old.Name {
			c.do(ctx, api.Command{Verb: api.Stop, Unit: next.Unit(), Named: next.Name, Member: true})
		}
		if verb, ok := activationOf(s, old.Name, wasActive[old.Name]); ok {
			c.do(ctx, api.Command{Verb: verb, Service: next.Name})
		}
	}
}

// endRevivedIntent ends a stop or move that a unit has only because the state file remembers it from an earlier use of its
// name.
func (c *converger) endRevivedIntent(ctx context.Context, before *api.Snapshot, old, next service.Unit) {
	was := before.Unit(old)
	if was == nil || was.Stopped() || before.Unit(next) != nil {
		return
	}
	var is node.Explanation
	_ = c.host.InLoop(ctx, func() { is, _ = c.host.Core().Explain(c.host.Now(), next) })
	isMoved := is.Intent.Kind == medium.IntentPrefer && !is.MoveSpent
	isInherited := was.Moved() != nil && was.Moved().Node == is.Intent.Target
	switch {
	case is.Intent.Kind == medium.IntentStopped:
		c.do(ctx, api.Command{Verb: api.Run, Unit: next})
	case isMoved && !isInherited:
		c.do(ctx, api.Command{Verb: api.Unmove, Unit: next})
	}
}

// activationOf returns the command that restores the activation of a service on this node. There is none after a failure
// to activate it, which was not an operator's choice.
func activationOf(s *api.Snapshot, name string, wasActive bool) (verb api.Verb, ok bool) {
	if wasActive {
		return api.Activate, true
	}
	svc, err := s.FindService(name)
	if err != nil || svc.On(s.RouterID) == nil {
		return verb, false
	}
	here := svc.On(s.RouterID)
	if here.State == service.Disabled.String() {
		return api.Disable, true
	}
	hasFailed := here.Failure != nil && here.Failure.Code == service.FailActivate.String()
	return api.Deactivate, !hasFailed && here.State != service.Refused.String()
}

// renamedTo returns the name of the changed service that has the ID of a removed definition; "" if there is none.
func renamedTo(removed string, changes map[string]string) string {
	old, err := document.Inspect(removed)
	if err != nil {
		return ""
	}
	for doc, text := range changes {
		if strings.HasPrefix(doc, document.ServicePrefix) && strings.Contains(text, old.ID) {
			if next, err := document.Inspect(text); err == nil && next.ID == old.ID {
				return next.Name
			}
		}
	}
	return ""
}
