package cluster

import (
	"fmt"
	"path/filepath"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/pki/ca"
	"srr/lab"
)

// Certify creates a CA and the certificates of hosts, as srrctl ca does, and returns each host's directory. Guests have
// them at the default path.
func Certify(l *lab.Lab, hosts ...string) (dir func(host string) string, err error) {
	dir = func(host string) string {
		if n, err := l.Topology().Node(host); err == nil && n.Kind == lab.Guest {
			return l.Path(host, "etc/srr/pki")
		}
		return l.Path(host, "pki")
	}
	c, err := ca.Create(l.Path(hosts[0], "ca"), "lab", time.Now())
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for _, host := range hosts {
		if err := certifyOne(c, l, host, dir(host)); err != nil {
			return nil, fmt.Errorf("certify %s into %s: %w", host, filepath.Base(dir(host)), err)
		}
	}
	return dir, nil
}

func certifyOne(c *ca.CA, l *lab.Lab, host, dir string) error {
	n, err := l.Topology().Node(host)
	if err != nil {
		return err
	}
	var id routerid.ID // a witness has none
	if n.Kind == lab.Host || n.Kind == lab.Guest {
		if id, err = routerid.Parse(n.RouterID.String()); err != nil {
			return err
		}
	}
	keys, err := ca.NewPrivateKeys()
	if err != nil {
		return err
	}
	now := time.Now()
	certs, err := c.IssueNode(ca.Node{Name: host, RouterID: id}, keys.Public(), ca.ValidNode, now)
	if err != nil {
		return err
	}
	list, err := c.CRL(now)
	if err != nil {
		return err
	}
	return ca.WriteNode(dir, c.Certificate, list, certs, &keys)
}
