package shared

import (
	"context"
	"errors"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/daemon/subsystem"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

const (
	stepPoll = 250 * time.Millisecond
	// stepRetry follows a command or a commit that has failed.
	stepRetry = 2 * time.Second
	// stepPatience is how long a step waits before it raises the alarm.
	stepPatience = 30 * time.Second
	// votePatience replaces it while a removal waits for a voter. It outlasts a snapshot's lag and a restart of srrd.
	votePatience = 5 * time.Second
	// idleDelay is how long the voters must differ from the trust, since a snapshot lags behind a change.
	idleDelay = 2 * time.Second
)

// stepper carries out the steps of a membership change for which this server is responsible.
type stepper struct {
	*Shared
	step     history.Step  // the current one; zero: none
	since    time.Duration // when it last made progress
	executed bool          // only its commit remains
	drain    ownDrain
	alarm    string
	// relocationFault is why the last attempt to give the voters their new addresses has failed.
	relocationFault string
}

func (s *Shared) runSteps(ctx context.Context) {
	r := &stepper{Shared: s}
	for pause := stepPoll; clock.Pause(ctx, pause); {
		text := ""
		pause = time.Second
		if v := s.view(); v != nil && !v.Removed && v.Documents != nil && s.host.Snapshot() != nil {
			text, pause = r.pass(ctx, v)
		}
		if text != r.alarm && ctx.Err() == nil {
			r.alarm = text
			s.host.Raise(&s.alarms, string(alarm.Membership), api.NewAlarm(alarm.Membership, api.Alarm{Text: text}))
		}
	}
}

// pass returns the text of the alarm, and the time until the next pass.
func (r *stepper) pass(ctx context.Context, v *sharedconfig.View) (text string, pause time.Duration) {
	x, now, step := r.situation(ctx, v), r.host.SinceBoot(), history.Step{}
	r.observeRevocations(ctx, v)
	if len(v.Trust.Steps) > 0 {
		step = v.Trust.Steps[0]
	}
	if step != r.step || r.since == 0 {
		r.step, r.since, r.executed = step, now, false
		r.drain = ownDrain{}
	}
	if fault := x.addressFault(); fault != "" {
		return fault, time.Second
	}
	if r.removal.isCanceled(x) {
		return r.cancelRemoval(ctx, x.self)
	}
	if len(v.Trust.Steps) == 0 {
		return r.idle(ctx, x, now), time.Second
	}
	if r.exchanging.Load() {
		return "", stepPoll
	}
	a := action{done: true}
	if step.Kind == stepDrain && step.Node == x.self {
		a = r.drain.decide(now, x, step)
	} else if !r.executed {
		a = x.decide(step)
	}
	pause = stepPoll
	if a.mirror != nil { // The snapshot must show the result before the next decision.
		pause = stepRetry
	}
	if err := r.execute(ctx, a); err != nil {
		pause, a.waits = stepRetry, failureText(err)
		if a.mirror != nil && a.mirror.Do == api.MirrorAdd && needsOverwrite(err) {
			// The command comes first, since the other servers show only the beginning of an alarm.
			a.operator = "to erase its device, run srrctl " + a.mirror.CommandLine() + " --overwrite on " + x.self + "; " + a.waits
		}
	}
	switch {
	case a.operator != "":
		return "cannot " + describeStep(step) + ": " + a.operator, pause
	case a.waits == "" && a.neededVote == "":
		r.since = now
	case a.neededVote != "" && now-r.since >= votePatience:
		const remedy = "; bring the missing voter back, replace it, or cancel with srrctl undrain "
		return "cannot remove " + step.Node + " yet: " + a.neededVote + remedy + step.Node, pause
	case now-r.since >= stepPatience:
		return "cannot " + describeStep(step) + " yet: " + a.waits, pause
	}
	return "", pause
}

// cancelRemoval returns the same as pass.
func (r *stepper) cancelRemoval(ctx context.Context, self string) (text string, pause time.Duration) {
	if _, err := r.CancelRemoval(ctx, self); err != nil {
		return self + " was undrained, but " + failureText(err), stepRetry
	}
	r.removal.hasBegun.Store(false)
	return "", stepPoll
}

func needsOverwrite(err error) bool {
	refusal, ok := errors.AsType[*api.Refusal](err)
	return ok && refusal.NeedsOverwrite
}

func failureText(err error) string {
	if refusal, ok := errors.AsType[*api.Refusal](err); ok {
		return strings.TrimSuffix(strings.Join(append(append([]string{refusal.Text}, refusal.List...), refusal.Advice), "; "), "; ")
	}
	return subsystem.ErrorText(err)
}

func (r *stepper) execute(ctx context.Context, a action) (err error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	switch {
	case a.voters != nil:
		_, err = r.opt.Admin.ChangeVoters(ctx, *a.voters)
	case a.mirror != nil:
		_, err = r.opt.Admin.ChangeMirror(ctx, *a.mirror)
	case a.verb == api.Drain:
		c := api.Command{Verb: api.Drain, Author: author, Reason: "the node leaves the cluster"}
		c.ForRemoval = true
		_, err = r.opt.Daemon.Do(ctx, c)
	case a.verb == api.Undrain:
		_, err = r.opt.Daemon.Do(ctx, api.Command{Verb: api.Undrain, Author: author})
	}
	if err != nil || !a.done {
		return err
	}
	r.executed = a.voters != nil || a.mirror != nil || r.executed
	_, err = r.commitOwn(ctx, func(x *situation) (*plan, error) {
		if len(x.trust.Steps) == 0 || x.trust.Steps[0] != r.step {
			return nil, nil
		}
		if x.whyVoteIsNeeded(r.step) != "" { // The commit has just contacted all members, so it notices a loss first.
			return nil, nil
		}
		return x.planFinished()
	})
	return err
}

func (r *stepper) idle(ctx context.Context, x *situation, now time.Duration) (alarm string) {
	p, relocation := x.planIdle(), x.relocation()
	switch {
	case p == nil && relocation == nil:
		r.since = now
	case now-r.since < idleDelay:
	case p == nil:
		r.relocationFault = ""
		if err := r.execute(ctx, action{voters: relocation}); err != nil {
			r.relocationFault = "a voter cannot be reached at its new address; add that to its host, or correct it with srrctl node address NAME=ADDRESS: " + subsystem.ErrorText(err)
		}
		r.since = r.host.SinceBoot()
	default:
		r.since = now
		if _, err := r.commitOwn(ctx, func(x *situation) (*plan, error) { return x.planIdle(), nil }); err != nil {
			r.host.Log.Debug("cannot record the voters; retrying", "err", err)
		}
	}
	if relocation != nil {
		return r.relocationFault
	}
	if command := x.regrowCommand(); command != "" {
		return "the quorum has only one voter, whose loss stops every strict service; run " + command
	}
	seat := x.emptySeat()
	if seat == "" || x.spare("") != "" {
		return ""
	}
	text := "the voter " + seat + " is no longer a member, so the quorum tolerates one failure less; " + x.seatAdvice(x.trust, seat)
	if x.mayDissolve(x.trust) {
		text += "; or, since no service is strict, dissolve the voters with srrctl node remove " + seat
	}
	return text
}

// commitOwn commits a consequence of an earlier command, with the servers that were declared down for that.
func (s *Shared) commitOwn(ctx context.Context, next func(*situation) (*plan, error)) (*sharedconfig.Result, error) {
	s.replica.Sync(ctx)
	v := s.view()
	if v == nil {
		return nil, sharedconfig.ErrNotShared
	}
	q := sharedconfig.Request{Down: s.situation(ctx, v).stillDown(v.Trust.Down)}
	return s.replica.Commit(ctx, q, func(v *sharedconfig.View) (*sharedconfig.Change, error) {
		// Without the operator's statement for this commit, it abandons no definitions.
		return s.build(ctx, v, nil, &api.SharedResult{}, func(_ *sharedconfig.View, x *situation, _ *api.SharedResult) (*sharedconfig.Change, error) {
			p, err := next(x)
			if err != nil || p == nil {
				return nil, err
			}
			return p.change, nil
		})
	})
}
