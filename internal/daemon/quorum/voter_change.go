package quorum

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
)

// restartWindow is for how long a change starts again after a race or a reunion has overtaken it.
const restartWindow = 30 * time.Second

// voterChange is a change of the voters in progress.
type voterChange struct {
	*leases
	request *api.VoterChange
	began   time.Duration
	before  lease.Set
	want    []lease.Member
	awaits  string   // what the change last waited for
	silent  []string // the voters that had not responded then

	after lease.Set // the result
	err   error
}

// start derives the wanted voters from the current ones, and proposes them.
func (c *voterChange) start(now time.Duration) (err error) {
	c.before = c.manager.Voters()
	if c.request.Recover {
		c.want, err = c.recover(now, c.host.Config().Name, c.request)
		return err
	}
	c.want, err = nextVoters(&c.before, c.candidates, c.request)
	if err != nil {
		return err
	}
	if err := lease.Check(c.want); err != nil {
		return err
	}
	if err := checkNewStorage(c.host.Config().Config, c.want); err != nil {
		return err
	}
	return c.manager.Change(now, c.want)
}

func (c *voterChange) poll(now time.Duration) (done bool) {
	c.after = c.manager.Voters()
	awaits, changing := c.manager.Changing()
	if awaits != "" {
		c.awaits, c.silent = awaits, c.manager.SilentVoters()
	}
	switch changed := c.after.Version > c.before.Version; {
	case changed && fulfils(&c.after, &c.before, c.want, c.manager.VoterStatuses(now)):
	case changed && keepsPair(&c.after, &c.before) && !c.request.Recover && now < c.began+restartWindow:
		if err := c.start(now); err != nil {
			c.err = refusedVoters(err)
		}
		return c.err != nil
	case changed:
		c.err = &api.Refusal{Rule: "voters", Text: "the voters were changed concurrently and are now " + describeVoters(&c.after), Advice: "srrctl quorum; then try again"}
	case !changing:
		c.err = c.timedOut(now)
	default:
		return false
	}
	return true
}

// fulfils reports whether a new set is the wanted one. A race or a reunion leaves the same list, so it can resemble the
// readmission of a voter.
func fulfils(after, before *lease.Set, want []lease.Member, statuses []lease.VoterStatus) bool {
	if !lease.SameList(after.Listed(), want) || after.Alone() != "" {
		return false
	}
	if !keepsPair(after, before) || lease.NewSet(want).Storage == after.Storage {
		return true
	}
	// The storage was to be readmitted and has kept its ID, which is right only if it was not wiped.
	return slices.ContainsFunc(statuses, func(v lease.VoterStatus) bool { return v.IsStorage() && v.Responding })
}

// keepsPair reports whether two sets have the same servers and the same storage witness, as after a race or a reunion.
func keepsPair(after, before *lease.Set) bool {
	return after.Storage.IsStorage() && after.Storage == before.Storage && lease.SameList(after.Listed(), before.Listed())
}

func describeVoters(s *lease.Set) string {
	text := strings.Join(names(s.Listed()), ", ")
	if s.Alone() != "" {
		text += ", and " + s.Alone() + " continues alone"
	}
	return text
}

func (c *voterChange) timedOut(now time.Duration) error {
	if c.awaits == "" {
		var silent []string
		for _, v := range c.manager.VoterStatuses(now) {
			if !v.Responding || v.StorageLost {
				silent = append(silent, v.Node)
			}
		}
		return &api.Refusal{
			Rule: "voters", Text: "no majority of the current voters has agreed; no answer from: " + strings.Join(silent, ", "),
			Advice: "srrctl quorum says why they do not answer",
		}
	}
	if len(c.silent) == 0 && lease.NewSet(c.want).Storage.IsStorage() {
		return &api.Refusal{
			Rule: "voters", Text: c.awaits + "; nothing was changed",
			Advice: "compare the WWN of the device, or the source of the mount, on both servers; each also needs a version of SRR " +
				"that supports storage witnesses and, unless the cluster is shared, the path in quorum.voters",
		}
	}
	text := c.awaits
	for _, node := range c.silent {
		if fault := c.client.Fault(node); fault != nil {
			text += fmt.Sprintf(" (%s)", fault)
		}
	}
	return &api.Refusal{
		Rule: "voters", Text: text + "; nothing was changed",
		Advice: "srrd must be running on that node, be listed as a voter in its own configuration file, and have a certificate of this cluster: srrctl join, " +
			"with a token from srrctl token NODE",
	}
}
