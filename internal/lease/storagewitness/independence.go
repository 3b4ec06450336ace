package storagewitness

import (
	"fmt"
	"net/netip"
	"slices"

	"srr/internal/base/subnet"
)

const independenceRemedy = "use storage that works without either server, and that no service uses"

// checkServer refuses an NFS, SMB or iSCSI server that fails together with a server of the cluster.
func checkServer(address string, c *Cluster) error {
	server, err := netip.ParseAddr(address)
	if err != nil {
		return nil // the kernel does not say
	}
	server = server.Unmap().WithZone("")
	what := c.Addresses[server]
	if what == "" && (server.IsLoopback() || slices.Contains(subnet.Own(subnet.Host{}), server)) {
		what = "an address of this server"
	}
	if what != "" {
		return fmt.Errorf("is served from %s, %s: %s", server, what, independenceRemedy)
	}
	return nil
}
