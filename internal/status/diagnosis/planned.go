package diagnosis

import (
	"slices"

	"srr/internal/api"
)

// PlannedHeadline says why services that are not served are not critical, with the cause if they have the same. It
// returns "" if no interruption is planned.
func PlannedHeadline(s *api.Snapshot) string {
	var names, causes []string
	for i := range s.Services {
		if svc := &s.Services[i]; svc.HasPlannedInterruption() {
			names = append(names, svc.Name)
			causes = append(causes, svc.Interruption.Cause)
		}
	}
	if len(names) == 0 || Blind(s) {
		return ""
	}
	text := "Planned interruption of " + someOf(names)
	if len(slices.Compact(causes)) == 1 {
		return join(text, causes[0])
	}
	return text
}
