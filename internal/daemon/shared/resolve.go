package shared

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/config/document"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// resolve ends a conflict with the branch of one server. The other branches stay readable.
func resolve(keep string) builder {
	return func(v *sharedconfig.View, x *situation, result *api.SharedResult) (*sharedconfig.Change, error) {
		tips := v.Tips()
		if len(tips) == 1 {
			result.Text = "the history has no conflict"
			return nil, nil
		}
		i := slices.IndexFunc(x.reports, func(m sharedconfig.Status) bool { return m.Name == keep && v.Entry(m.Head) != nil })
		if i < 0 {
			return nil, refuse("resolve", "srrctl config history shows the servers of each branch", "the branch of %.64q is not known", keep)
		}
		kept := tips[slices.IndexFunc(tips, func(e *history.Entry) bool { return v.Descends(e.ID, x.reports[i].Head) })]
		r := &resolution{situation: x, view: v, kept: v.Available(kept), result: result}
		r.change = &sharedconfig.Change{Summary: "resolve the conflict with the branch of " + keep, Keep: kept, Trust: v.Log.Trust(kept)}
		for _, tip := range tips {
			if tip != kept {
				r.abandonDocuments(tip)
				r.abandonMembers(tip)
			}
		}
		return r.change, nil
	}
}

// resolution builds the revision that ends a conflict.
type resolution struct {
	*situation
	view   *sharedconfig.View
	kept   map[string]string // the documents of the branch that continues
	change *sharedconfig.Change
	result *api.SharedResult
}

func (r *resolution) warn(text string) { r.result.Warnings = append(r.result.Warnings, text) }

// abandonDocuments applies the guard to what the servers of a branch go through. Its objections are only warnings, because
// one of the branches must be kept.
func (r *resolution) abandonDocuments(tip *history.Entry) {
	branch := *r.situation
	branch.docs, branch.mayHave = r.view.Available(tip), noDocumentsOf
	step := &sharedconfig.Change{Documents: differences(branch.docs, r.kept)}
	r.change.Affected = append(r.change.Affected, branch.transition(step).affected()...)
	r.result.Effects = append(r.result.Effects, fmt.Sprintf("the servers with revision %d (%s) follow: %s; srrctl config diff %s %[2]s shows what is abandoned",
		tip.Number, tip.ID.Short(), cmp.Or(summary(branch.docs, step.Documents), "no definition changes"), r.change.Keep.ID.Short()))
	_, err := branch.guard(step)
	if refusal, ok := errors.AsType[*api.Refusal](err); ok {
		r.warn("this may stop a service: " + refusal.Text)
	}
	if users := document.Grants(branch.docs[document.Settings], r.kept[document.Settings]); users != nil {
		r.warn("these users have access that the abandoned branch denies them: " + strings.Join(users, ", "))
	}
}

// abandonMembers revokes the members that have joined only in a branch, and keeps the addresses that it has changed.
func (r *resolution) abandonMembers(tip *history.Entry) {
	for _, m := range r.view.Log.Trust(tip).Members {
		switch own := r.change.Trust.Member(m.Name); {
		case m.Vacant():
		case own == nil || !bytes.Equal(own.TLSKey, m.TLSKey):
			r.change.Revoked = append(r.change.Revoked, m) // Otherwise it could go on signing revisions in that branch.
			r.warn(m.Name + " is a member only in the abandoned branch: its keys are revoked, and it has to join again")
		case m.Address() == own.Address() || own.Former == m.Address().Addr():
		case m.Former == own.Address().Addr():
			*own = m
			r.result.Effects = append(r.result.Effects, fmt.Sprintf("%s stays at its new address, %s", m.Name, m.Address().Addr()))
		default:
			r.warn(fmt.Sprintf("%s is at %s, and no longer at %s", m.Name, own.Address().Addr(), m.Address().Addr()))
		}
	}
}
