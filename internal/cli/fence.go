package cli

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/api/command"
)

// fenceLists makes fence list the devices if no node is named.
func (a *app) fenceLists(spec *command.Spec, cmd *cobra.Command) {
	send := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, given []string) error {
		if len(given) > 0 {
			return send(cmd, given)
		}
		flags, err := a.values(spec, cmd, given)
		if err != nil {
			return err
		}
		if len(flags) > 0 {
			return a.usage(errors.New("name the node"))
		}
		return a.listFenceDevices(cmd.Context())
	}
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
		a.print.line(text("No other node has a fence device: see the key fencing in the shared settings (srr.yaml if unshared)."))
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

func fenceState(d *api.FenceDevice) cell {
	if d.Ready() {
		return in(green, d.State())
	}
	return in(yellow, d.State())
}

func (p *printer) printFenceDevices(devices []api.FenceDevice, now time.Time) {
	rows := [][]cell{head("NODE", "AGENT", "DEVICE", "POWER", "OFF TIME", "TEST AGE", "FAULT")}
	for i := range devices {
		d := &devices[i]
		rows = append(rows, []cell{text(d.Node), text(d.Agent), fenceState(d), text(d.Power), text(d.Timing()), text(age(d.TestedAt, now)), text(d.Fault)})
		for _, part := range d.Parts {
			rows = append(rows, []cell{text(""), text(part.Agent), text(part.OptionsFile), text(part.Power), text(""), text(""), text("")})
		}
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
