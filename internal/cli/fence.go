package cli

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

func (a *app) fence() *cobra.Command {
	var r api.FenceRequest
	cmd := &cobra.Command{
		Use: "fence [NODE [--yes | --on]]", Short: "Power a node off through its fence device, or list the devices",
		Long: `Cuts the power of NODE without a shutdown, and waits until its fence device reports
"off". The command first shows the consequences and asks for confirmation. Run it on
another server than NODE.

If NODE was running and goes silent, the device is verified. Only a verified device is
used in a failover. So drain each node, fence it once, and power it on again with --on.

Without NODE, the command lists the devices that this node would use. The exit code is
then 5 if one of them is not ready.`,
		Example: `  srrctl fence
  srrctl fence n2
  srrctl fence n2 --on`,
		Args: args("[NODE]"), ValidArgsFunction: a.completeFenced,
		RunE: func(cmd *cobra.Command, given []string) error {
			switch {
			case len(given) == 1:
				r.Node, r.OnBehalf = given[0], a.onBehalf()
				return a.switchPower(cmd.Context(), r)
			case r.On || r.Confirmed:
				return a.usage(errors.New("name the node"))
			}
			return a.listFenceDevices(cmd.Context())
		},
	}
	cmd.Flags().BoolVarP(&r.Confirmed, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVar(&r.On, "on", false, "power the node on")
	return cmd
}

func (a *app) switchPower(ctx context.Context, r api.FenceRequest) error {
	reply, err := a.client.Fence(ctx, r)
	if refusal, ok := errors.AsType[*api.Refusal](err); ok && refusal.NeedsYes && !r.Confirmed && a.InTerminal {
		if !a.confirm(refusal) {
			return errors.New("not confirmed; nothing was done")
		}
		r.Confirmed = true
		reply, err = a.client.Fence(ctx, r)
	}
	if err != nil && ctx.Err() != nil {
		return errors.New("interrupted before the response; srrctl fence shows the state of the power")
	}
	if err != nil {
		return err
	}
	return a.printReply(reply)
}

func (a *app) fenceDevices(ctx context.Context) ([]api.FenceDevice, error) {
	s, err := a.client.Snapshot(ctx)
	if err != nil || s.Quorum == nil {
		return nil, err
	}
	return s.Quorum.Fencing, nil
}

func (a *app) listFenceDevices(ctx context.Context) error {
	devices, err := a.fenceDevices(ctx)
	switch {
	case err != nil:
		return err
	case a.format == formatJSON:
		err = writeJSON(a.Out, append([]api.FenceDevice{}, devices...), "  ")
	case len(devices) == 0:
		a.print.line(text("No other node has a fence device: see the key fencing in srr.yaml."))
	default:
		a.print.printFenceDevices(devices, a.Now())
	}
	for i := range devices {
		if err == nil && !devices[i].Ready() {
			err = errDegraded
		}
	}
	return err
}

func (a *app) completeFenced(_ *cobra.Command, given []string, _ string) ([]string, cobra.ShellCompDirective) {
	return a.complete(func(s *api.Snapshot) (nodes []string) {
		if len(given) == 0 && s.Quorum != nil {
			for _, d := range s.Quorum.Fencing {
				nodes = append(nodes, d.Node)
			}
		}
		return nodes
	})
}

func fenceState(d *api.FenceDevice) cell {
	if d.Ready() {
		return in(green, d.State())
	}
	return in(yellow, d.State())
}

func (p *printer) printFenceDevices(devices []api.FenceDevice, now time.Time) {
	rows := [][]cell{head("NODE", "AGENT", "DEVICE", "POWER", "TEST AGE", "FAULT")}
	for i := range devices {
		d := &devices[i]
		rows = append(rows, []cell{text(d.Node), text(d.Agent), fenceState(d), text(d.Power), text(age(d.TestedAt, now)), text(d.Fault)})
	}
	p.table(rows...)
}

// printFencing is the line about fence devices in the status.
func (p *printer) printFencing(devices []api.FenceDevice) {
	var line []cell
	separator := "Fence devices: "
	for i := range devices {
		line, separator = append(line, text(separator+devices[i].Node+" "), fenceState(&devices[i])), ", "
	}
	if line != nil {
		p.line(line...)
	}
}
