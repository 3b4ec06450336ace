package systemd

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"srr/internal/agent"

	sd "github.com/coreos/go-systemd/v22/dbus"
)

// Needs implements agent.Preflighter. The load states of all units are queried by one request. The files
// of each unit are a source of their own, so that a hung mount affects no other service.
func (a *Agent) Needs() []agent.Need {
	except := func(mounts agent.Mounts) func(context.Context, []string) []error {
		p := &prerequisites{bus: a.bus, unit: a.unit, mounts: mounts}
		return func(ctx context.Context, _ []string) []error { return []error{p.validate(ctx)} }
	}
	return []agent.Need{
		{Source: "systemd", Item: a.unit, Validate: a.bus.validateUnits},
		{Source: "files of unit " + a.unit, Validate: except(nil), Except: except},
	}
}

// MountPoint implements agent.Mounter.
func (a *Agent) MountPoint() string { return MountPoint(a.unit) }

// MountPoint is the directory that the name of a mount unit encodes; empty for other units.
func MountPoint(unit string) string {
	name, ok := strings.CutSuffix(unit, ".mount")
	if !ok {
		return ""
	}
	dir, _ := strconv.Unquote(`"/` + strings.ReplaceAll(name, "-", "/") + `"`) // resolves \x2d
	return dir
}

// validateUnits returns an error for each unit that is not loaded: missing, masked or invalid.
func (b *Bus) validateUnits(ctx context.Context, units []string) []error {
	listed, err := b.list(ctx, units)
	switch half := len(units) / 2; {
	case err != nil && !refused(err):
		return slices.Repeat([]error{&agent.Unvalidated{Why: "query systemd: " + err.Error()}}, len(units))
	case err == nil && len(listed) == len(units): // in the order of the request; an alias has its real name
		errs := make([]error, len(units))
		for i, unit := range units {
			errs[i] = state{load: listed[i].LoadState}.loaded(unit)
		}
		return errs
	case half > 0: // one name that systemd rejects spoils the response
		return append(b.validateUnits(ctx, units[:half]), b.validateUnits(ctx, units[half:])...)
	}
	return []error{state{load: "rejected by systemd"}.loaded(units[0])}
}

func (b *Bus) list(ctx context.Context, units []string) (listed []sd.UnitStatus, err error) {
	b.enclosing.yield(ctx)
	err = b.query(ctx, func(conn *sd.Conn) (err error) {
		listed, err = conn.ListUnitsByNamesContext(ctx, units)
		return err
	})
	return listed, err
}
