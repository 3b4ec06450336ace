package daemon

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"srr/internal/agent"
	"srr/internal/api"
	"srr/internal/api/diagnosis"
	"srr/internal/config"
	"srr/internal/frr/doctor"
	"srr/internal/routing/address"
	"srr/internal/service"
)

// inspector looks at what surrounds the core.
type inspector struct{ d *Daemon }

// LSDB reads the browser's database.
func (i *inspector) LSDB(ctx context.Context, q api.LSDBQuery) ([]api.LSA, error) {
	return i.d.lsdb.query(ctx, q)
}

// Doctor examines the router, or the peers.
func (i *inspector) Doctor(ctx context.Context) ([]api.Check, error) {
	var e doctor.Expect
	var c *config.Config
	var onLAN []doctor.Finding
	if err := i.d.inLoop(ctx, func() { e, c, onLAN = i.d.expected(), i.d.cfg, lanFindings(i.d.applied.states) }); err != nil {
		return nil, err
	}
	var facts doctor.Facts
	var report doctor.Report
	if c.Direct {
		report.Findings = peerFindings(i.d.snapshot.Load(), c)
	} else {
		facts = doctor.Read(ctx, i.d.vty, e)
		second, err := i.reachability(ctx)
		if err != nil {
			return nil, err
		}
		report.Findings = append(doctor.Check(facts, e).Findings, second)
	}
	report.Findings = slices.Concat(report.Findings, missingFindings(i.d.snapshot.Load()), onLAN, i.d.hostRoutes.Findings(ctx), bindFindings(c.Services),
		hurriedUnits(ctx, c.Services, Prober{}), quorumFindings(c, facts), strictFindings(i.d.snapshot.Load().Alarms), i.d.consoleFindings())
	out := make([]api.Check, len(report.Findings))
	for k, f := range report.Findings {
		out[k] = findingView(f)
	}
	return append(out, diagnosis.PreflightChecks(i.d.snapshot.Load())...), nil
}

// bindFindings: a service starts before its address is announced, and the kernel lets it bind to one of
// IPv6 only afterwards.
func bindFindings(services []config.Service) []doctor.Finding {
	at := slices.IndexFunc(services, func(s config.Service) bool {
		return s.Primitives[service.Start] && slices.ContainsFunc(s.Addresses, netip.Addr.Is6)
	})
	if set, _ := os.ReadFile("/proc/sys/net/ipv6/ip_nonlocal_bind"); at < 0 || string(set) != "0\n" {
		return nil
	}
	const setting = "net.ipv6.ip_nonlocal_bind=1"
	return []doctor.Finding{{
		Name: "ipv6-bind", Level: doctor.Warn, Is: "a service such as " + services[at].Name + " can listen on the wildcard address, " +
			"but cannot bind its own IPv6 address", Want: setting,
		Lines: []string{"# shell:", "echo " + setting + " >/etc/sysctl.d/srr.conf", "sysctl " + setting}, Gain: `its start does not fail with "Cannot assign requested address"`,
	}}
}

// hurriedUnits are those that get less time than they say that they need.
func hurriedUnits(ctx context.Context, services []config.Service, prober config.Prober) (all []doctor.Finding) {
	for i := range services {
		for _, h := range services[i].ShortTimeouts(ctx, prober) {
			all = append(all, doctor.Finding{
				Name: "unit-timeout", On: services[i].Name, Level: doctor.Warn, Is: h.Error(), Want: h.Hint(),
				Gain: "the service is not killed before it has shut down, so no crash recovery is needed",
			})
		}
	}
	return all
}

func (d *Daemon) expected() doctor.Expect {
	arrival := d.cfg.Routing.MinArrival
	e := doctor.Expect{RouterID: d.cfg.RouterID, Scopes: scoped(d.cfg), MinArrival: arrival, Hold: address.HoldFor(arrival)}
	for i := range d.cfg.Services {
		s := &d.cfg.Services[i]
		e.Services = append(e.Services, d.cfg.ByOSPFd(s)...)
		if s.Agent.Unit != "" {
			e.Units = append(e.Units, s.Agent.Unit)
		}
	}
	return e
}

var levelWords = map[doctor.Level]string{
	doctor.OK: api.CheckOK, doctor.Warn: api.CheckAdvice, doctor.Fail: api.CheckBad, doctor.Unknown: api.CheckUnknown,
}

func findingView(f doctor.Finding) api.Check {
	name := f.Name
	if f.On != "" {
		name += " " + f.On
	}
	return api.Check{Name: name, Result: levelWords[f.Level], Found: f.Is, Want: f.Want, Gain: f.Gain, Fix: strings.Join(f.Lines, "\n")}
}

// Outputs returns what primitives printed.
func (i *inspector) Outputs(ctx context.Context, name, primitive string) ([]api.Output, error) {
	if err := i.known(ctx, name); err != nil {
		return nil, err
	}
	var out []api.Output
	for _, o := range i.d.runner.Outputs(name) {
		if primitive != "" && o.Primitive.String() != primitive {
			continue
		}
		v := api.Output{Service: name, Primitive: o.Primitive.String(), At: o.At, Output: string(o.Stdout) + string(o.Stderr)}
		i.d.results.complete(&v)
		out = append(out, v)
	}
	return out, nil
}

func (i *inspector) known(ctx context.Context, name string) error {
	ok := false
	if err := i.d.inLoop(ctx, func() { ok = i.d.byName[name] != nil }); err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("service %q is not configured on this node: %w", name, api.ErrNotFound)
	}
	return nil
}

// Status calls the primitive `status` now, beside whatever else runs.
func (i *inspector) Status(ctx context.Context, name string) (api.Output, error) {
	var req agent.Request
	var has bool
	if err := i.d.inLoop(ctx, func() {
		if s := i.d.byName[name]; s != nil {
			has = s.Primitives[service.Status]
			req = agent.Request{
				Service: name, Primitive: service.Status, Timeout: max(s.Timeout[service.Status], 10*time.Second),
				Env: agent.Env{Addresses: s.Addresses, Node: i.d.cfg.Name, RouterID: i.d.cfg.RouterID.String(), Group: s.Group, Reason: "operator", Peers: i.d.core.Partners(name)},
			}
		}
	}); err != nil {
		return api.Output{}, err
	}
	if req.Service == "" || !has {
		return api.Output{}, fmt.Errorf("service %q has no status action on this node: %w", name, api.ErrNotFound)
	}
	start := time.Now()
	r := i.d.agents.of(name).Call(ctx, req)
	v := api.Output{Service: name, Primitive: "status", At: time.Now(), TookSeconds: time.Since(start).Seconds(), Outcome: r.Outcome.String(), Code: r.Code, Text: r.Text}
	for _, o := range i.d.runner.Outputs(name) {
		if o.Primitive == service.Status {
			v.Output = string(o.Stdout) + string(o.Stderr)
		}
	}
	return v, nil
}
