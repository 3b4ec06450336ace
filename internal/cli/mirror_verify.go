package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/command"
)

// verifyWaits lets mirror verify wait for the result.
func (a *app) verifyWaits(spec *command.Spec, cmd *cobra.Command) {
	a.addWait(spec, cmd, "it is complete", func(ctx context.Context, given command.Values, limit time.Duration) error {
		return a.verifyAndWait(ctx, spec, given, limit)
	})
	for _, other := range []string{"keep", "wait", "timeout"} {
		cmd.MarkFlagsMutuallyExclusive("stop", other)
	}
}

func (a *app) verifyAndWait(ctx context.Context, spec *command.Spec, given command.Values, limit time.Duration) error {
	if err := a.sendBeforeWait(ctx, spec, given); err != nil {
		return err
	}
	service := given.Get("service")
	m, err := a.awaitMirror(ctx, mirrorWait{service: service, what: "verification", limit: limit, pending: pendingVerification()})
	if err != nil {
		return err
	}
	v := m.Verification
	if a.format == formatJSON {
		err = writeJSON(a.Out, m, "  ")
	} else if v != nil {
		a.print.line(text("verification " + v.Words()))
		a.print.printDifferences(v)
		if m.Follower != nil {
			a.print.line(textf("That is the result for the replicas. The follower is compared afterwards: see srrctl show %s", service))
		}
	}
	switch {
	case err != nil:
		return err
	case v == nil || v.State != api.VerifyComplete:
		return errors.New("the verification was stopped before its end")
	case v.DifferingBytes == 0:
		return nil
	case a.format == formatJSON:
		return errDegraded
	case !given.Has("keep") && a.InTerminal && a.OutTerminal:
		if keep := a.askKeep(ctx, m); keep != "" {
			given.Set("keep", keep)
			return a.verifyAndWait(ctx, spec, given, limit)
		}
	}
	a.print.printKeepCommands(service, m)
	return errDegraded
}

// pendingVerification waits for the verification, and then briefly for the ranges that differ: a node other than
// the primary may hear the result from the voters before it has polled them.
func pendingVerification() func(*api.Service) ([]progress, error) {
	var began time.Time
	var polling grace
	return func(svc *api.Service) ([]progress, error) {
		v := svc.Mirror.Verification
		if v != nil && v.Began.Before(began) { // The node lost the primary before it learned of this verification from the voters.
			return []progress{{what: "verify " + svc.Name, waits: "the primary does not answer"}}, nil
		}
		if v.Active() {
			began = v.Began
		} else if v == nil || svc.Mirror.Holder || listedBytes(v) == v.DifferingBytes || !polling.active() {
			return nil, nil
		}
		p := progress{what: "verify " + svc.Name, done: v.CheckedBytes, total: v.ToCheckBytes, left: v.LeftSeconds}
		if v.Paused != "" {
			p.waits = "paused: " + v.Paused
		}
		return []progress{p}, nil
	}
}

// listedBytes returns the total length of the listed ranges.
func listedBytes(v *api.Verification) (bytes int64) {
	for _, r := range v.Ranges {
		bytes += r.Length
	}
	return bytes
}

// askKeep returns the node that the operator names; empty: none.
func (a *app) askKeep(ctx context.Context, m *api.Mirror) string {
	var nodes []string
	for i := range m.Copies {
		nodes = append(nodes, m.Copies[i].Node)
	}
	fmt.Fprintf(a.Err, "No majority decides. Whose data are to overwrite the others? Type %s, or Enter to decide later: ", escape(strings.Join(nodes, " or ")))
	if node := a.readAnswer(ctx); m.Of(node) != nil {
		return node
	}
	fmt.Fprintln(a.Err, "No replica was chosen.")
	return ""
}

// printDifferences lists the ranges that differ.
func (p *printer) printDifferences(v *api.Verification) {
	if len(v.Ranges) > 0 {
		rows := [][]cell{head("OFFSET", "LENGTH", "BLOCK")}
		for _, r := range v.Ranges {
			rows = append(rows, []cell{textf("%d", r.Offset), textf("%d", r.Length), textf("%d", r.Offset/api.DiskBlock)})
		}
		p.table(rows...)
	}
	if rest := v.DifferingBytes - listedBytes(v); rest > 0 {
		p.line(textf("%s are not listed. All differences are between the offsets %d and %d.", api.ByteSize(rest), v.Span.Offset, v.Span.Offset+v.Span.Length))
	}
}

func (p *printer) printKeepCommands(service string, m *api.Mirror) {
	p.line(text("To overwrite the differing blocks with the data of one node:"))
	for i := range m.Copies {
		p.line(textf("  srrctl mirror verify %s --keep %s --wait", service, m.Copies[i].Node))
	}
}

// printVerification prints the verification section of show.
func (p *printer) printVerification(s *api.Snapshot, svc *api.Service) {
	m := svc.Mirror
	p.heading("Verification")
	next := "not scheduled"
	if !m.NextVerification.IsZero() {
		next = m.NextVerification.In(p.zone).Format("2006-01-02 15:04")
	}
	switch v := m.Verification; {
	case len(m.Copies) == 1:
		p.facts("state", "not possible with a single replica")
	case v == nil:
		p.facts("last", "never", "next", next)
	case v.Active():
		p.facts("began", p.moment(v.Began, s.At), "state", v.Words())
	default:
		p.facts("last", p.moment(v.Began, s.At), "result", v.Words(), "next", next)
		if v.DifferingBytes > 0 {
			p.printDifferences(v)
			p.printKeepCommands(svc.Name, m)
		}
	}
}
