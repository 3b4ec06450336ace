package journey

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/lab/poll"
)

// fault is one random fault. It returns when its cause has gone, without waiting for the cluster to recover.
type fault struct {
	name   string
	inject func(*storm, context.Context) error
}

// role chooses a server.
type role func(*storm) string

func thePrimary(s *storm) string { return s.primary }
func theStandby(s *storm) string { return s.standby }

// The scripts of faults. The brackets keep the pattern from matching the shell that runs it.
const (
	mirrorProcess = "p=$(pgrep -f '[m]irror-helper'); "
	killMirror    = mirrorProcess + "kill -KILL $p"
	killDaemon    = "systemctl kill --kill-whom=main --signal=KILL srrd"
	// ballast gives a resync work, and a later fstrim something to discard.
	ballast = "for f in {" + ext4Mount + "," + xfsMount + "}/ballast; do " +
		"head -c 24M <(yes $RANDOM) | dd of=$f bs=1M iflag=fullblock conv=fsync status=none; rm $f; done"
)

// stallMirror outlasts the tolerance. Meanwhile srrd may replace the process.
var stallMirror = fmt.Sprintf("%skill -STOP $p; sleep %d; kill -CONT $p || true", mirrorProcess, toleranceSeconds+4)

// toleranceSeconds extends the faults that are meant to have consequences.
const toleranceSeconds = int(guestTolerance / time.Second)

var faults = []fault{
	{"power cut of the primary", powerCut(thePrimary)},
	{"power cut of the standby", powerCut(theStandby)},
	{"power cut of the primary during a resync", powerCut(thePrimary, (*storm).startResync)},
	{"power cut of the standby during a resync", powerCut(theStandby, (*storm).startResync)},
	{"power cut of the primary during a verification", powerCut(thePrimary, (*storm).startVerification)},
	{"power cut of the standby during a verification", powerCut(theStandby, (*storm).startVerification)},
	{"kill -9 of the primary's mirror process", script(thePrimary, killMirror)},
	{"kill -9 of the standby's mirror process", script(theStandby, killMirror)},
	{"kill -9 of the primary's srrd", script(thePrimary, killDaemon)},
	{"kill -9 of the standby's srrd", script(theStandby, killDaemon)},
	{"stall of the primary's mirror process", script(thePrimary, stallMirror)},
	{"stall of the standby", (*storm).pauseStandby},
	{"partition between the servers", (*storm).separateServers},
	{"partition of the primary from both voters", (*storm).isolatePrimary},
	{"move", (*storm).move},
	{"fstrim", script(thePrimary, ballast+"; sync; fstrim -v "+ext4Mount+"; fstrim -v "+xfsMount)},
}

var growth = fault{"growth of the XFS mirror", (*storm).grow}

// schedule has one growth. Each other fault is drawn once before any is drawn again.
func schedule(r *rand.Rand, count int) (drawn []fault) {
	for len(drawn) < count-1 {
		for _, i := range r.Perm(len(faults)) {
			drawn = append(drawn, faults[i])
		}
	}
	return slices.Insert(drawn[:count-1], r.IntN(count), growth)
}

func script(where role, text string) func(*storm, context.Context) error {
	return func(s *storm, ctx context.Context) error { return s.retryScript(where(s), text)(ctx) }
}

// powerCut switches the server on again at once: the other one may have no good replica.
func powerCut(victim role, prepare ...func(*storm, context.Context) error) func(*storm, context.Context) error {
	return func(s *storm, ctx context.Context) error {
		for _, step := range prepare {
			if err := step(s, ctx); err != nil {
				return err
			}
		}
		g := s.guests[victim(s)]
		fmt.Fprintf(s.transcript, "%s power cut of %s\n", time.Now().Format(time.TimeOnly), g.Name)
		if err := g.PowerOff(); err != nil {
			return err
		}
		return s.powerOn(ctx, g.Name)
	}
}

// startResync has the standby miss writes, and waits until it receives them. It repeats that if the resync was too quick.
func (s *storm) startResync(ctx context.Context) error {
	resyncing := func(m *api.Mirror) bool { c := m.Of(s.standby); return c != nil && c.State == api.CopyCatchingUp }
	for {
		if err := s.redundant(ctx); err != nil {
			return err
		}
		if err := s.partitioned(s.primary, []string{s.standby}, s.on(s.primary, ballast))(ctx); err != nil {
			return err
		}
		all, err := s.awaitMirrors(ctx, "a resync", func(all []*api.Mirror) bool { return !none(resyncing)(all) || none(degraded)(all) })
		if err != nil || !none(resyncing)(all) {
			return err
		}
	}
}

// startVerification starts a verification, again if it finished too quickly.
func (s *storm) startVerification(ctx context.Context) error {
	for {
		if err := inOrder(ctx, s.redundant, s.verified); err != nil {
			return err
		}
		if err := s.retryScript(s.primary, "for m in "+strings.Join(mirrors, " ")+"; do srrctl mirror verify $m; done")(ctx); err != nil {
			return err
		}
		if all, err := s.mirrors(ctx); err != nil || !none(verifying)(all) {
			return err
		}
	}
}

// pause waits for a random number of seconds in a range.
func (s *storm) pause(least, most int) task {
	d := time.Duration(least+s.rand.IntN(most-least+1)) * time.Second
	return func(ctx context.Context) error { return poll.Sleep(ctx, d) }
}

func (s *storm) separateServers(ctx context.Context) error {
	return s.partitioned(s.primary, []string{s.standby}, s.pause(3, 12+toleranceSeconds))(ctx)
}

// isolatePrimary outlasts the lease.
func (s *storm) isolatePrimary(ctx context.Context) error {
	return s.isolated(s.primary, []string{s.standby, witness}, s.pause(12+2*toleranceSeconds, 20+2*toleranceSeconds))(ctx)
}

// pauseStandby has no counterpart for the primary: a guest whose clock stands still cannot notice the end of its lease.
func (s *storm) pauseStandby(ctx context.Context) error {
	g := s.guests[s.standby]
	return errors.Join(g.Pause(), s.pause(3, 8+toleranceSeconds)(ctx), g.Continue())
}

func (s *storm) move(ctx context.Context) error {
	if err := s.redundant(ctx); err != nil {
		return err
	}
	return inOrder(ctx, s.retryScript(s.primary, "srrctl move pg "+s.standby+" --timeout 5m"), s.servedBy(s.standby))
}

// grow enlarges the partitions while they are in use, and then the mirror. The file system must follow.
func (s *storm) grow(ctx context.Context) error {
	const enlarge = "echo ,+ | sfdisk -q --no-reread --no-tell-kernel -N 1 /dev/vdc; partx --update /dev/vdc"
	if err := inOrder(ctx, s.onServers(enlarge), s.redundant); err != nil {
		return err
	}
	grown := "test $(df --output=size -B1 " + xfsMount + " | tail -n 1) -gt $(cat size)"
	return inOrder(ctx, s.on(s.primary, "df --output=size -B1 "+xfsMount+" | tail -n 1 >size"),
		s.retryScript(s.primary, "srrctl mirror grow "+xfsMirror+" || test $? = 5"), // it goes on in the background
		s.retryScript(s.primary, grown))
}
