package daemontest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"srr/internal/platform/platformtest"
)

// changes change definitions.
var changes = []*verb{
	{name: "edit", applies: isShared, lacks: lacksChange, ofService: true, do: edit(switchProgram)},
	{
		name:         "bad-edit",
		applies:      isShared,
		isLatent:     true,
		ofService:    true,
		onAllServers: true,
		do:           applyFailingProgram,
		repair:       rollBack,
	},
	{
		name:      "edit-exclusion",
		applies:   func(f Features) bool { return f.Shared && f.Voters != NoVoters },
		lacks:     lacksChange,
		ofService: true,
		do:        edit(func(svc *service) { svc.strict = !svc.strict }),
	},
	{name: "rename", applies: isShared, lacks: lacksChange, ofService: true, do: rename},
	{name: "add-service", applies: func(f Features) bool { return !f.Shared }, do: addService, repair: removeAddedService},
}

// edit changes a shared definition.
func edit(change func(*service)) func(*step) {
	return func(s *step) { s.redefine(change) }
}

// redefine returns the exit code of config apply.
func (s *step) redefine(change func(*service)) (code int) {
	next := *s.service
	change(&next)
	return s.commit(next.definition, "apply", s.site.definitionsFile(s.node, &next))
}

// commit runs a config command that leads to a definition. A refusal leaves the definition as it was.
func (s *step) commit(next definition, args ...string) (code int) {
	defer s.judge.redefine(s, next)()
	before := s.site.latestRevision()
	s.srrctl(slices.Concat([]string{"config"}, args, []string{"--yes"})...)
	if s.code == exitUnreachable && s.site.latestRevision() > before {
		s.code = exitDegraded // srrctl has lost its server after the commit, and so has not seen the result
	}
	return s.code
}

// latestRevision returns the highest number of a revision that a running server has.
func (s *site) latestRevision() (number uint64) {
	for _, m := range s.servers {
		ctx, cancel := context.WithTimeout(s.T.Context(), time.Millisecond) // A stalled server must not delay the schedule.
		snapshot, err := m.API.Snapshot(ctx)
		cancel()
		if err == nil && snapshot.Shared != nil {
			number = max(number, snapshot.Shared.Revision.Number)
		}
	}
	return number
}

func rename(s *step) {
	next := s.service.definition
	next.name = s.service.id
	if s.service.name == s.service.id {
		next.name += renamedSuffix
	}
	s.commit(next, "rename", s.service.name, next.name)
}

// rollBack returns to the definition from before the step, or corrects the program if more than that has changed since.
func rollBack(s *step) {
	failing := s.former
	failing.program = platformtest.FailingProgram
	if s.service.definition == failing {
		s.commit(s.former, "rollback", fmt.Sprint(s.revision), s.service.name)
	} else {
		s.redefine(switchProgram)
	}
	s.unrepaired = s.service.program == platformtest.FailingProgram
}

func switchProgram(svc *service) {
	if svc.program == programs[0] {
		svc.program = programs[1]
	} else {
		svc.program = programs[0]
	}
}

// applyFailingProgram commits a valid definition that starts nowhere.
func applyFailingProgram(s *step) {
	s.former = s.service.definition
	if snapshot, err := s.node.API.Snapshot(s.site.T.Context()); err == nil && snapshot.Shared != nil {
		s.revision = snapshot.Shared.Revision.Number
	}
	began := time.Now()
	code := s.redefine(func(svc *service) { svc.program = platformtest.FailingProgram })
	took := time.Since(began)
	isReportedInTime := code == exitDegraded && took <= s.site.SettleTime()
	if s.undisturbed && !isReportedInTime {
		text := fmt.Sprintf("config apply exits with %d after %s, want the outage reported within %s", code, took, s.site.SettleTime())
		s.judge.report(WrongResponse, s.service.id, text)
	}
}

// addedService is defined on one server only. It has no address, so the client does not judge it.
const addedService = "added"

// addService adds a service to a local file, and uses its name as soon as the reload has returned.
func addService(s *step) {
	definition := fmt.Sprintf("  %s: {exec: %s}\n", addedService, programs[0])
	s.site.write(s.node.ConfigPath(), s.site.mainFile(s.node)+definition)
	s.srrctl("reload-config")
	if s.isRefused() {
		s.site.write(s.node.ConfigPath(), s.site.mainFile(s.node))
		return
	}
	output, code := s.node.Srrctl("activate", addedService)
	if s.undisturbed && code != 0 {
		s.judge.report(WrongResponse, "", fmt.Sprintf("activate exits with %d directly after the reload, want 0: %s", code, output))
	}
}

// removeAddedService keeps the definition for as long as the service runs.
func removeAddedService(s *step) {
	const inactiveAfter = 8 * time.Second
	s.node.Srrctl("deactivate", addedService)
	time.Sleep(inactiveAfter)
	s.unrepaired = !s.node.Running() || s.node.Host.Runs(addedService)
	if s.unrepaired {
		return
	}
	s.site.write(s.node.ConfigPath(), s.site.mainFile(s.node))
	s.srrctl("reload-config")
}
