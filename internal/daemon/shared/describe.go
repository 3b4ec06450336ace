package shared

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/config/document"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// describe fills in the diff of a change, and its effects on running services.
func (s *Shared) describe(result *api.SharedResult, r *sharedconfig.Result, q sharedconfig.Request) {
	result.Changed, result.Text = true, r.Change.Summary
	result.Absent = slices.DeleteFunc(slices.Clone(r.Absent), func(name string) bool { // A revoked host never gets the change.
		return slices.ContainsFunc(r.Change.Revoked, func(m history.Member) bool { return m.Name == name })
	})
	for _, name := range slices.Sorted(maps.Keys(r.Unwritable)) {
		text := name + " cannot take the change until it is repaired: " + r.Unwritable[name]
		switch {
		case slices.Contains(q.Down, name):
		case q.DryRun:
			result.Warnings = append(result.Warnings, text)
		default:
			result.Failing = append(result.Failing, text)
		}
	}
	if r.Change.Restricts && len(s.replica.View().Branches) > 0 {
		result.Warnings = append(result.Warnings, "the history has several branches, and this changes only that of this server; repeat it on a server of each other branch")
	}
	v := s.replica.View()
	before := v.Available(r.Base)
	if l := lostDocuments(v, r.Base); l != nil {
		before = l.available.Documents
	}
	result.Previous = refOf(v.LastComplete(r.Base))
	afterStop := map[string]string{} // by service
	for _, name := range slices.Sorted(maps.Keys(r.Change.Documents)) {
		diff := api.DocumentDiff{Name: name, Old: before[name], New: r.Change.Documents[name]}
		if diff.Old == diff.New { // It replaces a lost one.
			continue
		}
		result.Diff = append(result.Diff, diff)
		service, isService := strings.CutPrefix(name, document.ServicePrefix)
		if !isService || diff.Old == "" {
			continue
		}
		if diff.New == "" {
			afterStop[service] = ", and is removed"
			if next := renamedTo(diff.Old, r.Change.Documents); next != "" {
				afterStop[service] = ", and starts again as " + next + ", possibly on another node"
			}
			continue
		}
		afterStop[service] = ", and starts again with the new definition"
		if hasNoNode(diff.New) {
			afterStop[service] = ", and has no node left"
		}
		switch was, is := isAnycast(diff.Old), isAnycast(diff.New); {
		case was && is:
			afterStop[service] = ", and starts again with the new definition, in a rolling restart if possible"
		case is:
			result.Effects = append(result.Effects, service+" becomes an anycast service, and starts on all its nodes")
		case was:
			result.Effects = append(result.Effects, service+" is no longer an anycast service, and stops on all nodes but one")
		}
	}
	for _, node := range slices.Sorted(maps.Keys(r.Verdicts)) {
		for _, text := range r.Verdicts[node].Advice {
			if !slices.Contains(result.Warnings, text) {
				result.Warnings = append(result.Warnings, text)
			}
		}
		for _, service := range r.Verdicts[node].Restarts {
			result.Effects = append(result.Effects, fmt.Sprintf("%s is stopped on %s%s", service, node, cmp.Or(afterStop[service], ", and starts again with its group")))
		}
	}
}

func isAnycast(definition string) bool {
	info, _ := document.Inspect(definition) // it was validated
	return info.Anycast
}

func hasNoNode(definition string) bool {
	info, _ := document.Inspect(definition) // it was validated
	return info.Nodes != nil && len(info.Nodes) == 0
}
