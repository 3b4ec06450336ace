package config

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"srr/internal/agent/kinds"
	"srr/internal/config/sketch"
	"srr/internal/service"
)

// agents returns the kinds whose keys are set, and the field of the last one.
func (v *validator) agents(s *ServiceSection) (given []*kinds.Kind, last any) {
	for _, k := range kinds.All {
		if field := k.Value(&s.Keys); v.has(field) {
			given, last = append(given, k), field
		}
	}
	return given, last
}

// checkAgentKeys validates the agent keys. The Prober checks whether the files and units that they name exist.
func (v *validator) checkAgentKeys(s *ServiceSection) {
	given, last := v.agents(s)
	placesGroup := s.Group != "" && (s.Check.Standby || s.Check.Required)
	hasEffect := len(s.Addresses) > 0 || v.has(&s.Hooks) || v.has(&s.DNSUpdate) || v.has(&s.Publish) || placesGroup
	switch {
	case len(given) > 1:
		v.failAt(v.where(last), "keep one", "a service has one agent, not both %s and %s", given[0].Key, given[1].Key)
		return
	case len(given) == 1:
		v.agentValue(last, given[0], s)
	case !hasEffect && !v.partial[&s.Addresses] && !v.partial[s]:
		v.failAt(v.where(s), "give it addresses, or one of "+kinds.List("and", nil),
			"the service has neither an address nor anything to run")
		return
	}
	if v.has(&s.Publish) {
		v.program(&s.Publish, s.Publish)
	}
	if v.has(&s.Preflight) {
		v.program(&s.Preflight, s.Preflight)
	}
	v.checkComparedFiles(s)
	kind := append(given, &kinds.Kind{})[0]
	v.ocf(s, kind)
	hasPIDFile := func(k *kinds.Kind) bool { return k.Scripts || k.PIDFile }
	if v.has(&s.PIDFile) && !hasPIDFile(kind) {
		v.failAt(v.where(&s.PIDFile), "remove the key", "only %s have a pid-file", kinds.List("and", hasPIDFile))
	}
	if v.has(&s.Primitives) {
		v.checkPrimitives(s, kind)
	}
}

// agentValue validates the value of an agent's key.
func (v *validator) agentValue(field any, k *kinds.Kind, s *ServiceSection) {
	if command, ok := field.(*[]string); ok {
		v.program(command, *command)
	}
	if k.Refuse == nil {
		return
	}
	if what, hint := k.Refuse(&s.Keys); what != "" {
		if text, ok := field.(*string); ok {
			shown := *text
			if name, _, more := strings.Cut(shown, " "); more && k.Parameters { // parameters in crm syntax
				shown, hint = name+" …", "write parameters: {name: value} on a separate line"
				v.concealed[Position{File: v.where(field).File, Line: v.where(field).Line}] = true
			}
			what = fmt.Sprintf("%q is %s", Clip(shown), what)
		}
		v.failAt(v.where(field), hint, "%s", what)
	}
}

// program requires the first word of a command to be an absolute path.
func (v *validator) program(field *[]string, words []string) {
	switch {
	case len(words) == 0 && v.partial[field]: // reported already
	case len(words) == 0:
		v.failAt(v.where(field), "write [/path/to/program, argument]", "the command is empty")
	default:
		if what, hint := ProgramRefusal(words[0]); what != "" {
			v.failAt(v.where(&words[0], field), hint, "%s", what)
		}
	}
}

// ProgramRefusal returns why the first word of a command is invalid, and a hint; "" if it is valid.
func ProgramRefusal(word string) (what, hint string) {
	if filepath.IsAbs(word) && filepath.Clean(word) == word {
		return "", ""
	}
	hint = "the command is run without a shell, and PATH is not searched"
	list := strings.Fields(word)
	if len(list) == 0 {
		return fmt.Sprintf("%q is not an absolute path", Clip(word)), hint
	}
	if path, err := exec.LookPath(list[0]); err == nil && filepath.IsAbs(path) {
		hint, list[0] = "write "+path, path
	}
	if len(list) > 1 {
		hint = elements(list)
	}
	return fmt.Sprintf("%q is not an absolute path", Clip(word)), hint
}

// elements returns the hint for a command that was written as a single string.
func elements(list []string) string {
	return "write each argument as a separate list element: " + sketch.List(list)
}

// splitListString splits a list that was written as one string: a command, or comma-separated names or addresses, as
// templates produce them.
func splitListString(text string) []string {
	if !strings.HasPrefix(text, "/") {
		text = strings.ReplaceAll(text, ",", " ")
	}
	if list, err := sketch.SplitCommand(text); err == nil && len(list) > 0 {
		return list
	}
	return []string{text}
}

// missingHint returns the hint for a command whose program does not exist.
func missingHint(command []string) string {
	if len(command) != 1 || !strings.Contains(command[0], " ") {
		return "create it, or correct the path"
	}
	return elements(strings.Fields(command[0]))
}

func (v *validator) checkPrimitives(s *ServiceSection, kind *kinds.Kind) {
	at := v.where(&s.Primitives)
	if !kind.Selectable {
		v.failAt(at, "remove the key", "only %s supports the key primitives", kinds.List("and", func(k *kinds.Kind) bool { return k.Selectable }))
		return
	}
	for _, must := range []string{"start", "stop"} {
		if !slices.Contains(s.Primitives, must) {
			v.failAt(at, "add "+must, "every agent must implement %s", must)
		}
	}
}

func (v *validator) agent(name string, s *ServiceSection) kinds.Spec {
	given, _ := v.agents(s)
	spec := kinds.NewSpec(name, append(given, nil)[0], s.Keys)
	if o := s.PerNode[v.node]; o != nil {
		spec.NodeParameters = o.section.Parameters
	}
	spec.Fenced = spec.Unit != "" && v.leased(s)
	if spec.Traits().Engine {
		spec.Cluster, spec.Fenced, spec.Resource = v.file.Cluster, v.leased(s), len(s.Addresses) == 0
	}
	return spec
}

// byEngine reports whether the service is run by an external engine, which may be unresponsive.
func (v *validator) byEngine(s *ServiceSection) bool {
	given, _ := v.agents(s)
	return len(given) > 0 && given[0].Engine
}

func (s *ServiceSection) timeouts() (t [service.NumPrimitives]time.Duration) {
	t[service.Activate] = s.Timeouts.Activate
	t[service.Deactivate] = s.Timeouts.Deactivate
	t[service.Start] = s.Timeouts.Start
	t[service.Stop] = s.Timeouts.Stop
	t[service.Reload] = s.Timeouts.Reload
	t[service.Restart] = s.Timeouts.Restart
	t[service.Join] = s.Timeouts.Join
	t[service.Leave] = s.Timeouts.Leave
	t[service.Failed] = s.Timeouts.Failed
	t[service.Status] = s.Timeouts.Status
	t[service.Check] = s.Check.Timeout
	t[service.Publish] = s.Timeouts.Publish
	return t
}

// agentChecks returns the host checks for all agents, health check commands and publish programs.
func (l *loader) agentChecks(c *Config, f *File, prober Prober) (out []hostCheck) {
	units := indexUnits(c.Services)
	for i := range c.Services {
		s := &c.Services[i]
		section := f.Services[s.Name]
		if l.broken[section] {
			continue
		}
		need := func(q hostCheck) {
			q.service = s.Name
			out = append(out, q)
		}
		if s.Agent.Kind != "" {
			need(l.agentCheck(s, section, prober, units))
		}
		if s.Check.Kind == CheckCommand {
			need(programCheck(prober, l.where(&section.Check.Command, section), s.Check.Command, required))
		}
		if len(s.Publish) > 0 {
			need(programCheck(prober, l.where(&section.Publish, section), s.Publish, required))
		}
	}
	return out
}

// agentCheck returns the host check of a service's agent and of its timeouts.
func (l *loader) agentCheck(s *Service, section *ServiceSection, prober Prober, units unitIndex) hostCheck {
	spec := s.Agent
	foreign := units.foreignTo(s)
	exam, inherited := l.examinationOf(s, foreign)
	spec.ForeignUnit = exam.recordOwners(foreign)
	timeouts := l.where(&section.Timeouts, section)
	check := func(ctx context.Context) error {
		err := prober.CheckAgent(ctx, spec)
		for _, h := range s.ShortTimeouts(ctx, prober) {
			h.at = timeouts
			err = errors.Join(err, h)
		}
		return err
	}
	q := hostCheck{
		at:         l.where(s.Agent.Traits().Value(&section.Keys), section),
		policy:     required,
		missing:    missingHint(s.Agent.Run),
		parameters: &section.Parameters,
		run:        func(ctx context.Context) error { return errors.Join(exam.run(ctx, check), units.shared(s)) },
	}
	if section.mirrored() { // A node with a dead disk still votes, and one without nbd keeps its replica.
		q.policy = advisory
	}
	finished, _ := exam.state()
	q.postponed = inherited && !finished && q.policy == required
	if s.Agent.Traits().Advice != nil {
		q.advise = func(s *Service) { l.applyAdvice(s, section) }
	}
	return q
}
