package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/drift"
)

// DriftAdvice is the remedy for DriftNotes.
const DriftAdvice = `make the files the same, or exclude one with files: ["!PATH"]; any other is then a warning`

// driftProblems returns one warning for each service that has the key files, and findings.
func (v *view) driftProblems() (all []finding) {
	for i := range v.Drift {
		d := &v.Drift[i]
		if !d.Declared {
			continue
		}
		code := alarm.FilesUnchecked
		if slices.ContainsFunc(d.Findings, func(f api.DriftFinding) bool { return f.Kind != drift.Unchecked }) {
			code = alarm.FilesDiffer
		}
		f := found(code, aboutService(d.Service), describeDrift(d)).since(d.Since)
		f.Planned = !d.Lasting
		all = append(all, f)
	}
	return all
}

// DriftNotes describes the findings of the services without the key files, one line for each. They are no problems.
func DriftNotes(s *api.Snapshot) (notes []string) {
	for i := range s.Drift {
		if d := &s.Drift[i]; !d.Declared {
			notes = append(notes, d.Service+": "+describeDrift(d))
		}
	}
	return notes
}

func describeDrift(d *api.Drift) string {
	const shown = 3
	var texts []string
	for _, f := range d.Findings[:min(len(d.Findings), shown)] {
		texts = append(texts, f.Text)
	}
	if d.Total > shown {
		texts = append(texts, fmt.Sprintf("and %d more (srrctl show %s)", d.Total-shown, d.Service))
	}
	return strings.Join(texts, "; ")
}
