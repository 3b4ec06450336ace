package pacemaker

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"srr/internal/config"
)

// validate loads the output as each node would, and refuses the units that srrd does not accept.
func (c *cluster) validate(ctx context.Context) error {
	for {
		c.resolveAvoidance()
		before := len(c.imported())
		shared, owners := c.sharedConfiguration()
		for _, n := range c.nodes {
			if err := c.validateNode(ctx, n, shared, owners); err != nil {
				return err
			}
		}
		if len(c.imported()) == before {
			return nil
		}
	}
}

func (c *cluster) validateNode(ctx context.Context, n *node, shared *config.Shared, owners map[string]*unit) error {
	loaded, err := config.LoadShared(ctx, n.name+"/srr.yaml", c.mainFile(n), shared)
	problems, _ := errors.AsType[config.Problems](err)
	if err == nil {
		problems = loaded.Warnings
	}
	for _, p := range problems {
		switch u := owners[p.Document]; {
		case u == nil && p.Advisory:
		case u == nil:
			return fmt.Errorf("srrd would not accept the nodes or their fence devices: %s", p.Message)
		case p.Advisory:
			u.changed(u.tops[0].Place, "as in Pacemaker, %s; %s", p.Message, p.Hint)
		default:
			u.refuse(u.tops[0].Place, "srrd would not accept %s: %s", p.Document, p.Message)
		}
	}
	return nil
}

// sharedConfiguration returns what srrctl config apply would commit, and the unit of each document.
func (c *cluster) sharedConfiguration() (*config.Shared, map[string]*unit) {
	shared, owners := &config.Shared{Documents: map[string]string{}}, map[string]*unit{}
	for _, u := range c.imported() {
		documents, _, err := config.Split(u.fileName(), c.definitions(u))
		if problems, ok := errors.AsType[config.Problems](err); ok {
			u.refuse(u.tops[0].Place, "srrd would not accept its definitions: %s", problems[0].Message)
		}
		for name, text := range documents {
			shared.Documents[name], owners[name] = text, u
		}
	}
	if len(c.fencing) > 0 {
		shared.Documents["settings"] = c.settings()
	}
	for _, n := range c.nodes {
		shared.Members = append(shared.Members, config.Member{
			Name: n.name, Links: n.addresses[1:],
			Peer: netip.AddrPortFrom(n.addresses[0], config.PeersPort), Vote: netip.AddrPortFrom(n.addresses[0], config.VotesPort),
		})
	}
	// These stand in for the witnesses that the operator adds.
	const voters = 3
	for i := len(c.nodes); i < voters; i++ {
		address := netip.AddrFrom4([4]byte{198, 19, 255, byte(250 + i)})
		shared.Members = append(shared.Members, config.Member{Name: fmt.Sprint("future-witness-", i), Witness: true, Vote: netip.AddrPortFrom(address, config.VotesPort)})
	}
	for _, m := range shared.Members[:voters] {
		shared.Voters = append(shared.Voters, m.Name)
	}
	return shared, owners
}
