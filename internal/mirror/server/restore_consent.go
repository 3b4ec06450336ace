package server

import (
	"context"
	"errors"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/mirror"
)

// This file has what srrd and the mirror process exchange about a restore. Only srrd can change the voters' record.

// Consent lets the holder of a token restore the replica of this node once. It is never stored, and so ends with srrd.
type Consent struct {
	Key     string // the token's fingerprint; empty: there is no consent
	Expires int64  // until when a connection is admitted, in seconds since 1970
	// Epoch is that of a lease under which no primary has run, and Record is what the voters had then.
	Epoch  uint64
	Record string

	// Answered is the last step that srrd has tried, and Error why it has failed.
	Answered RestoreStep
	Error    string
}

// RestoreStep is a change of the record for which a restore waits.
type RestoreStep struct {
	Token   string // Consent.Key; empty: there is no step
	Attempt mirror.Restore
	Result  mirror.Restored // zero: the restore begins
}

// Completes reports whether this is the last step.
func (s *RestoreStep) Completes() bool { return s.Result != mirror.Restored{} }

// Make applies the step to a record.
func (s *RestoreStep) Make(r *mirror.Record, now time.Time) error {
	if s.Completes() {
		return r.CompleteRestore(s.Attempt, s.Result)
	}
	return r.BeginRestore(s.Attempt, now)
}

// Awaits reports whether a step belongs to the consent, and has no answer yet.
func (c *Consent) Awaits(step RestoreStep) bool {
	return c.Key != "" && step.Token == c.Key && step != c.Answered
}

// Answer notes the outcome of a step. The last step ends the consent even if it fails, since the voters may have it.
func (c *Consent) Answer(step RestoreStep, err error) {
	if !c.Awaits(step) {
		return
	}
	c.Answered = step
	c.Error, _ = describe(err)
	if step.Completes() {
		c.Key = ""
	}
}

// SetConsent replaces the consent of a mirror.
func (c *Client) SetConsent(service string, consent Consent) {
	c.editMirror(service, func(w *DesiredMirror) { w.Consent = consent })
}

// AwaitedStep returns the step for which a restore waits, if there is one.
func (c *Client) AwaitedStep(service string) (step RestoreStep, exists bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	step = c.states[service].Restore
	w := c.desired.of(service)
	return step, w != nil && w.Consent.Awaits(step)
}

// AnswerStep passes on the outcome of a step.
func (c *Client) AnswerStep(service string, step RestoreStep, err error) {
	c.editMirror(service, func(w *DesiredMirror) { w.Consent.Answer(step, err) })
}

func (u *unit) consent() Consent {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.desired.Consent
}

// consentingTo returns the mirror whose consent names one of the keys, or nil.
func (p *process) consentingTo(keys []string) (*unit, Consent) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, u := range p.units {
		if c := u.consent(); time.Now().Unix() < c.Expires && slices.Contains(keys, c.Key) {
			return u, c
		}
	}
	return nil, Consent{}
}

var errNoConsent = errors.New("the token admits no restore: it is used or has expired, or srrd has restarted. " +
	"srrctl mirror restore SERVICE on the source prints a new one")

// stepTime is how long a restore waits for srrd's answer.
const stepTime = 2 * time.Minute

// consentVoters implements restore.Voters.
type consentVoters struct {
	ctx   context.Context
	unit  *unit
	token string
}

func (v consentVoters) Begin(attempt mirror.Restore) error {
	return v.ask(RestoreStep{Token: v.token, Attempt: attempt})
}

func (v consentVoters) Complete(attempt mirror.Restore, result mirror.Restored) error {
	return v.ask(RestoreStep{Token: v.token, Attempt: attempt, Result: result})
}

func (v consentVoters) ask(step RestoreStep) error {
	u := v.unit
	u.mu.Lock()
	u.restoreStep = step
	u.mu.Unlock()
	u.process.changed()
	for end := time.Now().Add(stepTime); time.Now().Before(end) && clock.Pause(v.ctx, 20*time.Millisecond); {
		switch c := u.consent(); {
		case c.Awaits(step):
		case c.Answered != step:
			return errNoConsent
		case c.Error != "":
			return errors.New(c.Error)
		default:
			return nil
		}
	}
	return errors.New("srrd has not changed the voters' record")
}
