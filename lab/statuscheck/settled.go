package statuscheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/service"
)

// Cluster describes what a test has set up. [Cluster.Settled] is the only definition of "the cluster has settled": every
// fixture waits for it before the first fault or command, and after each repair.
type Cluster struct {
	Servers []string // run srrd, and reach each other
	Down    []string // servers and witnesses that are off or cut off
	// Services must run. Others, such as a mirror that has not been created, only need to be offered.
	Services []string
	Anycast  map[string]int // for those that are anycast, the number of instances
	Voters   int            // the size of the quorum; 0: any, or none
	// Faulty: an injected fault persists. Instances may have failed, the shared history may have diverged, and services
	// need not be on their preferred nodes or protected.
	Faulty   bool
	Snapshot func(ctx context.Context, server string) (api.Snapshot, error)
}

// Settled returns nil if the cluster has settled, and otherwise the first condition that does not hold. On every server:
//
//   - the gate is open, and exactly the servers are up;
//   - the quorum has formed, every voter that is not down responds, and all servers have quorum if those are a majority;
//   - the same revision of a shared configuration is in force;
//   - all nodes and instances have the same state as on the other servers;
//   - each service runs once, on its preferred node, and is served and protected where that applies.
func (c *Cluster) Settled(ctx context.Context) error {
	views, err := c.views(ctx)
	if err != nil {
		return err
	}
	for i, s := range views {
		for _, condition := range []func(*api.Snapshot) error{c.membersUp, c.votersFormed, c.instancesAtRest, c.servicesPlaced} {
			if err := condition(s); err != nil {
				return fmt.Errorf("%s: %w", c.Servers[i], err)
			}
		}
	}
	if !c.Faulty && slices.ContainsFunc(views, func(s *api.Snapshot) bool { return s.Shared != nil }) {
		if err := c.revisionApplied(views); err != nil {
			return err
		}
	}
	return c.viewsEqual(views)
}

// RevisionApplied is the part of [Cluster.Settled] that concerns the shared configuration. It also holds while a fault
// keeps the rest from settling.
func (c *Cluster) RevisionApplied(ctx context.Context) error {
	views, err := c.views(ctx)
	if err != nil {
		return err
	}
	return c.revisionApplied(views)
}

// views returns the snapshots in the order of Servers.
func (c *Cluster) views(ctx context.Context) ([]*api.Snapshot, error) {
	var views []*api.Snapshot
	for _, server := range c.Servers {
		s, err := c.Snapshot(ctx, server)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", server, err)
		}
		views = append(views, &s)
	}
	return views, nil
}

func (c *Cluster) live(name string) bool { return slices.Contains(c.Servers, name) }

func (c *Cluster) membersUp(s *api.Snapshot) error {
	if s.Gate.State != api.GateOpen {
		return fmt.Errorf("the gate is %s: %q", s.Gate.State, s.Gate.Reasons)
	}
	var up []string
	for i := range s.Nodes {
		if s.Nodes[i].State == api.NodeUp {
			up = append(up, s.Nodes[i].Name)
		}
	}
	slices.Sort(up)
	if !slices.Equal(up, slices.Sorted(slices.Values(c.Servers))) {
		return fmt.Errorf("the nodes %q are up, want %q", up, c.Servers)
	}
	return nil
}

func (c *Cluster) votersFormed(s *api.Snapshot) error {
	if s.Quorum == nil && c.Voters == 0 {
		return nil
	}
	if s.Quorum == nil || s.Quorum.Set == 0 {
		return errors.New("the quorum has not formed")
	}
	if c.Voters != 0 && len(s.Quorum.Voters) != c.Voters {
		return fmt.Errorf("the quorum has %d voters, want %d", len(s.Quorum.Voters), c.Voters)
	}
	voting := 0
	for _, v := range s.Quorum.Voters {
		if slices.Contains(c.Down, v.Name) {
			continue
		}
		if v.Fault != "" {
			return fmt.Errorf("the voter %s does not count: %s", v.Name, v.Fault)
		}
		voting++
	}
	if 2*voting <= len(s.Quorum.Voters) {
		return nil
	}
	for i := range s.Nodes {
		if n := &s.Nodes[i]; c.live(n.Name) && n.Has(api.FlagNoQuorum) {
			return fmt.Errorf("%s has no quorum yet", n.Name)
		}
	}
	return nil
}

func (c *Cluster) revisionApplied(views []*api.Snapshot) error {
	for i, s := range views {
		if s.Shared == nil || len(s.Shared.Steps) > 0 || len(s.Shared.Branches) > 0 || s.Shared.Revision != views[0].Shared.Revision {
			return fmt.Errorf("%s: the shared configuration is %+v", c.Servers[i], s.Shared)
		}
		for _, server := range c.Servers {
			if m := s.Shared.Member(server); m == nil || m.State != api.MemberCurrent {
				return fmt.Errorf("%s: the member %s is not current: %+v", c.Servers[i], server, m)
			}
		}
	}
	return nil
}

func (c *Cluster) instancesAtRest(s *api.Snapshot) error {
	if c.Faulty {
		return nil
	}
	for i := range s.Services {
		svc := &s.Services[i]
		if svc.Mirror != nil && svc.Mirror.Unheard {
			return fmt.Errorf("the voters have not reported on the mirror %s", svc.Name)
		}
		for _, inst := range c.instances(svc) {
			if inst.State != service.Started.String() && inst.State != service.Stopped.String() {
				return fmt.Errorf("%s is %s on %s", svc.Name, inst.State, inst.Node)
			}
		}
	}
	return nil
}

// instances returns the instances of a service on the servers.
func (c *Cluster) instances(svc *api.Service) []*api.Instance {
	return svc.Select(func(i *api.Instance) bool { return c.live(i.Node) })
}

func (c *Cluster) servicesPlaced(s *api.Snapshot) error {
	for _, name := range c.Services {
		svc, err := s.FindService(name)
		if err != nil {
			return err
		}
		if err := c.placed(s, svc); err != nil {
			return fmt.Errorf("%s %w", name, err)
		}
		if err := c.verdicts(svc); err != nil {
			return fmt.Errorf("%s %w", name, err)
		}
	}
	return nil
}

// placed requires one started instance, on the node that ranks first, unless the service is anycast.
func (c *Cluster) placed(s *api.Snapshot, svc *api.Service) error {
	started := slices.DeleteFunc(c.instances(svc), func(i *api.Instance) bool { return i.State != service.Started.String() })
	want, anycast := c.Anycast[svc.Name]
	if !anycast {
		want = 1
	}
	if len(started) != want {
		return fmt.Errorf("runs on %d nodes, want %d", len(started), want)
	}
	for _, i := range started {
		if i.RouterID == s.RouterID && slices.ContainsFunc(i.Addresses, func(a api.Address) bool { return !a.Announced }) {
			return errors.New("is not announced")
		}
	}
	if c.Faulty || anycast {
		return nil
	}
	// Only a node that has the service ranks it.
	if u := s.Unit(svc.Unit()); u != nil && len(u.Ranking) > 0 && u.Ranking[0] != started[0].RouterID {
		return fmt.Errorf("runs on %s, but %s ranks first", started[0].Node, s.NodeTitle(u.Ranking[0]))
	}
	return nil
}

func (c *Cluster) verdicts(svc *api.Service) error {
	if c.Faulty {
		return nil
	}
	if !atBest(svc.Served) {
		return fmt.Errorf("is not served: %s", describeVerdict(svc.Served))
	}
	if len(c.Down) == 0 && !atBest(svc.Protected) {
		return fmt.Errorf("is not protected: %s", describeVerdict(svc.Protected))
	}
	return nil
}

// atBest reports whether a verdict is as good as it will get. Older versions give no verdicts, and no evidence for those
// of other nodes.
func atBest(v *api.Verdict) bool { return v == nil || v.Green() || v.Cause == api.CauseOldVersion }

func (c *Cluster) viewsEqual(views []*api.Snapshot) error {
	first := c.summary(views[0])
	for i, s := range views[1:] {
		if other := c.summary(s); other != first {
			return fmt.Errorf("%s reports\n%sbut %s reports\n%s", c.Servers[0], first, c.Servers[i+1], other)
		}
	}
	return nil
}

// summary lists what all servers must agree on. They may have last heard a node that is down at different times.
func (c *Cluster) summary(s *api.Snapshot) string {
	var b strings.Builder
	for i := range s.Nodes {
		if n := &s.Nodes[i]; !slices.Contains(c.Down, n.Name) {
			fmt.Fprintf(&b, "%s %s %v\n", n.RouterID, n.State, n.Flags)
		}
	}
	for i := range s.Services {
		for _, inst := range s.Services[i].Instances {
			if !slices.Contains(c.Down, inst.Node) {
				fmt.Fprintf(&b, "%s on %s: %s, %s\n", s.Services[i].Name, inst.RouterID, inst.State, inst.Hold)
			}
		}
	}
	return b.String()
}
