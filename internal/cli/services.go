package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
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
			a.print.printIsolation(s.Node, diagnosis.Alone(&s))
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
		var worstHealth diagnosis.Level
		for j := range svc.Instances {
			inst := &svc.Instances[j]
			switch {
			case inst.Runs() && slices.Contains(w.On, inst):
				since = append(since, age(inst.Since, s.At))
				health = append(health, healthWord(inst))
				worstHealth = max(worstHealth, healthLevel(inst))
			case inst.State == starting && inst.Pending != nil:
				elsewhere = append(elsewhere, inst.Title()+" waits: "+inst.Pending.Awaited())
			case inst.LastKnown.IsZero():
				elsewhere = append(elsewhere, inst.Title()+" "+inst.Word())
			default:
				elsewhere = append(elsewhere, inst.Title()+" "+inst.Word()+" for "+age(inst.LastKnown, s.At))
			}
		}
		runsOn, strict := place(&w), ""
		if a := svc.Anycast; a != nil && w.Runs == api.Running {
			runsOn = a.Summary()
			since, health, elsewhere = nil, slices.Compact(slices.Sorted(slices.Values(health))), []string{a.NotServing()}
		}
		if !svc.DownSince.IsZero() && w.Runs != api.Running {
			since = []string{age(svc.DownSince, s.At)}
		}
		healthCell := text("")
		if len(health) > 0 {
			healthCell = rated(worstHealth, strings.Join(health, ", "))
		}
		if svc.Strict() {
			strict = "strict"
		}
		rows = append(rows, []cell{
			text(svc.Name), text(svc.Group), rated(diagnosis.ServiceLevel(svc, &w), runsOn),
			text(strings.Join(since, ", ")), healthCell,
			text(strings.Join(svc.Addresses, ", ")), text(strings.Join(elsewhere, ", ")),
			text(strict), servedCell(svc.Served, s.At), protectedCell(svc, s.At),
		})
	}
	p.table(rows...)
}

// printAnycast says of each node why it serves or does not.
func (p *printer) printAnycast(a *api.Anycast) {
	rows := [][]cell{head("NODE", "STATE", "WHY")}
	for _, n := range a.Nodes {
		rows = append(rows, []cell{text(n.Node), rated(diagnosis.AnycastLevel(n), string(n.State)), text(n.Reason)})
	}
	p.table(rows...)
}

// place says where a service or group runs.
func place(w *diagnosis.Where) string {
	switch {
	case w.Runs == api.Running:
		return w.Titles()
	case w.Runs == api.NotKnown && len(w.On) > 0:
		return "not known, last " + w.Titles()
	case w.Runs == api.NotKnown:
		return "not known"
	case w.Why == api.WhyStopped:
		return "stopped"
	}
	return "nowhere"
}

func healthWord(i *api.Instance) string {
	if i.Has(api.FlagRecovering) {
		return "recovering"
	}
	return i.Health
}

// healthLevel is the level of healthWord.
func healthLevel(i *api.Instance) diagnosis.Level {
	if i.Has(api.FlagRecovering) {
		return diagnosis.LevelBusy
	}
	return diagnosis.HealthLevel(i.Health)
}
