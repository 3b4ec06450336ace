package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/frr/doctor"
	"srr/internal/frr/filter"
)

// filterInterval is how often the rule is looked for: whoever loads a firewall
// anew flushes the rules of everybody.
const filterInterval = 30 * time.Second

// filterRetry is the pause after a look that failed: the API may be open meanwhile.
const filterRetry = 5 * time.Second

// closeAPI closes ospfd's API to other hosts, or makes sure that it is closed
// already. Otherwise this node does not start, unless its configuration says so.
func (d *Daemon) closeAPI(ctx context.Context) error {
	if !d.cfg.Medium.Filter {
		return nil
	}
	port := d.cfg.Medium.OSPFAPI.Port()
	err := filter.Install(ctx, port)
	if err == nil {
		d.log.Info("closed the OSPF API to other hosts", "port", port, "table", filter.Table)
		d.closers.addContext("firewall rule for the OSPF API", d.openAPI)
		return nil
	}
	if doctor.APIClosed(port) {
		d.log.Warn("cannot install the firewall rule for the OSPF API, which currently listens only on loopback", "port", port, "err", err)
		return nil
	}
	return fmt.Errorf("%w\nospfd accepts connections from any host on that port. Block port %d yourself and set medium: {api-filter: none}, "+
		"or fix the error that nft reports", err, port)
}

// openAPI undoes that. A daemon that detaches leaves it, like its services.
func (d *Daemon) openAPI(ctx context.Context) error {
	if d.detaching {
		return nil
	}
	return filter.Remove(ctx)
}

// keepAPIClosed sees to it that it stays.
func (d *Daemon) keepAPIClosed(ctx context.Context, m config.Medium) {
	if !m.Filter {
		return
	}
	for pause := filterInterval; clock.Pause(ctx, clock.Until(pause)); {
		err := d.closeAgain(ctx, m.OSPFAPI.Port())
		if pause = filterInterval; err != nil {
			pause = filterRetry
		}
		if ctx.Err() == nil {
			d.inLoopSoon(func() { d.apiOpen = err })
		}
	}
}

func (d *Daemon) closeAgain(ctx context.Context, port uint16) error {
	closed, err := filter.Installed(ctx, port)
	if closed {
		return nil
	}
	if err == nil {
		d.log.Warn("the firewall rule for the OSPF API was removed; restoring it", "port", port)
	}
	if err := filter.Install(ctx, port); err != nil {
		if errors.Is(err, filter.ErrNoProgram) && doctor.APIClosed(port) {
			return nil // as when srrd started
		}
		return err
	}
	return nil
}

// apiAlarms: the door is open.
func (d *Daemon) apiAlarms() []api.Alarm {
	if d.apiOpen == nil {
		return nil
	}
	return []api.Alarm{api.NewAlarm(alarm.OSPFAPI, api.Alarm{Text: "the OSPF API may be open to other hosts: " + d.apiOpen.Error()})}
}
