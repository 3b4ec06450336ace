package journey

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"srr/internal/base/tolerance"
	"srr/lab/ledger"
	"srr/lab/manual"
)

// pageMirror matches the definition of a mirror, up to its closing brace.
var pageMirror = regexp.MustCompile(`mirror: \{[^}]*`)

// setTakeover gives all mirrors in the steps of a page takeover: fast, if the options ask for it.
func (o Options) setTakeover(sections []manual.Section) error {
	if !o.FastTakeover {
		return nil
	}
	found := false
	for _, section := range sections {
		for i, step := range section.Steps {
			found = found || pageMirror.MatchString(step.Text)
			section.Steps[i].Text = pageMirror.ReplaceAllString(step.Text, "${0}, takeover: fast")
		}
	}
	if !found {
		return fmt.Errorf("no step of the tutorial matches %s: restore it, or change the journey", pageMirror)
	}
	return nil
}

// isolation is the period in which takeover: fast lets a primary run beside its successor: from the moment when it is
// cut off until its lease has ended.
type isolation struct {
	node        string
	from, until time.Duration
}

func (p *postgres) lease() time.Duration {
	return tolerance.LeaseFor(p.tolerance, tolerance.ProposedStopTime)
}

// isolated runs tasks while the primary is cut off from the other voters.
func (p *postgres) isolated(primary string, voters []string, during ...task) task {
	return func(ctx context.Context) error {
		from := ledger.Now()
		record := func(context.Context) error {
			if p.FastTakeover {
				p.isolations = append(p.isolations, isolation{node: primary, from: from, until: ledger.Now() + p.lease()})
			}
			return nil
		}
		return p.partitioned(primary, voters, slices.Concat([]task{record}, during)...)(ctx)
	}
}

// withoutIsolations shortens each run that has ended during an isolation of its node to the start of that isolation.
// A run that outlasts the lease keeps its length.
func withoutIsolations(runs ledger.History, isolations []isolation) ledger.History {
	runs = slices.Clone(runs)
	for i, run := range runs {
		for _, cut := range isolations {
			endsDuring := cut.from < run.Last && run.Last <= cut.until
			if run.Node == cut.node && run.First <= cut.from && endsDuring {
				runs[i].Last = cut.from
			}
		}
	}
	return runs
}
