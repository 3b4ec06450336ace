package config

import (
	"cmp"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"

	"srr/internal/agent/kinds"
	"srr/internal/agent/ocf"
	"srr/internal/medium"
	"srr/internal/service"
)

// parameter is the key of an OCF parameter in loader.at: map entries have no address.
type parameter struct {
	of   *ocf.Parameters
	name string
}

// parameters decodes OCF parameters. Values are kept out of messages and excerpts, which reach the journal.
func (d *decoder) parameters(n ast.Node, into *ocf.Parameters) {
	d.conceal(n)
	switch n.(type) {
	case *ast.MappingNode, *ast.MappingValueNode, *ast.NullNode:
	default:
		d.fail(n, "write {name: value, other: value}", "want a mapping (key: value)")
		return
	}
	pairs, _ := d.pairs(n, "")
	*into = ocf.Parameters{}
	for _, p := range pairs {
		if !ocf.ParameterName.MatchString(p.key) {
			d.fail(p.at, "write name: value, with a space after the colon", "this is not a parameter name")
		} else if value, ok := d.parameterValue(p); ok {
			(*into)[p.key], d.l.at[parameter{into, p.key}] = value, d.position(p.at)
		}
	}
}

// parameterValue keeps numbers and booleans as written, so that a mode of 0640 is preserved.
func (d *decoder) parameterValue(p pair) (string, bool) {
	switch p.value.(type) {
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode, *ast.InfinityNode, *ast.NanNode:
		return p.value.GetToken().Value, true
	case *ast.NullNode:
		d.fail(p.at, `give it a value, or "", or remove the key`, "the value is empty")
		return "", false
	}
	text, ok := stringOf(p.value)
	if !ok || strings.ContainsRune(text, 0) {
		d.fail(p.at, "put quotes around it", "want a text without NUL, a number, true or false")
		return "", false
	}
	return text, true
}

// conceal keeps the lines of a node out of excerpts.
func (d *decoder) conceal(n ast.Node) { ast.Walk(concealer{d}, n) }

type concealer struct{ *decoder }

func (c concealer) Visit(n ast.Node) ast.Visitor {
	if n != nil {
		c.l.concealed[Position{File: c.file, Line: c.position(n).Line}] = true
	}
	return c
}

// ocf checks the OCF keys as far as possible without the agent's metadata.
func (v *validator) ocf(s *ServiceSection, kind *kinds.Kind) {
	if v.has(&s.Parameters) && !kind.Parameters {
		v.failAt(v.where(&s.Parameters), "remove the key", "only %s has parameters", kinds.List("and", func(k *kinds.Kind) bool { return k.Parameters }))
	}
	switch at := v.where(&s.Instance); {
	case !v.has(&s.Instance):
	case s.OCF == "":
		v.failAt(at, "remove the key", "only ocf agents have an instance name")
	case !ocf.ValidInstance(s.Instance):
		v.failAt(at, "use letters, digits, _, ., : and -, and begin with a letter", "%q is not the name of an instance", Clip(s.Instance))
	default:
		v.warnOfSharedInstance(s)
	}
	if s.Promotable {
		v.promotable(s)
	}
	if ocf.Name(s.OCF).Storage() && !v.has(&s.Exclusion) {
		v.failAt(v.where(&s.OCF), "add exclusion: strict, or exclusion: convergent if several nodes may mount it",
			"%s mounts or activates storage, which simultaneous use by two nodes can corrupt", s.OCF)
	}
}

// warnOfSharedInstance finds another service whose agent would use the same state files, and so report and stop this one.
func (v *validator) warnOfSharedInstance(s *ServiceSection) {
	for _, name := range v.names {
		other := v.file.Services[name]
		sameAgent := other != s && other.OCF == s.OCF
		if sameAgent && cmp.Or(other.Instance, name) == s.Instance {
			v.warnAt(v.where(&s.Instance), "give each its own instance", "%s has the same agent and instance name, so the agent may confuse the two", name)
		}
	}
}

// promotable checks the requirements of the key promotable.
func (v *validator) promotable(s *ServiceSection) {
	switch at := v.where(&s.Promotable); {
	case s.OCF == "":
		v.failAt(at, "remove the key; if external software elects a leader, write check: {leader: true, …}", "only ocf agents can be promotable")
	case !v.has(&s.Exclusion):
		v.failAt(at, "add exclusion: strict, or exclusion: convergent if that does no harm", "a network partition would promote one instance on each side")
	case len(s.Addresses) > medium.MaxAddressesPromotable || len(s.DependsOn) > medium.MaxDependsPromotable:
		v.failAt(at, "move the rest to another service of its group", "a promotable service has at most %d addresses, and depends on at most %d others",
			medium.MaxAddressesPromotable, medium.MaxDependsPromotable)
	}
}

// reportOCF reports an error that was found with the agent's metadata.
func (l *loader) reportOCF(q *hostCheck, m *ocf.ConfigError) {
	at := q.at
	if p, ok := l.at[parameter{q.parameters, m.Parameter}]; ok {
		at = p
	}
	l.failAt(at, cmp.Or(didYouMean(m.Written, m.Known), m.Hint), "%s", m.What)
}

// applyAdvice fills unset keys with the values that the validated agent advises. They are not in the digest: nodes may
// have different versions of an agent.
func (l *loader) applyAdvice(s *Service, section *ServiceSection) {
	advice := s.Agent.Traits().Advice
	if advice == nil {
		return
	}
	a, t := advice(&s.Agent), &section.Timeouts
	take := func(into, key *time.Duration, advised time.Duration) {
		if !l.has(key) && advised != 0 {
			*into = advised
		}
	}
	take(&s.Timeout[service.Activate], &t.Activate, a.Timeout[service.Activate])
	take(&s.Timeout[service.Deactivate], &t.Deactivate, a.Timeout[service.Deactivate])
	take(&s.Timeout[service.Start], &t.Start, a.Timeout[service.Start])
	take(&s.Timeout[service.Stop], &t.Stop, a.Timeout[service.Stop])
	take(&s.Timeout[service.Reload], &t.Reload, a.Timeout[service.Reload])
	// A restart is a stop and a start, each of which is guaranteed half of the time.
	take(&s.Timeout[service.Restart], &t.Restart, 2*max(s.Timeout[service.Start], s.Timeout[service.Stop]))
	s.Primitives[service.Reload] = s.Primitives[service.Reload] && !a.NoReload
	if s.Check.Kind == CheckPrimitive {
		take(&s.Check.Timeout, &section.Check.Timeout, a.Timeout[service.Check])
		take(&s.Check.Interval, &section.Check.Interval, a.CheckInterval)
		s.Timeout[service.Check], s.CheckInterval = s.Check.Timeout, s.Check.Interval
	}
}
