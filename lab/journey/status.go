package journey

import (
	"context"
	"fmt"
	"slices"
	"time"

	"srr/internal/api"
	apiclient "srr/internal/api/client"
	"srr/lab/statuscheck"
)

// statusLimits allow for emulated guests on a busy host. A journey waits for the effect of each step, so
// the cluster is at rest after it.
var statusLimits = statuscheck.Limits{Detection: 20 * time.Second, Failover: 4 * time.Minute, Flaps: 2}

// monitorStatus begins to compare the status of the servers with the responses of the client's service.
func (s *site) monitorStatus(service string) task {
	return func(ctx context.Context) error {
		limits := statusLimits
		limits.Detection += s.tolerance
		s.monitor = statuscheck.New(statuscheck.Config{
			Limits: limits, Nodes: servers, Snapshot: s.snapshot, Interval: 2 * time.Second,
			Outages: func() []statuscheck.Outage { return s.responses.Outages(service, time.Now()) },
		})
		s.monitor.Start(ctx)
		s.lab.BeforePowerOff = s.monitor.Losing
		return nil
	}
}

func (s *site) snapshot(ctx context.Context, name string) (api.Snapshot, error) {
	if g := s.guests[name]; g != nil {
		return g.Snapshot(ctx)
	}
	c := apiclient.New(s.lab.Path(name, "run/srr/srrd.sock"))
	defer c.Close()
	return c.Snapshot(ctx)
}

// disturb tells the monitor that the journey does something to the cluster, until done is called.
func (s *site) disturb() (done func()) {
	if s.monitor == nil {
		return func() {}
	}
	return s.monitor.Disturb()
}

// green waits until the status of all servers is green.
func (s *site) green(ctx context.Context) error { return s.monitor.AwaitGreen(ctx) }

// concludeStatus ends the monitoring. A journey that ends with all servers on has a healthy cluster.
func (s *site) concludeStatus(ctx context.Context) error {
	if s.monitor == nil {
		return fmt.Errorf("the status was never monitored: the journey has no section %q", lastSetup)
	}
	if !slices.ContainsFunc(servers, s.lab.Off) {
		if err := s.green(ctx); err != nil {
			return err
		}
	}
	return s.checkStatus()
}

func (s *site) checkStatus() error {
	result, err := s.monitor.Stop()
	s.monitor, s.lab.BeforePowerOff = nil, nil
	fmt.Fprintf(s.Out, "        status: %v\n", result)
	return err
}
