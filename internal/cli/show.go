package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

func (a *app) show() *cobra.Command {
	var noStatus bool
	cmd := &cobra.Command{
		Use: "show SERVICE [--no-status]", Short: "Show a service's definition, instances, failures and live status",
		Long: `Shows everything that this node knows about a service: whether it is served and protected,
and the state and the preflight result on each node. If the service is configured on
this node and has a status action, that action is also run.`,
		Example:           `  srrctl show web`,
		Args:              args("SERVICE"),
		ValidArgsFunction: a.completeServices,
	}
	cmd.Flags().BoolVar(&noStatus, "no-status", false, "do not run the status action")
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		s, err := a.client.Snapshot(cmd.Context())
		if err != nil {
			return err
		}
		svc, err := s.FindService(given[0])
		if err != nil {
			return err
		}
		var live *api.Output
		if !noStatus && svc.Local && slices.Contains(svc.Primitives, "status") {
			live = a.liveStatus(cmd.Context(), svc.Name)
		}
		if a.format == formatJSON {
			return writeJSON(a.Out, struct {
				*api.Service
				Status *api.Output `json:"status,omitempty"`
				Drift  *api.Drift  `json:"drift,omitempty"`
			}{svc, live, s.DriftOf(svc.Name)}, "  ")
		}
		a.print.printService(&s, svc)
		a.print.printDrift(s.DriftOf(svc.Name))
		if live != nil {
			a.print.heading("Status")
			a.print.printOutput(live, s.At)
		}
		return nil
	}
	return cmd
}

func (p *printer) printDrift(d *api.Drift) {
	if d == nil {
		return
	}
	p.heading("Files")
	for _, f := range d.Findings {
		p.line(text(f.Text))
	}
	if more := d.Total - len(d.Findings); more > 0 {
		p.line(textf("and %d more", more))
	}
}

// liveStatus runs the status primitive. A failure is returned as its output.
func (a *app) liveStatus(ctx context.Context, name string) *api.Output {
	out, err := a.client.Status(ctx, name)
	if err != nil {
		return &api.Output{Service: name, Primitive: "status", Outcome: "cannot run", Text: err.Error()}
	}
	return &out
}

// facts prints names and values; empty values are left out.
func (p *printer) facts(pairs ...string) {
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			p.line(in(faint, fmt.Sprintf("%-12s", pairs[i])), text(pairs[i+1]))
		}
	}
}

func (p *printer) printService(s *api.Snapshot, svc *api.Service) {
	p.line(in(bold, svc.Name))
	kind := svc.Kind
	if svc.Critical {
		kind += ", critical"
	}
	if svc.Strict() {
		kind += ", strict"
	}
	served, protected := "", ""
	if svc.Served.Yes() {
		served = "on " + svc.Served.Node + outsideNotes[svc.Outside]
	}
	if svc.Protected.Yes() {
		protected = "by " + svc.Protected.Node
	}
	if a := svc.Anycast; a != nil {
		kind += fmt.Sprintf(", anycast with a minimum of %d", a.Min)
		served, protected = a.Summary(), "it survives the loss of any one node"
	}
	p.printVerdict("served", served, svc.Served, diagnosis.ServedLevel(svc.Served), s.At)
	if r := svc.Responds; r != nil && !r.Green() {
		p.printVerdict("responds", "", r, diagnosis.LevelUnconfirmed, s.At)
	}
	p.printVerdict("protected", protected, svc.Protected, diagnosis.ProtectedLevel(svc.Protected), s.At)
	if svc.Protected == nil || svc.Protected.Cause != api.CauseNoStandby {
		p.facts("failover", svc.Detection.String())
	}
	interval := ""
	if svc.CheckIntervalSeconds > 0 {
		interval = "every " + short(time.Duration(svc.CheckIntervalSeconds*float64(time.Second)))
	}
	p.facts("kind", kind, "addresses", strings.Join(svc.Addresses, ", "))
	for _, setting := range svc.ShownSettings() {
		p.facts(setting.Label, setting.Value)
	}
	p.facts("group", svc.Group, "depends on", strings.Join(svc.DependsOn, ", "), "avoids", strings.Join(svc.Avoid, ", "), "scope", svc.Scope, "agent", svc.Agent,
		"checked", interval, "actions", strings.Join(svc.Primitives, " "))
	for i := range s.Units {
		if u := &s.Units[i]; slices.Contains(u.Members, svc.Name) {
			p.facts("wanted", describeIntent(s, u.Intent, p), "placement", u.Colocated)
		}
	}
	p.printReplicas(s, svc)
	if svc.Anycast != nil {
		p.heading("Anycast")
		p.printAnycast(svc.Anycast)
	}
	p.heading("Instances")
	rows := [][]cell{head("NODE", "STATE", "FOR", "HOLD", "PREFERENCE", "CLAIM", "HEALTH", "FLAGS")}
	for i := range svc.Instances {
		inst := &svc.Instances[i]
		rows = append(rows, []cell{
			text(inst.Title()), rated(diagnosis.InstanceBadge(svc, inst).Level, service.StateWords(inst.State)), text(age(inst.Since, s.At)), text(inst.Hold),
			text(strconv.Itoa(inst.Preference)), text(strconv.FormatUint(inst.Claim, 10)), rated(healthLevel(inst), healthWord(inst)),
			text(strings.Join(visibleFlags(inst.Flags), ", ")),
		})
	}
	p.table(rows...)
	for i := range svc.Instances {
		p.printInstance(s, &svc.Instances[i])
	}
}

func (p *printer) printInstance(s *api.Snapshot, i *api.Instance) {
	p.heading("On " + i.Title())
	reason := service.ReasonWords(i.Reason)
	if i.Detail != "" {
		reason += ": " + i.Detail
	}
	if !i.LastKnown.IsZero() {
		p.facts("last known", "unreachable since "+p.moment(i.LastKnown, s.At)+"; this is its last reported state")
	}
	if i.Epoch > 0 {
		p.facts("epoch", fmt.Sprintf("%d, of its lease", i.Epoch))
	}
	p.facts("last change", reason)
	if i.HoldReason != "" { // the table has the hold itself
		p.facts("hold", joinFact(i.Hold, i.HoldReason))
	}
	if f := i.Failure; f != nil {
		failure := joinFact(f.Code, f.Text)
		if f.Exit != 0 {
			failure += fmt.Sprintf(" (exit %d)", f.Exit)
		}
		p.facts("failure", failure, "failed", strings.Join(nonEmpty(plural(f.Count, "time"), p.moment(f.At, s.At)), ", last at "), "expires", p.clock(f.Until, s.At))
	}
	if f := i.Preflight; f != nil {
		p.facts("preflight", joinFact(f.Result, f.Fault))
	} else if i.Hold != api.Unknown {
		p.facts("preflight", "not reported by that version of srrd")
	}
	if i.RouterID != s.RouterID { // it reports changes, not each check
		if k := slices.IndexFunc(s.Nodes, func(n api.Node) bool { return n.RouterID == i.RouterID }); k >= 0 {
			p.facts("confirmed", p.moment(s.Nodes[k].ConfirmedAt, s.At))
		}
	} else if c := i.Check; c != nil {
		p.facts("last check", strings.Join(nonEmpty(p.moment(c.At, s.At), took(c.TookSeconds), c.Text), ", "))
	}
	for _, ad := range i.Addresses {
		var have []string
		if ad.Owned {
			have = append(have, "owned")
		}
		switch {
		case ad.Unable != "":
			have = append(have, "cannot be announced")
		case ad.Announced && ad.By == "":
			have = append(have, "announced")
		case ad.Announced:
			have = append(have, "announced by "+ad.By)
		case ad.By != "":
			have = append(have, "would be announced by "+ad.By)
		}
		p.facts("address", strings.Join(nonEmpty(ad.Address, strings.Join(have, " and "), ad.Error, ad.Unable), ", "))
	}
	if w := i.Pending; w != nil {
		p.facts("waits", strings.Join(nonEmpty(w.Awaited(), "for "+age(w.Since, s.At)), ", "))
	}
	p.facts("drain", i.Drain.String())
	if i.CheckDiffers {
		p.facts("differs", "its health check is not that of "+s.Node)
	}
	if i.Differs {
		p.facts("differs", "its configuration ("+i.Digest+") is not that of the reference instance")
	}
}

func joinFact(a, b string) string { return strings.Join(nonEmpty(a, b), ": ") }

func nonEmpty(s ...string) []string {
	return slices.DeleteFunc(s, func(v string) bool { return v == "" })
}

var outsideNotes = map[api.Outside]string{
	api.OutsideAnswers: ", and a standby reaches it",
	api.OutsidePending: ", but no standby has probed it there yet",
}
