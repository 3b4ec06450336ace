package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/lab"
	"srr/lab/poll"
	"srr/lab/statuscheck"
)

const pollInterval = 25 * time.Millisecond

// Cluster is srrd on the hosts of a lab.
type Cluster struct {
	lab    *lab.Lab
	config Config
}

// Start configures and starts srrd on every host that has a service. It deletes the state of an earlier cluster in this
// lab. Guests start srrd themselves when they boot.
func Start(l *lab.Lab, c Config) (*Cluster, error) {
	for _, host := range c.daemons() {
		path, err := c.write(l, host)
		if err != nil {
			return nil, err
		}
		if n, err := l.Topology().Node(host); err != nil || n.Kind == lab.Guest {
			continue
		}
		if err := c.start(l, host, path); err != nil {
			return nil, fmt.Errorf("start cluster: %w", err)
		}
	}
	return &Cluster{lab: l, config: c}, nil
}

// start starts srrd on a host that is not a guest.
func (c *Config) start(l *lab.Lab, host, path string) error {
	if _, err := os.Stat(c.Binary); err != nil {
		return fmt.Errorf("%w; build it first", err)
	}
	state := l.Path(host, "state")
	if err := errors.Join(os.RemoveAll(state), os.MkdirAll(state, 0o700)); err != nil {
		return err
	}
	argv := []string{c.Binary, "--config", path}
	if c.Debug {
		argv = append(argv, "--debug")
	}
	return l.StartDaemon(host, lab.Daemon{
		Argv: argv, Restart: c.Restart,
		StopPost: []string{c.Binary, "cleanup", "--config", path},
	})
}

// Stop ends srrd on all hosts.
func (k *Cluster) Stop() error {
	var errs []error
	for _, host := range k.config.daemons() {
		if !k.lab.Off(host) {
			errs = append(errs, k.lab.StopDaemon(host))
		}
	}
	return errors.Join(errs...)
}

// Client talks to srrd on a host. The host's /run is a directory of the lab.
func (k *Cluster) Client(host string) *client.Client {
	return client.New(k.lab.Path(host, "run/srr/srrd.sock"))
}

// Snapshot is the cluster as one host sees it.
func (k *Cluster) Snapshot(ctx context.Context, host string) (api.Snapshot, error) {
	c := k.Client(host)
	defer c.Close()
	return c.Snapshot(ctx)
}

// Instance returns a host's report of its own instance of a service, or nil.
func (k *Cluster) Instance(ctx context.Context, host, service string) *api.Instance {
	s, err := k.Snapshot(ctx, host)
	if err != nil {
		return nil
	}
	svc, err := s.FindService(service)
	if err != nil {
		return nil
	}
	for i := range svc.Instances {
		if svc.Instances[i].RouterID == s.RouterID {
			return &svc.Instances[i]
		}
	}
	return nil
}

// Live are the hosts that have power.
func (k *Cluster) Live() []string {
	return slices.DeleteFunc(k.config.hosts(), k.lab.Off)
}

// started lists the services that a host reports as started and announced on itself.
func started(s *api.Snapshot) map[string]bool {
	out := map[string]bool{}
	for i := range s.Services {
		for _, inst := range s.Services[i].Instances {
			if inst.RouterID == s.RouterID && inst.State == "active/started" && announced(&inst) {
				out[s.Services[i].Name] = true
			}
		}
	}
	return out
}

// announced reports whether all addresses of an instance are announced.
func announced(i *api.Instance) bool {
	return !slices.ContainsFunc(i.Addresses, func(a api.Address) bool { return !a.Announced })
}

// Holder is the host that reports that it runs a service. "": none.
func (k *Cluster) Holder(ctx context.Context, service string) string {
	for _, host := range k.Live() {
		if s, err := k.Snapshot(ctx, host); err == nil && started(&s)[service] {
			return host
		}
	}
	return ""
}

// Settled waits until the hosts with power have settled, see [statuscheck.Cluster.Settled].
func (k *Cluster) Settled(ctx context.Context) error {
	return k.settle(ctx, k.expected())
}

// SettledWithFault is Settled while an injected fault persists. Every service runs, but need not be on its preferred
// host, or protected.
func (k *Cluster) SettledWithFault(ctx context.Context) error {
	c := k.expected()
	c.Faulty = true
	return k.settle(ctx, c)
}

// Formed is Settled for services that cannot run yet, such as a mirror that has not been created.
func (k *Cluster) Formed(ctx context.Context) error {
	c := k.expected()
	c.Services = nil
	return k.settle(ctx, c)
}

func (k *Cluster) expected() *statuscheck.Cluster {
	c := &statuscheck.Cluster{Servers: k.Live(), Anycast: map[string]int{}, Snapshot: k.Snapshot}
	for _, host := range k.config.daemons() {
		if k.lab.Off(host) {
			c.Down = append(c.Down, host)
		}
	}
	for _, s := range k.config.Services {
		c.Services = append(c.Services, s.Name)
		if s.has("anycast") {
			c.Anycast[s.Name] = s.offeredBy(c.Servers)
		}
	}
	return c
}

func (k *Cluster) settle(ctx context.Context, c *statuscheck.Cluster) error {
	return k.wait(ctx, "a settled cluster", c.Settled)
}

// WaitOn waits until a host runs a service.
func (k *Cluster) WaitOn(ctx context.Context, service, host string) error {
	return k.wait(ctx, service+" on "+host, func(ctx context.Context) error {
		if on := k.Holder(ctx, service); on != host {
			return fmt.Errorf("it is on %q", on)
		}
		return nil
	})
}

// Move requests that a unit runs on a host, and does not wait for the move. The node that gets the request forwards it.
func (k *Cluster) Move(ctx context.Context, unit, host string) error {
	c := k.Client(host)
	defer c.Close()
	_, err := c.Do(ctx, api.Request{Verb: api.Move, Unit: unit, Node: host})
	return err
}

// MoveAndWait moves a unit, of which one service is given, and waits for it.
func (k *Cluster) MoveAndWait(ctx context.Context, unit, service, host string) error {
	if err := k.Move(ctx, unit, host); err != nil {
		return err
	}
	return k.WaitOn(ctx, service, host)
}

// wait polls until check succeeds. The error has its last failure, and the path of the daemons' logs.
func (k *Cluster) wait(ctx context.Context, what string, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, k.waitTimeout())
	defer cancel()
	if err := (poll.Policy{Interval: pollInterval}).Wait(ctx, what, func() error { return check(ctx) }); err != nil {
		return fmt.Errorf("%w (see %s)", err, k.logs())
	}
	return nil
}

// waitTimeout exceeds any wait of srrd: 62 s for a node that fell silent just after it became reachable again, as on a
// busy machine where BFD missed a packet.
func (k *Cluster) waitTimeout() time.Duration {
	return 90*time.Second + 3*k.lab.Timers().Detect
}

// logs is a pattern for the log directories of all nodes.
func (k *Cluster) logs() string {
	return filepath.Join(lab.StateRoot, k.lab.Prefix(), "*/log")
}

// WaitElsewhere waits until a host other than this one runs a service.
func (k *Cluster) WaitElsewhere(ctx context.Context, service, host string) error {
	return k.wait(ctx, service+" elsewhere than on "+host, func(ctx context.Context) error {
		for _, h := range k.Live() {
			if s, err := k.Snapshot(ctx, h); err == nil && h != host && started(&s)[service] {
				return nil
			}
		}
		return errors.New("no other host runs it")
	})
}
