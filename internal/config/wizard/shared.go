package wizard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"

	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/config/document"
	"srr/internal/identity"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
	"srr/internal/sharedconfig/setup"
)

// initShared is Run for the first server of a shared cluster. Repeating it only prints new tokens, unless it corrects
// a cluster that is still unused.
func initShared(ctx context.Context, o Options, env Env) (err error) {
	if o.Peers == "" || o.Join != "" {
		return errors.New("--shared requires --peers, and is for the first server: the others run the srrctl join that it prints")
	}
	d := newDraft(o)
	d.Peers, d.links, err = parsePeers(o.Peers)
	if err != nil {
		return err
	}
	d.routerIDs, err = parseRouterIDs(o, d.Peers)
	if err != nil {
		return err
	}
	existing, _ := sharedconfig.ReadLog(cmp.Or(env.PKI, identity.DefaultDir)) // Found refuses a damaged history.
	d.mayRefound = o.Force && isUnused(existing)
	c, files, err := d.composeShared(ctx, o, env)
	if err != nil {
		return err
	}
	var docs map[string]string
	if d.serviceFile != "" {
		docs = map[string]string{document.ServicePrefix + d.Service: string(files[d.serviceFile])}
	}
	isNew, err := d.ensureCluster(ctx, c, docs, env)
	if err != nil {
		return err
	}
	if !isNew && len(docs) > 0 {
		fmt.Fprintf(env.Out, "The cluster exists, so --service is ignored: define %s with srrctl config apply FILE.\n", d.Service)
		d.Service, d.Kind = "", ""
		d.Address = ""
	}
	if o.Cluster != "" && o.Cluster != c.Cluster {
		fmt.Fprintf(env.Out, "Cluster %s exists, so --cluster is ignored. Until a server joins, --force founds it anew.\n", c.Cluster)
	}
	d.serviceFile = ""
	if err := d.write(files, env.Out); err != nil {
		return err
	}
	return inviteShared(c, env.Out)
}

// parseRouterIDs reads NAME=ID,…. A peer that is not named gets its IPv4 address. It returns nil for a cluster without OSPF.
func parseRouterIDs(o Options, peers []config.Peer) (map[string]routerid.ID, error) {
	if o.RouterIDs == "" && o.RouterID == "" && o.OSPFAPI == "" {
		return nil, nil
	}
	ids := map[string]routerid.ID{}
	for _, p := range peers {
		ids[p.Name] = routerid.FromAddr(p.Address.Addr())
	}
	for item := range strings.FieldsFuncSeq(o.RouterIDs, func(r rune) bool { return r == ',' }) {
		name, text, _ := strings.Cut(strings.TrimSpace(item), "=")
		ids[name], _ = routerid.Parse(text) // reported below
	}
	if len(ids) != len(peers) || slices.ContainsFunc(peers, func(p config.Peer) bool { return ids[p.Name] == 0 }) {
		return nil, errors.New("--router-ids: give the router ID of each of the --peers whose IPv4 address is not its router ID, as in n1=10.0.0.1,n2=10.0.0.2")
	}
	return ids, nil
}

// composeShared keeps an existing file of this cluster, or composes one. The first service is validated as a local file.
func (d *draft) composeShared(ctx context.Context, o Options, env Env) (c *config.Config, files config.Overlay, err error) {
	if c, err = config.Load(ctx, o.File, config.Source{}); err == nil && c.OptedIn && !o.Force && (c.Shared != nil || d.hasPeersOf(c)) {
		if o.Console && (!c.Console.Listen.IsValid() || o.Edit && !c.Console.Edit) {
			return nil, nil, fmt.Errorf("--console: %s exists, and is kept; edit its section console, see docs/monitoring.md#web-console", o.File)
		}
		if files, err = d.keep(ctx, c, o, env); files == nil {
			d.Service, d.Kind = "", ""
		}
	} else {
		c, files, err = d.compose(ctx, o, env)
	}
	if err == nil && env.PKI != "" && c.Paths.PKI == identity.DefaultDir {
		c.Paths.PKI = env.PKI
		c.Paths.State = cmp.Or(env.State, c.Paths.State)
	}
	return c, files, err
}

// consolePort is the port of the console that --console sets up.
const consolePort = 8443

// ConsoleAddress is on this node's address among the peers, as srrctl join writes it for the others.
func (d *draft) ConsoleAddress() string {
	for _, p := range d.Peers {
		if p.Name == d.Name {
			return netip.AddrPortFrom(p.Address.Addr(), consolePort).String()
		}
	}
	return "" // The loader reports that this node is no peer.
}

// ensureCluster creates the CA and the history, unless the host has a cluster that stays.
func (d *draft) ensureCluster(ctx context.Context, c *config.Config, docs map[string]string, env Env) (isNew bool, _ error) {
	existing, _ := sharedconfig.ReadLog(c.Paths.PKI)    // Found refuses a damaged history.
	isReplaceable := d.mayRefound && isUnused(existing) // A node may have joined during the prompts.
	if existing != nil && !isReplaceable {
		return false, cmp.Or(d.checkPeers(existing), d.checkNames(c, existing))
	}
	t, err := d.foundingTrust(c, env)
	if err != nil {
		return false, err
	}
	root := sharedconfig.Root{Cluster: c.Cluster, Author: c.Name, Summary: foundingSummary, Trust: t, Documents: docs}
	vacant := func() error {
		if p := respondingPeer(ctx, c, env); p != nil {
			return fmt.Errorf("cluster %s already exists: %s responds at %s. Run srrctl node replace %s there, and the command that it prints here",
				c.Cluster, p.Name, p.Address, c.Name)
		}
		return nil
	}
	if existing != nil {
		if !differs(existing.Head(), root) {
			return false, nil
		}
		if err := vacant(); err != nil {
			return false, err
		}
		if err := setAside(c.Paths, existing.Head(), env.Out); err != nil {
			return false, err
		}
	}
	return true, setup.Found(c.Paths.PKI, root, vacant)
}

// foundingTrust returns the members of a new cluster. The first three servers are the voters.
func (d *draft) foundingTrust(c *config.Config, env Env) (*history.Trust, error) {
	if self, _ := c.Peer(c.Name); config.LocalPeer(c.Peers, env.Subnets) != c.Name {
		return nil, fmt.Errorf("this is not %s: no interface of this host has %s", c.Name, self.Address.Addr())
	}
	t := &history.Trust{}
	for _, p := range c.Peers {
		m := history.Member{Name: p.Name, RouterID: p.RouterID(), Peer: p.Address, Vote: netip.AddrPortFrom(p.Address.Addr(), config.VotesPort)}
		m.Links = c.FurtherAddresses(p.Name, p.Address.Addr())
		if at, listed := c.VoteAddress(p.Name); listed {
			m.Vote = at
		}
		if !c.Direct {
			m.RouterID = d.routerIDs[p.Name]
			if m.RouterID == 0 || p.Name == c.Name && m.RouterID != c.RouterID {
				return nil, fmt.Errorf("--router-ids: this cluster uses OSPF; give the router ID of each peer, with %s=%s", c.Name, c.RouterID)
			}
		}
		t.Members = append(t.Members, m)
		if len(c.Peers) >= 3 && len(t.Voters) < 3 {
			t.Voters = append(t.Voters, p.Name)
		}
	}
	return t, nil
}

// inviteShared prints the command to run on each member that has not joined.
func inviteShared(c *config.Config, out io.Writer) error {
	t, err := sharedconfig.ReadTrust(c.Paths.PKI)
	if err != nil {
		return err
	}
	heading := "\nStart srrd here. Then, within a day, run each command below on its node. Keep the tokens secret.\n" +
		"Programs, Makefiles and unit files are not replicated: install them on every node.\n"
	for _, m := range t.Members {
		if !m.Vacant() {
			continue
		}
		line, err := setup.Invite(c.Paths.PKI, t, c.Name, m.Name)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "%s\n%s:\n  %s\n", heading, m.Name, line)
		heading = ""
	}
	return nil
}
