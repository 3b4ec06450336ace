//go:build lab

package machine

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/pki/ca"
)

const membersQuorum = "cluster: shop\nquorum: {voters: {n1: 10.71.1.1, n2: 10.71.1.2, n3: 10.71.1.3}}\n"

// membersConfig has strict services whose units are an alias, a wrapper, and one without processes.
const membersConfig = `peers: {n1: 10.71.1.1}
services:
  alias: {unit: alias.service, exclusion: strict}
  wrapper: {unit: wrapper.service, exclusion: strict}
  hollow: {unit: hollow.service, exclusion: strict}
`

// TestEnforcerKillsMembers: srrd is killed, and the enforcer kills processes that are not in the control group of the
// configured name. They ignore TERM, so systemd's stop does not end them.
func TestEnforcerKillsMembers(t *testing.T) {
	const (
		deaf    = "[Service]\nTimeoutStopSec=1h\nExecStart=sh -c 'trap \"\" TERM; exec sleep 4711'\n"
		wrapper = "[Service]\nType=oneshot\nExecStart=true\nRemainAfterExit=on\n"
	)
	n := bootWithWitnesses(t, membersConfig)
	for name, text := range map[string]string{
		"real.service": deaf, "part@a.service": "[Unit]\nPartOf=wrapper.service\n" + deaf,
		"wrapper.service": "[Unit]\nWants=part@a.service\n" + wrapper, "hollow.service": wrapper,
	} {
		n.write("/etc/systemd/system/"+name, text)
	}
	n.run("sh", "-ec", "ln -s real.service /etc/systemd/system/alias.service; systemctl daemon-reload")
	if out := n.run("/opt/srr/sbin/srrd", "check-config"); strings.Count(out, "has no processes") != 1 {
		t.Errorf("check-config does not warn of hollow.service alone:\n%s", out)
	}
	n.write("/etc/systemd/system/srrd.service.d/once.conf", "[Service]\nRestart=no\n")
	n.run("sh", "-ec", "systemctl daemon-reload; systemctl start srrd")
	workers := func(want int) func() bool {
		return func() bool {
			out, _ := n.m.Run(t.Context(), "pgrep", "-xf", "sleep 4711")
			return len(strings.Fields(out)) == want
		}
	}
	n.Eventually("the services did not start", workers(2))
	n.run("systemctl", "kill", "--kill-who=main", "-s", "KILL", "srrd")
	n.Eventually("the enforcer has left processes", workers(0))
}

// bootWithWitnesses returns n1, with srrd installed, on a LAN with two running witnesses.
func bootWithWitnesses(t *testing.T, config string) *node { return bootVoters(t, 1, config)[0] }

// bootVoters returns three voters on a LAN. The first ones are servers with that configuration, and have not started
// srrd. The others are running witnesses.
func bootVoters(t *testing.T, servers int, config string) []*node {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	authority, err := ca.Create(filepath.Join(t.TempDir(), "ca"), "shop", time.Now())
	must(err)
	defer authority.Close()
	all := []*node{bootNode(t), bootNode(t), bootNode(t)}
	all[2].run("ip", "link", "add", "switch", "up", "type", "bridge")
	for i, n := range all {
		name, address := fmt.Sprint("n", i+1), fmt.Sprint("10.71.1.", i+1)
		must(exec.Command("nsenter", "--net="+all[2].m.Namespace(), "ip", "link", "add", name, "up", "master", "switch",
			"type", "veth", "peer", "name", "lan", "netns", fmt.Sprint(n.m.pid)).Run())
		n.run("sh", "-ec", "ip addr add "+address+"/24 dev lan; ip link set lan up")
		n.install()
		file, subject := membersQuorum+"node: {name: "+name+"}\n", ca.Node{Name: name}
		if i < servers {
			file += config
			subject.RouterID, err = routerid.Parse(address)
			must(err)
		}
		n.write("/etc/srr/srr.yaml", file)
		keys, err := ca.NewPrivateKeys()
		must(err)
		certs, err := authority.IssueNode(subject, keys.Public(), ca.ValidNode, time.Now())
		must(err)
		revoked, err := authority.CRL(time.Now())
		must(err)
		must(ca.WriteNode(n.m.Path("/etc/srr/pki"), authority.Certificate, revoked, certs, &keys))
		if i >= servers {
			n.run("systemctl", "start", "srr-witness")
		}
	}
	return all
}
