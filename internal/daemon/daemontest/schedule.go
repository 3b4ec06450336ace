package daemontest

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Schedule is a cluster, and the faults and commands that it goes through. A step is one of:
//
//	VERB NODE [SERVICE]  a fault, a command or a procedure; see verbs
//	repair VERB          its repair, or the opposite command
//	wait DURATION
//	recover              repairs everything, and follows the advice of status
//	after DURATION STEP  a fault or a command that begins so long after the next step, while that may still be in progress
//
// NODE is a name, "@SERVICE" for a server that runs the service, or "!SERVICE" for one that does not. A step is skipped
// if its node does not run srrd or has a hung disk, and most steps if it is in maintenance mode.
// What is outstanding at the end is repaired.
type Schedule struct {
	Features Features
	Steps    []string
	// recordMargin is by how much a recorded duration may differ from the client's; 0: WrongRecord is not judged.
	recordMargin time.Duration
	// isKnown selects the violations after which the schedule continues; nil: none.
	isKnown func(*judge, *Violation) bool
	// count is called for each violation of the countedRules while several faults are in force; nil: nobody counts.
	count func(Rule)
}

const (
	activeRole  = "@"
	standbyRole = "!"
)

// String returns the arguments of the test helper written.
func (s Schedule) String() string {
	return fmt.Sprintf("%s,\n%q", s.Features, strings.Join(s.Steps, "; "))
}

// step is a verb with its arguments.
type step struct {
	*verb
	site    *site
	player  *player
	judge   *judge
	node    *member
	service *service // nil unless the verb has one

	// active lists the services that the node ran at that time.
	active []*observed
	// undisturbed means that all services were served, and that all earlier steps had ended for the SettleTime.
	undisturbed bool
	code        int  // the exit code of its last command
	unrepaired  bool // its repair has failed, and is to be repeated

	// The judge's lock guards these.
	beganAt, doneAt time.Time
	repairedAt      time.Time // zero: it is outstanding
	hasSucceeded    bool
	failsStart      bool               // it has crashed a program that was starting
	isTakenBack     bool               // its repair has begun
	sawOutage       map[*observed]bool // while it was outstanding
	ineffective     periods[*observed]

	// former and revision are what a rollback of the step returns to.
	former   definition
	revision uint64
}

// The exit codes of srrctl for a command that has changed nothing.
const (
	exitUsage       = 2
	exitUnreachable = 3
	exitRefused     = 4
)

// exitDegraded is the exit code of srrctl for a change that was committed and has caused an outage.
const exitDegraded = 5

func (s *step) isRefused() bool { return s.code == exitUnreachable || s.code == exitRefused }

func (s *step) srrctl(args ...string) { s.noteResult(s.node.Srrctl(args...)) }

func (s *step) noteResult(output string, code int) {
	if code == exitUsage {
		s.site.T.Fatalf("%s is a usage error, want a valid command: %s", s.name, output)
	}
	s.code = code
	s.site.logf("exit code %d: %s", code, strings.TrimSpace(output))
}

const clockFormat = "15:04:05.000"

func (s *site) logf(format string, args ...any) { s.logAt(time.Now(), fmt.Sprintf(format, args...)) }

func (s *site) logAt(t time.Time, text string) {
	fmt.Fprintf(s.T.Output(), "%s === %s\n", t.Format(clockFormat), text)
}

// player plays one Schedule.
type player struct {
	*site
	judge       *judge
	verbs       []*verb
	outstanding []*step
	isStuck     bool     // a known fault has made green unreachable
	delayed     []string // the step "after" that accompanies the next one
}

// Play sets a cluster up, plays the steps, repairs everything, and follows the advice of status. It returns the first
// violation of a rule, or nil. It must be called under Run.
func Play(t testing.TB, s Schedule) *Violation {
	p := &player{site: newSite(t, s.Features), verbs: verbs}
	if !s.Features.Routed {
		p.addLANClient()
	}
	p.judge = newJudge(p.site, s.isKnown)
	p.judge.count = s.count
	p.setUp()
	began := time.Now()
	defer p.judge.begin()()
	for _, line := range s.Steps {
		if p.judge.verdict() == nil {
			p.play(strings.Fields(line))
		}
	}
	p.recover()
	if s.recordMargin > 0 {
		p.judge.checkJournals(began, s.recordMargin)
	}
	v := p.judge.verdict()
	if v != nil && v.Service != "" {
		p.explain(p.service(v.Service))
	}
	return v
}

// explain logs what each server says about a service.
func (p *player) explain(svc *service) {
	for _, m := range p.servers {
		output, _ := m.Srrctl("explain", svc.name)
		p.logf("explain on %s: %s", m.name, output)
	}
}

func (p *player) play(words []string) {
	switch words[0] {
	case "wait":
		p.wait(p.duration(words[1]))
	case "recover":
		p.recover()
	case "after":
		p.delayed = words[1:]
	case "repair":
		v := p.verb(words[1])
		if at := slices.IndexFunc(p.outstanding, func(s *step) bool { return s.verb == v }); at >= 0 {
			p.repair(p.outstanding[at])
		}
	default:
		join := p.injectDelayed()
		p.inject(words)
		join()
	}
}

func (p *player) duration(word string) time.Duration {
	d, err := time.ParseDuration(word)
	p.must(err)
	return d
}

// injectDelayed begins the pending step "after", on the node that has its role now. The result waits for its end.
func (p *player) injectDelayed() (join func()) {
	words := p.delayed
	p.delayed = nil
	if words == nil {
		return func() {}
	}
	delay := p.duration(words[0])
	if m := p.resolve(words[2]); m != nil {
		words[2] = m.name
	}
	second := &player{site: p.site, judge: p.judge, verbs: p.verbs}
	var running sync.WaitGroup
	running.Go(func() {
		second.wait(delay)
		second.inject(words[1:])
	})
	return func() {
		running.Wait()
		p.outstanding = append(p.outstanding, second.outstanding...)
	}
}

// wait ends early after a violation.
func (p *player) wait(d time.Duration) {
	select {
	case <-time.After(d):
	case <-p.judge.violated:
	}
}

func (p *player) verb(name string) *verb {
	at := slices.IndexFunc(p.verbs, func(v *verb) bool { return v.name == name && v.appliesTo(p.Features) })
	if at < 0 {
		p.T.Fatalf("%q is no verb for %s, want one of verbs that applies", name, p.Features)
	}
	return p.verbs[at]
}

// inject returns nil if the step is skipped.
func (p *player) inject(words []string) *step {
	s := &step{verb: p.verb(words[0]), site: p.site, player: p, judge: p.judge, node: p.resolve(words[1])}
	s.sawOutage = map[*observed]bool{}
	s.ineffective = periods[*observed]{}
	s.undisturbed = p.judge.isUndisturbed()
	isAvailable := s.node != nil && s.node.Running() && !p.judge.has(s.node, "disk-hang", "pause", "short-pause")
	isSpared := !s.restartsDaemon && !s.is("die", "rolling-upgrade") && p.judge.has(s.node, "maintenance")
	lacksCalm := s.needsCalm && !s.undisturbed
	if !isAvailable || isSpared || lacksCalm || p.judge.verdict() != nil {
		p.logf("skipped: %s", strings.Join(words, " "))
		return nil
	}
	if s.ofService {
		s.service = p.service(words[2])
		if s.service.isProxy() && !s.ofProxy {
			p.T.Fatalf("the step %q names the proxy, want a service with an agent", words)
		}
	}
	p.logf("%s %s %s", s.name, s.node.name, strings.Join(words[2:], " "))
	p.judge.beginStep(s)
	s.do(s)
	p.judge.noteDone(s)
	if s.repair == nil || s.isRefused() {
		p.judge.endStep(s)
	} else {
		p.outstanding = append(p.outstanding, s)
	}
	return s
}

// resolve returns nil if no server has the role.
func (p *player) resolve(node string) *member {
	if !strings.ContainsAny(node, activeRole+standbyRole) && p.member(node) == nil {
		p.T.Fatalf("the node %q is unknown, want a member or a role", node)
	}
	for _, m := range p.members() {
		isActive := strings.HasPrefix(node, activeRole) && p.service(node[1:]).runsOn(m.Host)
		isStandby := strings.HasPrefix(node, standbyRole) && !p.service(node[1:]).runsOn(m.Host) && m != p.witness
		if m.name == node || isActive || isStandby {
			return m
		}
	}
	return nil
}

// repair stays outstanding if it is a command that srrd has not taken, or if it has failed.
func (p *player) repair(s *step) {
	p.logf("repair %s %s", s.name, s.node.name)
	p.judge.takeBack(s)
	s.unrepaired = false
	s.repair(s)
	isNotTaken := s.isRefused() && !s.node.Running()
	if isNotTaken || s.unrepaired {
		return
	}
	p.judge.endStep(s)
	p.outstanding = slices.DeleteFunc(p.outstanding, func(other *step) bool { return other == s })
}

func (p *player) recover() {
	p.repairAll()
	if !p.isStuck {
		p.followAdvice()
	}
}

// repairAll repairs the faults, powers the fenced hosts on, and then takes the remaining commands back.
func (p *player) repairAll() {
	for range maxOutstanding + 1 {
		for _, s := range slices.Clone(p.outstanding) {
			if p.judge.verdict() == nil {
				p.repair(s)
				p.wait(p.SettleTime())
			}
		}
		for _, m := range p.members() {
			if p.judge.verdict() == nil && !m.Running() && !m.erased {
				p.logf("power on %s", m.name)
				p.judge.beginRepair()
				powerOn(&step{site: p.site, node: m})
				p.wait(p.SettleTime())
			}
		}
	}
}
