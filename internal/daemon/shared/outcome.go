package shared

import (
	"context"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/config/document"
	"srr/internal/sharedconfig"
	"srr/internal/status/diagnosis"
)

// outcomeWait is how long a command waits for the services that its change has restarted. The client may wait on.
const outcomeWait = 20 * time.Second

// awaitOutcome reports the services that ran before a commit, and no longer do. Documents are those from before it.
func (s *Shared) awaitOutcome(ctx context.Context, before *api.Snapshot, documents map[string]string, r *sharedconfig.Result, result *api.SharedResult) {
	if before == nil || len(r.Change.Documents) == 0 && r.Change.Keep == nil || s.replica.View().Removed {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, outcomeWait)
	defer cancel()
	diff := result.Diff
	if after := s.replica.View().Documents; r.Change.Keep != nil && after != nil { // The result compares with the kept branch.
		diff = nil
		for name, text := range differences(documents, after) {
			diff = append(diff, api.DocumentDiff{Name: name, Old: documents[name], New: text})
		}
	}
	nameNow := nextNames(diff)
	deferred := s.deferredByMaintenance(result)
	var ran, restarted []string
	for i := range before.Services {
		svc := &before.Services[i]
		stays := slices.ContainsFunc(svc.Running(), func(i *api.Instance) bool { return deferred[i.Node] })
		if len(svc.Running()) > 0 && nameNow(svc.Name) != "" && !stays {
			ran = append(ran, nameNow(svc.Name))
		}
	}
	for _, verdict := range r.Verdicts {
		for _, name := range verdict.Restarts {
			restarted = append(restarted, nameNow(name))
		}
	}
	o := diagnosis.NewOutcome(ran, restarted)
	for !o.Observe(s.host.SinceBoot(), s.host.Snapshot()) {
		if !clock.Pause(ctx, busyPoll) {
			break
		}
	}
	result.Outages, result.Starting = o.Outages, o.Open()
	result.Unknown = o.Unknown
	for _, name := range madeStrict(diff) {
		for s.lacksLease(name, r) && len(deferred) == 0 && ctx.Err() == nil {
			clock.Pause(ctx, busyPoll)
		}
		if s.lacksLease(name, r) {
			const text = " is not strict yet: it can run twice until its node has restarted it with a lease; see srrctl status"
			result.Failing = append(result.Failing, name+text)
		}
	}
}

// madeStrict returns the existing services that a change makes strict.
func madeStrict(diff []api.DocumentDiff) (names []string) {
	seen := inspector{}
	for _, d := range diff {
		name, isService := strings.CutPrefix(d.Name, document.ServicePrefix)
		if isService && d.Old != "" && !seen.inspect(d.Old).Strict && seen.inspect(d.New).Strict {
			names = append(names, name)
		}
	}
	return names
}

// lacksLease reports whether a server may still run a service without a lease, also under a former name.
func (s *Shared) lacksLease(name string, r *sharedconfig.Result) bool {
	if svc, err := s.host.Snapshot().FindService(name); err == nil && len(svc.Running()) > 0 {
		return !svc.Strict()
	}
	v := s.replica.View()
	return r.Revision != nil && slices.ContainsFunc(s.statuses(), func(m sharedconfig.Status) bool {
		takesPart := slices.Contains(v.Trust.Servers(), m.Name) && !slices.Contains(r.Absent, m.Name)
		return takesPart && !v.Descends(m.Applied, r.Revision.ID)
	})
}

// deferredByMaintenance returns the servers that keep their former definitions because of maintenance mode, and warns of them.
func (s *Shared) deferredByMaintenance(result *api.SharedResult) map[string]bool {
	deferred := map[string]bool{}
	for _, n := range s.host.Snapshot().Nodes {
		if n.Has(api.FlagMaintenance) && slices.Contains(result.Applying, n.Name) {
			deferred[n.Name] = true
			result.Warnings = append(result.Warnings, n.Name+" is in maintenance mode: the services that run there change when it ends")
		}
	}
	return deferred
}

// nextNames returns a function from the name of a service before a change to that after it. That is empty if the change
// stops the service deliberately: it removes the service, or empties its nodes.
func nextNames(diff []api.DocumentDiff) func(name string) string {
	old, next := map[string]string{}, map[string]string{}
	for _, d := range diff {
		old[d.Name], next[d.Name] = d.Old, d.New
	}
	seen := inspector{}
	after := seen.catalog(next)
	return func(name string) string {
		text := old[document.ServicePrefix+name]
		if text == "" {
			return name
		}
		d, stays := after[seen.inspect(text).ID]
		if !stays {
			d = after.named(name) // it may have another ID
		}
		if d.Nodes != nil && len(d.Nodes) == 0 {
			return ""
		}
		return d.Name
	}
}
