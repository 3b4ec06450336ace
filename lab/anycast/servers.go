package anycast

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"srr/lab"
	"srr/lab/cluster"
)

const (
	service = "dns"
	minimum = 2
	unbound = "/usr/sbin/unbound"
	// nodeName is the record that the client queries. Each server answers with its host's name.
	nodeName = "node.example."
	// upstreamName is the record that the check queries. Only the upstream server has it.
	upstreamName = "upstream.example."
)

var (
	serviceAddr = lab.ServiceAddr(0)
	// staticAddr is on the loopback of every host, as an intra-area route of OSPF. srrd does not know it.
	staticAddr   = netip.MustParseAddr("10.0.0.53")
	upstreamAddr = netip.MustParseAddr("10.71.1.251") // on r1
)

// commonConfig runs unbound in the foreground, without files of its own.
const commonConfig = `server:
  do-daemonize: no
  username: ""
  chroot: ""
  pidfile: ""
  use-syslog: no
  do-ip6: no
  module-config: iterator
  access-control: 10.0.0.0/8 allow
`

// nodeConfig has room for the queries of a stall on a busy machine and for all TCP flows. It retries a failed upstream
// server after a second.
const nodeConfig = commonConfig + `  interface: %s
  interface: %s
  ip-freebind: yes
  so-rcvbuf: 8m
  incoming-num-tcp: 8000
  tcp-idle-timeout: 300000
  infra-host-ttl: 1
  local-data: '%s TXT %s'
forward-zone:
  name: %s
  forward-addr: %s
  forward-no-cache: yes
`

const upstreamConfig = commonConfig + `  interface: %s
  local-data: '%s 0 A 192.0.2.1'
`

func (s *show) serverFile(node string) string { return s.lab.Path(node, "unbound.conf") }

func (s *show) writeServerFiles() error {
	files := map[string]string{"r1": fmt.Sprintf(upstreamConfig, upstreamAddr, upstreamName)}
	for _, host := range hosts {
		files[host] = fmt.Sprintf(nodeConfig, serviceAddr, staticAddr, nodeName, host, upstreamName, upstreamAddr)
	}
	var errs []error
	for node, text := range files {
		errs = append(errs, os.WriteFile(s.serverFile(node), []byte(text), 0o644))
	}
	return errors.Join(errs...)
}

func (s *show) startUpstream() error {
	_, err := s.lab.Start("r1", "upstream", unbound, "-c", s.serverFile("r1"))
	return err
}

// addStaticAddress configures staticAddr on a host, until it loses power.
func (s *show) addStaticAddress(ctx context.Context, host string) error {
	_, err := s.lab.Vtysh(ctx, host, "configure terminal", "router ospf", fmt.Sprintf("network %s/32 area 0", staticAddr))
	return errors.Join(err, s.lab.AddAddress(host, staticAddr, true))
}

func (s *show) clusterConfig() cluster.Config {
	return cluster.Config{Binary: s.SRRD, Restart: 100 * time.Millisecond, Services: []cluster.Service{{
		Name: service, On: cluster.Equal(hosts...), Settings: []string{
			fmt.Sprintf("addresses: [%s]", serviceAddr),
			fmt.Sprintf("anycast: {min: %d}", minimum),
			fmt.Sprintf("run: [%s, -c, %q]", unbound, s.serverFile("{host}")),
			fmt.Sprintf("check: {dns: {name: %s}, interval: 500ms, timeout: 1s}", upstreamName),
		},
	}}}
}

// srrctl runs a command on a host. It must succeed.
func (s *show) srrctl(ctx context.Context, host string, args ...string) error {
	socket := []string{"--socket", s.lab.Path(host, "run/srr/srrd.sock")}
	out, err := exec.CommandContext(ctx, filepath.Join(filepath.Dir(s.SRRD), "srrctl"), append(socket, args...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("srrctl %v on %s: %w: %s", args, host, err, out)
	}
	return nil
}
