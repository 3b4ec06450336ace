package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/diagnosis"
)

func (a *app) services() *cobra.Command {
	return &cobra.Command{
		Use: "services", Short: "List the services and where they run",
		Long: `Lists every service configured on any node: where and since when it runs, its health,
its state on the other nodes, whether it is strict, whether it is served, and which node
protects it. For an anycast service, it shows how many nodes serve, and why the others
do not.`,
		Example: `  srrctl services
  srrctl services -o json | jq -r '.[] | select(.kind == "resource") | .name'`,
		Args: args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := a.client.Snapshot(cmd.Context())
			if err != nil {
				return err
			}
			if a.format == formatJSON {
				return writeJSON(a.Out, s.Services, "  ")
			}
			a.print.printIsolation(s.Node, diagnosis.Isolation(&s))
			a.print.printServices(&s)
			return nil
		},
	}
}

// starting is the state of an instance that is being started.
const starting = "active/starting"

func (p *printer) printServices(s *api.Snapshot) {
	rows := [][]cell{head("SERVICE", "GROUP", "RUNS ON", "FOR", "HEALTH", "ADDRESSES", "ELSEWHERE", "STRICT", "SERVED", "PROTECTED")}
	for i, w := range diagnosis.LocateAll(s) {
		svc := &s.Services[i]
		var since, health, elsewhere []string
		for j := range svc.Instances {
			inst := &svc.Instances[j]
			switch {
			case inst.Runs() && slices.Contains(w.On, inst):
				since = append(since, age(inst.Since, s.At))
				health = append(health, healthWord(inst))
			case inst.State == starting && inst.Pending != nil:
				elsewhere = append(elsewhere, inst.Title()+" waits: "+inst.Pending.Action)
			case inst.LastKnown.IsZero():
				elsewhere = append(elsewhere, inst.Title()+" "+inst.Word())
			default:
				elsewhere = append(elsewhere, inst.Title()+" "+inst.Word()+" for "+age(inst.LastKnown, s.At))
			}
		}
		place, strict := placeCell(&w), ""
		if place.style == green && !svc.Served.Yes() {
			place.style = yellow
		}
		protected := protectedCell(svc.Protected, s.At)
		if a := svc.Anycast; a != nil && w.Runs == api.Running {
			place, protected = anycastCell(a), verdictCell(svc.Protected, s.At)
			since, health, elsewhere = nil, slices.Compact(slices.Sorted(slices.Values(health))), []string{a.NotServing()}
		}
		if svc.Strict() {
			strict = "strict"
		}
		rows = append(rows, []cell{
			text(svc.Name), text(svc.Group), place, text(strings.Join(since, ", ")), healthCell(strings.Join(health, ", ")),
			text(strings.Join(svc.Addresses, ", ")), text(strings.Join(elsewhere, ", ")),
			text(strict), servedCell(svc.Served, s.At), protected,
		})
	}
	p.table(rows...)
}

func anycastCell(a *api.Anycast) cell {
	switch {
	case a.Serving == 0:
		return in(red, a.Summary())
	case a.BelowMin():
		return in(yellow, a.Summary())
	}
	return in(green, a.Summary())
}

// printAnycast says of each node why it serves or does not.
func (p *printer) printAnycast(a *api.Anycast) {
	rows := [][]cell{head("NODE", "STATE", "WHY")}
	for _, n := range a.Nodes {
		state := in(yellow, string(n.State))
		if n.Serves() && n.Unverified == "" {
			state.style = green
		}
		rows = append(rows, []cell{text(n.Node), state, text(n.Reason)})
	}
	p.table(rows...)
}

// placeCell shows where a service or group runs.
func placeCell(w *diagnosis.Where) cell {
	switch {
	case w.Runs == api.Running && len(w.On) > 1:
		return in(red, w.Titles())
	case w.Runs == api.Running:
		return in(green, w.Titles())
	case w.Runs == api.NotKnown && len(w.On) > 0:
		return in(yellow, "not known, last "+w.Titles())
	case w.Runs == api.NotKnown:
		return in(yellow, "not known")
	case w.Why == api.WhyStopped:
		return text("stopped")
	case w.Outage():
		return in(red, "nowhere")
	}
	return text("nowhere")
}

func healthWord(i *api.Instance) string {
	if i.Has(api.FlagRecovering) {
		return "recovering"
	}
	return i.Health
}

func healthCell(h string) cell {
	switch {
	case strings.Contains(h, "down"):
		return in(red, h)
	case strings.Contains(h, "unknown"), strings.Contains(h, "recovering"):
		return in(yellow, h)
	case h == "up":
		return in(green, h)
	}
	return text(h)
}
