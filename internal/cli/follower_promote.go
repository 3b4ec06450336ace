//go:build linux

package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/follower"
	"srr/internal/mirror/history"
)

// promotion is one run of srrctl follow promote.
type promotion struct {
	*followerCommands
	force, yes bool
	settings   follower.Settings
	isNamed    bool       // the operator has named the point
	local      *localDisk // nil: this host has no cluster that would run the disk
	unready    error      // why that cluster cannot start the disk now; only a forced promotion goes on then
}

func (f *followerCommands) promote() *cobra.Command {
	p := &promotion{followerCommands: f}
	cmd := &cobra.Command{
		Use: "promote [--force [POINT]]", Short: "Run the disk at this site",
		Long: `Stops the disk's service at the source, waits for its last writes, and starts it in the
cluster of this host. Nothing is lost. That cluster needs a mirror with the follower's device.
On a single host, prefer "srrctl follow open POINT --take-over", which keeps the history.
Afterwards the source sets its replicas aside, so that the disk cannot start there.

With --force it continues from a point without the source, and loses what was written later.
While the source feeds the follower, the point must be named, as in --force last.
A source that is alive keeps running until the follower reaches it and has it stopped.

A promotion ends the following and erases the history. It says what is lost, and asks.`,
		Example: "  srrctl follow promote\n  srrctl follow promote --force 09:30",
		Args:    args("[POINT]"),
		RunE: func(cmd *cobra.Command, given []string) error {
			if len(given) > 0 && !p.force {
				return f.usage(errors.New("a POINT needs --force, since the writes after it are lost"))
			}
			p.isNamed = len(given) > 0
			return p.run(cmd.Context(), append(given, "last")[0])
		},
	}
	cmd.Flags().BoolVar(&p.force, "force", false, "do not wait for the source")
	cmd.Flags().BoolVar(&p.yes, "yes", false, "confirm without a prompt")
	return cmd
}

func (p *promotion) run(ctx context.Context, word string) (err error) {
	s, err := p.current(ctx)
	isRepeated := !s.Promoted.IsZero()
	hasExited := isRepeated && errors.Is(err, follower.ErrNotRunning)
	if err != nil && !hasExited {
		return err
	}
	p.settings, err = p.home.Load()
	if err != nil {
		return err
	}
	if isRepeated {
		if err := p.checkUnfinished(); err != nil {
			return err
		}
		if err := p.checkSamePoint(word); err != nil {
			return err
		}
	}
	p.unready = p.checkCluster(ctx)
	if p.unready != nil && (!p.force || isRepeated) {
		return p.unready
	}
	if !isRepeated {
		if s, err = p.promoteDevice(ctx, &s, word); err != nil {
			return err
		}
	}
	return p.startHere(ctx, &s)
}

// checkUnfinished refuses to repeat a promotion after a cluster has taken the device. The disk may have gone to another
// site or replica since, and a start would then run it twice.
func (p *promotion) checkUnfinished() error {
	h, err := p.settings.Location().ReadHead()
	switch {
	case err != nil:
		return fmt.Errorf("read the promoted device: %w", err)
	case h.ID == p.settings.Image:
		return nil
	}
	return &api.Refusal{
		Rule: "follow", Text: "this host follows no disk: the promotion of " + p.settings.Device + " at the point from " + p.clock(p.settings.Promoted) + " is complete",
		Advice: "srrctl status shows the state of this site. Only if the disk runs at no other site: srrctl run SERVICE",
	}
}

// checkSamePoint refuses to repeat a promotion with another point. Without the history, a time cannot be resolved again.
func (p *promotion) checkSamePoint(word string) error {
	if !p.isNamed || word == p.settings.PromotedPoint || word == p.settings.PromotedAs {
		return nil
	}
	return &api.Refusal{
		Rule: "follow", Text: "the device is already promoted at the point from " + p.clock(p.settings.Promoted) + ", which has erased all other points",
		Advice: "to complete that promotion, name no point: srrctl follow promote --force",
	}
}

// checkCluster refuses, before anything stops, if the cluster of this host could not run the disk.
func (p *promotion) checkCluster(ctx context.Context) (err error) {
	p.local, err = p.findLocalDisk(ctx, p.settings.Device)
	switch {
	case p.local == nil:
		return err
	case p.local.Mirror.Metadata != p.settings.Metadata:
		return &api.Refusal{
			Rule: "follow", Text: fmt.Sprintf("the follower has its metadata in %q, and the service %s in %q", p.settings.Metadata, p.local.Name, p.local.Mirror.Metadata),
			Advice: "correct mirror.metadata of " + p.local.Name,
		}
	case p.local.Mirror.Unheard:
		return &api.Refusal{Rule: "quorum", Text: "the cluster of this host has no quorum, and could not start " + p.local.Name, Advice: "srrctl quorum"}
	}
	return nil
}

func (p *promotion) promoteDevice(ctx context.Context, s *follower.Status, word string) (follower.Status, error) {
	point, err := p.findPoint(s, word)
	if err == nil {
		err = refuseIfBusy(s)
	}
	if err != nil {
		return *s, err
	}
	isFed := s.Primary != "" && s.Problem == ""
	hasSuperseded := s.SourceSuperseded || s.MustStop || !s.TookOver.IsZero()
	switch {
	case s.Standalone && !p.force:
		return *s, &api.Refusal{Rule: "follow", Text: "this copy has no source to stop", Advice: "srrctl follow promote --force"}
	case hasSuperseded && !p.force:
		return *s, &api.Refusal{Rule: "follow", Text: "this host has superseded the source, which sends no more writes", Advice: "srrctl follow promote --force"}
	case p.force && isFed && !p.isNamed:
		return *s, &api.Refusal{
			Rule: "follow", Text: "the source runs on " + s.Primary + ", so nothing has to be lost",
			Advice: "srrctl follow promote. If the source cannot stop, or its writes would take too long: srrctl follow promote --force last",
		}
	case !p.force && s.Problem != "" && !s.NoOffer:
		return *s, &api.Refusal{
			Rule: "follow", Text: "the source is not stopped, because its last writes could not arrive: " + s.Problem,
			Advice: "repeat the command when srrctl follow status shows no problem",
		}
	}
	if err := p.agree(ctx, p.yes, p.risk(s, point)); err != nil {
		return *s, err
	}
	id := point.ID
	if !p.force {
		if id, err = p.stopSource(ctx); err != nil {
			return *s, fmt.Errorf("%v. Nothing is promoted, and the following continues. The follower withdraws its request. If the source has stopped, and is unreachable or of version 1.1, wait 10 s and start it there: srrctl run %s", err, s.Service)
		}
	}
	return p.ask(ctx, follower.Request{Verb: follower.VerbPromote, Opened: follower.Opened{Point: id}, Force: p.force, Named: word})
}

// risk describes what the promotion does, and what it loses.
func (p *promotion) risk(s *follower.Status, point *history.Point) *api.Refusal {
	r := &api.Refusal{Text: fmt.Sprintf("this stops %s in the cluster %s, and continues here with all its writes", s.Service, s.Cluster)}
	if !p.force && !point.Confirmed.IsZero() {
		r.List = append(r.List, "it is down until the writes of the last "+age(point.Confirmed, p.Now())+" have arrived")
	}
	if p.force {
		r.Text = "the disk continues here with the content that the device had before it followed. Nothing that the source has written is on it"
		if at := point.Confirmed; !at.IsZero() {
			r.Text = fmt.Sprintf("the disk continues here as it was at %s, %s ago. What the source has written since is not on it", p.clock(at), age(at, p.Now()))
		}
		fate := "if " + s.Cluster + " is alive, it keeps running until this site reaches it; both sites serve meanwhile"
		if s.Standalone {
			fate = "this copy cannot reach its former source: make sure yourself that the disk does not run there"
		}
		r.List = append(r.List, fate)
	}
	if point.Suspect {
		r.List = append(r.List, "a verification has found corrupt blocks in that point")
	}
	r.List = append(r.List, "the history of "+plural(len(s.Points), "point")+" is erased")
	for i := range s.Points {
		if pinned := &s.Points[i]; pinned.Pinned != "" && pinned != point {
			r.List = append(r.List, fmt.Sprintf("that includes %s, which is pinned (%s): first save what you need with srrctl follow open POINT", p.describe(pinned), pinned.Pinned))
		}
	}
	if p.unready != nil {
		r.List = append(r.List, "only the device is promoted: "+p.unready.Error())
	} else if p.local == nil {
		r.List = append(r.List, "no cluster of this host has a mirror on "+s.Device+", so nothing starts by itself",
			"on a single host, prefer srrctl follow open POINT --take-over, which keeps the history and has a way back")
	}
	return r
}

const (
	// reachTime is how long a planned promotion tries to reach the source.
	reachTime = 15 * time.Second
	// stallTime is how long it waits without progress, as for a slow stop.
	stallTime = 5 * time.Minute
)

// stopSource returns the point that has every write of the stopped source.
func (p *promotion) stopSource(ctx context.Context) (string, error) {
	q := follower.Request{Verb: follower.VerbStopSource, ID: rand.Text()}
	var before follower.Status
	for progressAt := time.Now(); clock.Pause(ctx, 100*time.Millisecond); {
		s, err := p.ask(ctx, q)
		if err != nil || s.Stop.Final != "" {
			return s.Stop.Final, err
		}
		p.tell(s.Stop.Reached && !before.Stop.Reached, "the source is asked to stop")
		p.tell(s.Stop.Stopped && !before.Stop.Stopped, "it has stopped; waiting for its last writes")
		if s.Stop.Reached != before.Stop.Reached || s.ReceivedBytes != before.ReceivedBytes || s.ComparedBytes != before.ComparedBytes {
			progressAt = time.Now()
		}
		before = s
		switch waited := time.Since(progressAt); {
		case !s.Stop.Reached && waited > reachTime:
			return "", errors.New("the source cannot be reached" + explained(s.Stop.Problem) + ". If it is lost, give --force")
		case waited > stallTime && !s.Stop.Stopped:
			return "", errors.New("the source has not stopped; srrctl status there says why")
		case waited > stallTime:
			return "", errors.New("the last writes do not arrive" + explained(s.Problem))
		}
	}
	return "", errors.New("interrupted")
}

func (p *promotion) tell(isNews bool, line string) {
	if isNews && p.format != formatJSON {
		p.print.line(text(line))
	}
}

// startHere makes the promoted device the first replica of this host's cluster, and starts its service.
func (p *promotion) startHere(ctx context.Context, s *follower.Status) error {
	p.tell(true, p.settings.Device+" has the disk as it was at "+p.clock(s.Promoted))
	if p.unready != nil {
		return fmt.Errorf("the device is promoted, but nothing is started: %v. Repeat this command when that is fixed, or use it without the cluster: %s",
			p.unready, mountCommand(&p.settings))
	}
	if p.local == nil {
		p.awaitSource(ctx, s)
		return p.report(s, "to use it without a cluster: "+mountCommand(&p.settings))
	}
	name, node := p.local.Name, p.local.node
	if err := p.accept(ctx); err != nil {
		return fmt.Errorf("the device is promoted, but the cluster has not accepted it; repeat this command when that is fixed: %w", err)
	}
	reply, err := p.client.Do(ctx, api.Request{Verb: api.Run, Unit: name, Reason: "promoted"})
	if err != nil {
		return fmt.Errorf("the disk is promoted, but not started; srrctl run %s does that: %v", name, err)
	}
	p.tell(true, reply.Text)
	p.awaitSource(ctx, s)
	return p.report(s, fmt.Sprintf("%s starts on %s. For a second replica: srrctl mirror add %[1]s NODE, or srrctl mirror discard %[1]s NODE for one that is set aside", name, node))
}

// acceptTime is how long a promotion waits until this host's cluster can accept the disk.
const acceptTime = 2 * time.Minute

// awaited returns what a promotion waits for after an error of accept; empty: the error is final.
func (p *promotion) awaited(err error) string {
	switch refusal, isRefused := errors.AsType[*api.Refusal](err); {
	case !isRefused:
	case refusal.Rule == "in-use": // as for a probe or a stop
		return "waiting until this cluster has released the lease of " + p.local.Name
	case refusal.Transient:
		return "waiting for the mirror process of " + p.local.Name
	}
	return ""
}

// accept waits out the refusals that end by themselves. The service is down at both sites meanwhile.
func (p *promotion) accept(ctx context.Context) error {
	change := api.MirrorChange{Do: api.MirrorAccept, Service: p.local.Name, Node: p.local.node, Accepted: true}
	end := time.Now().Add(acceptTime)
	for isFirst := true; ; isFirst = false {
		_, err := p.client.ChangeMirror(ctx, change)
		awaited := p.awaited(err)
		if awaited == "" || time.Now().After(end) || !clock.Pause(ctx, time.Second) {
			return err
		}
		p.tell(isFirst, awaited)
	}
}

func mountCommand(s *follower.Settings) string {
	if s.Metadata != "" {
		return "mount " + s.Device + " DIRECTORY"
	}
	return fmt.Sprintf("mount -o loop,offset=%d %s DIRECTORY", disk.Offset(0), s.Device)
}
