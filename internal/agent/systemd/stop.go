package systemd

import (
	"context"
	"errors"
	"fmt"

	"github.com/godbus/dbus/v5"
)

// noSuchUnit is systemd's answer for a unit that it has not loaded, and so does not run.
const noSuchUnit = "org.freedesktop.systemd1.NoSuchUnit"

// Stop requests the stop of all units at once, on its own connection. It waits until systemd has queued the jobs, not
// until they finish. From then on systemd restarts none of them by itself.
func Stop(ctx context.Context, units []string) error {
	if len(units) == 0 {
		return nil
	}
	conn, err := DialHost(nil)
	if err != nil {
		return err
	}
	defer conn.Close()
	manager := conn.Object("org.freedesktop.systemd1", "/org/freedesktop/systemd1")
	calls := make([]*dbus.Call, len(units))
	for i, unit := range units {
		calls[i] = manager.GoWithContext(ctx, "org.freedesktop.systemd1.Manager.StopUnit", 0, make(chan *dbus.Call, 1), unit, "replace")
	}
	var errs []error
	for i, call := range calls {
		<-call.Done
		var response dbus.Error
		if err := call.Err; err != nil && !(errors.As(err, &response) && response.Name == noSuchUnit) {
			errs = append(errs, fmt.Errorf("stop unit %s: %w", units[i], err))
		}
	}
	return errors.Join(errs...)
}
