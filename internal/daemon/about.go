package daemon

import (
	"context"
	"maps"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/api"
	"srr/internal/base/tolerance"
	"srr/internal/config"
	"srr/internal/doctor/frrcheck"
)

// About implements apiserver.Host.
func (b *apiBackend) About(ctx context.Context) (api.About, error) {
	d := b.d
	self := d.snapshot.Load()
	a := api.About{Node: self.Node, RouterID: self.RouterID, Certificates: d.pki.Certificates(time.Now()), Timers: ownTimers(d.config.Load().Config)}
	a.Versions = []api.Fact{{Name: "SRR", Value: d.opt.Software}, {Name: "Go", Value: runtime.Version()}}
	if !d.config.Load().Direct {
		b.addRouterInfo(ctx, &a)
	}
	if v := kernel(); v != "" {
		a.Versions = append(a.Versions, api.Fact{Name: "Linux", Value: v})
	}
	return a, nil
}

// addRouterInfo adds FRR's version and timers.
func (b *apiBackend) addRouterInfo(ctx context.Context, a *api.About) {
	if v, err := frrcheck.ReadVersion(ctx, b.d.network.VTY()); err != nil {
		a.Unread = append(a.Unread, err.Error())
	} else {
		a.Versions = append(a.Versions, api.Fact{Name: "FRR", Value: v})
	}
	timers, unread := frrcheck.ReadTimers(ctx, b.d.network.VTY())
	for _, t := range timers {
		a.Timers = append(a.Timers, api.Fact{On: t.On, Name: t.Name, Value: t.Is})
	}
	for _, what := range slices.Sorted(maps.Keys(unread)) {
		a.Unread = append(a.Unread, what+": "+unread[what].Error())
	}
}

func kernel() string {
	var u unix.Utsname
	if unix.Uname(&u) != nil {
		return ""
	}
	return unix.ByteSliceToString(u.Release[:])
}

// ownTimers lists the timers of the configuration.
func ownTimers(c *config.Config) []api.Fact {
	out := []api.Fact{
		{Name: "alone after", Value: c.Join.AloneAfter.String() + " after startup, a node that sees no other node may start services"},
		{Name: "leave grace", Value: c.LeaveGrace.String() + " between the withdrawal of a record and the deactivate action"},
		{Name: "detach for", Value: c.DetachFor.String() + " is how long addresses remain after srrd detaches"},
		{Name: "tolerance", Value: c.Tolerance.String() + " is the longest stall that must have no consequence"},
		{Name: "address lifetime", Value: tolerance.AddressLifetime(c.Tolerance, 0, 0).String() + " is how long addresses remain at least if srrd does not renew them"},
		{Name: "min arrival", Value: c.Routing.MinArrival.String() + " is the minimum LSA arrival interval assumed for every router"},
	}
	if c.Direct {
		out[len(out)-1] = api.Fact{Name: "heartbeat", Value: c.Heartbeat.String() + "; a peer is lost after three, plus the tolerance"}
	}
	for i := range c.Services {
		s := &c.Services[i]
		value := "dead after " + tolerance.DeadAfter(c.Tolerance, s.DeadAfter).String() + " of silence"
		if s.HasCheck {
			value += ", checked every " + s.CheckInterval.String()
		}
		out = append(out, api.Fact{On: s.Name, Name: "service", Value: value})
	}
	return out
}
