package daemontest

import (
	"fmt"
	"time"

	"srr/internal/platform/platformtest"
)

// This file has the steps that change definitions.

// edit changes a shared definition.
func edit(change func(*service)) func(*step) {
	return func(s *step) { s.redefine(change) }
}

// redefine returns the exit code of config apply. A refusal leaves the definition as it was.
func (s *step) redefine(change func(*service)) (code int) {
	next := *s.service
	change(&next)
	output, code := s.site.apply(s.node, &next)
	s.noteResult(output, code)
	if !s.refused {
		s.judge.redefine(s.service, next)
	}
	return code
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
	began := time.Now()
	code := s.redefine(func(svc *service) { svc.program = platformtest.FailingProgram })
	took := time.Since(began)
	isReportedInTime := code == exitDegraded && took <= s.site.Bound()
	if s.undisturbed && !isReportedInTime {
		text := fmt.Sprintf("config apply exits with %d after %s, want the outage reported within %s", code, took, s.site.Bound())
		s.judge.report(WrongResponse, s.service.name, text)
	}
}

// addedService is defined on one server only. It has no address, so the client does not judge it.
const addedService = "added"

// addService adds a service to a local file, and uses its name as soon as the reload has returned.
func addService(s *step) {
	definition := fmt.Sprintf("  %s: {exec: %s}\n", addedService, programs[0])
	s.site.write(s.node.ConfigPath(), s.site.mainFile(s.node)+definition)
	if _, code := s.node.Srrctl("reload-config"); code != 0 {
		return
	}
	output, code := s.node.Srrctl("activate", addedService)
	if s.undisturbed && code != 0 {
		s.judge.report(WrongResponse, "", fmt.Sprintf("activate exits with %d directly after the reload, want 0: %s", code, output))
	}
}

func removeAddedService(s *step) {
	s.site.write(s.node.ConfigPath(), s.site.mainFile(s.node))
	s.srrctl("reload-config")
}
