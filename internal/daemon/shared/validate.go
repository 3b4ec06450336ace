package shared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/cluster"
	"srr/internal/cluster/history"
	"srr/internal/config"
	"srr/internal/config/document"
)

// documentWait is how long a validation waits for the documents of its base, which follow the revisions.
const documentWait = 5 * time.Second

// validate checks a proposal against this host. It changes nothing.
func (s *Shared) validate(ctx context.Context, _ *cluster.View, p *cluster.Proposal) (verdict cluster.Verdict) {
	v, docs, err := s.awaitDocuments(ctx, p.Base)
	if err == nil {
		err = s.opt.Daemon.Reconfigure(ctx, func(current *config.Config) (_ *config.Config, err error) {
			verdict, err = s.check(ctx, current, v, docs, p)
			return nil, err
		})
	}
	if problems, ok := errors.AsType[config.Problems](err); ok {
		verdict.Errors = problemTexts(problems)
	} else if err != nil {
		verdict.Errors = []string{err.Error()}
	}
	return verdict
}

func (s *Shared) awaitDocuments(ctx context.Context, id history.ID) (v *cluster.View, docs map[string]string, err error) {
	ctx, cancel := context.WithTimeout(ctx, documentWait)
	defer cancel()
	for {
		v, err = s.replica.View(), fmt.Errorf("it does not have revision %s; see its log", id.Short())
		if e := v.Entry(id); e != nil {
			docs, err = v.DocumentsAt(e)
		}
		if err == nil || !clock.Pause(ctx, 20*time.Millisecond) {
			return v, docs, err
		}
	}
}

func (s *Shared) check(ctx context.Context, current *config.Config, v *cluster.View, docs map[string]string, p *cluster.Proposal) (verdict cluster.Verdict, err error) {
	for name := range s.progress.Load().failed { // An earlier fault does not block an unrelated change.
		setDocument(docs, name, appliedDocuments(current)[name])
	}
	origins := map[string]config.Position{}
	for name, text := range p.Documents {
		setDocument(docs, name, text)
	}
	for name, o := range p.Origins {
		origins[name] = config.Position(o)
	}
	next, err := current.WithShared(ctx, configOf("", cmp.Or(p.Trust, v.Trust), docs), origins, s.opt.Prober)
	if err != nil {
		return verdict, err
	}
	// A new definition must be free of all but advisory warnings, although srrd would start with it.
	// A change of the members only removes fence devices from the settings, so their faults must not hold it up.
	isNew := func(name string) bool {
		return p.Documents[name] != "" && (name != document.Settings || p.Trust == nil)
	}
	problems := slices.DeleteFunc(slices.Concat(next.Unvalidated, next.Warnings), func(x config.Problem) bool { return !isNew(x.Document) })
	verdict.Advice = problemTexts(slices.DeleteFunc(slices.Clone(problems), func(x config.Problem) bool { return !x.Advisory }))
	problems = slices.DeleteFunc(problems, func(x config.Problem) bool { return x.Advisory })
	for _, name := range slices.Sorted(maps.Keys(next.Shadowed)) {
		if isNew(name) && !p.Overridden {
			problems = append(problems, config.Problem{
				Position: next.Shadowed[name], Message: "this local definition overrides the shared " + name,
				Hint: "edit that file; or share it with srrctl config import, then delete it there and reload",
			})
		}
	}
	if len(problems) > 0 {
		return verdict, problems
	}
	plan, err := s.opt.Daemon.Plan(ctx, next)
	if err != nil {
		return verdict, err
	}
	err = s.host.InLoop(ctx, func() {
		for _, b := range plan.Blocked {
			_, changed := p.Documents[document.ServicePrefix+b.Service]
			if state, _ := s.host.Core().State(b.Service); changed && b.NeedsInactive() && state.Held() && !slices.Contains(verdict.Restarts, b.Service) {
				verdict.Restarts = append(verdict.Restarts, b.Service)
			}
		}
	})
	return verdict, err
}

// maxProblems bounds a refusal: one missing program may be named by a thousand services.
const maxProblems = 20

func problemTexts(ps config.Problems) (texts []string) {
	for i := range ps[:min(len(ps), maxProblems)] {
		texts = append(texts, ps[i].Error())
	}
	if more := len(ps) - maxProblems; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return texts
}
