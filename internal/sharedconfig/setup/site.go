package setup

import (
	"fmt"
	"net/netip"
	"regexp"
	"strconv"

	"srr/internal/base/routerid"
)

// Site is the host on which a backup is restored. An empty Address or RouterID is that in the backup.
type Site struct {
	Node, Address, RouterID string
}

// These match lines of the srr.yaml in a backup, which config.JoinFile has written.
var (
	routerIDLine = regexp.MustCompile(`(?m)^  router-id: .*\n`)
	mediumLine   = regexp.MustCompile(`(?m)^medium:`)
	listenLine   = regexp.MustCompile(`(?m)^  listen: "(.*)"$`)
)

// MoveTo gives a server of the backup the address and router ID of a site, in Trust and in its file.
func (s *Saved) MoveTo(site Site) (err error) {
	t, file := s.Trust.Clone(), s.Files[site.Node]
	m, usesOSPF := t.Member(site.Node), mediumLine.MatchString(file)
	if site.Address != "" {
		a, err := netip.ParseAddr(site.Address)
		if err != nil || a.IsUnspecified() || a.IsMulticast() || a.Is4In6() || a.Zone() != "" {
			return fmt.Errorf("--node %s=%.64s: want an IP address of this host, without a port", site.Node, site.Address)
		}
		if a.Is4() != m.Peer.Addr().Is4() && len(t.Members) > 1 {
			return fmt.Errorf("--node %s=%s: the other members have addresses of the other IP version", site.Node, a)
		}
		m.Peer, m.Vote, m.Links = netip.AddrPortFrom(a, m.Peer.Port()), netip.AddrPortFrom(a, m.Vote.Port()), nil
		file = withAddress(file, site.Node, m.Peer)
	}
	switch {
	case site.RouterID != "" && !usesOSPF:
		return fmt.Errorf("--router-id: the cluster %s does not use OSPF", s.Cluster)
	case site.RouterID != "":
		m.RouterID, err = routerid.Parse(site.RouterID)
		if err != nil {
			return fmt.Errorf("--router-id: %w", err)
		}
		file = routerIDLine.ReplaceAllLiteralString(file, "  router-id: "+m.RouterID.String()+"\n")
	case site.Address != "" && !usesOSPF:
		m.RouterID, m.Renumbered = routerid.OfPeer(m.Name, m.Peer.Addr()), false
		file = routerIDLine.ReplaceAllLiteralString(file, "")
	}
	if err := t.Check(); err != nil {
		return fmt.Errorf("%w; restore the backup as that server, or choose another address", err)
	}
	s.Trust, s.Files[site.Node] = t, file
	return nil
}

// withAddress changes the entry of a server in peers, and its console unless that is private.
func withAddress(file, node string, at netip.AddrPort) string {
	peerLine := regexp.MustCompile(`(?m)^(peers:\n(?:  .*\n)*?  "?` + regexp.QuoteMeta(node) + `"?: ).*$`)
	file = peerLine.ReplaceAllString(file, "${1}"+strconv.Quote(at.String()))
	return listenLine.ReplaceAllStringFunc(file, func(line string) string {
		console, err := netip.ParseAddrPort(listenLine.FindStringSubmatch(line)[1])
		if err != nil || console.Addr().IsLoopback() {
			return line
		}
		return "  listen: " + strconv.Quote(netip.AddrPortFrom(at.Addr(), console.Port()).String())
	})
}
