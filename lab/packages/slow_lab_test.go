//go:build lab

package packages

import (
	"encoding/json"
	"fmt"
	"regexp"
	"testing"

	"srr/internal/api"
	"srr/lab/labtest"
	"srr/lab/machine"
)

// slowUnit takes twice as long to stop as srrd allows other services, and does not declare that.
const slowUnit = `[Service]
ExecStart=sleep infinity
ExecStopPost=sh -c 'sleep 60 && touch /run/%i.done'
`

const slowConfig = `cluster: shop
node: {name: n%d, router-id: 10.0.0.%[1]d}
services:
  upgraded: {addresses: [10.71.100.1], unit: slow@upgraded.service, preference: %[2]d}
  restarted: {addresses: [10.71.100.2], unit: slow@restarted.service, preference: %[2]d}
  moved: {addresses: [10.71.100.3], unit: slow@moved.service, preference: %[2]d}
`

// TestSlowStop: a unit whose ExecStopPost takes a minute is restarted as its package would do it, restarted
// by srrd, and moved. Each stop runs to its end, and no node believes that a service has failed.
func TestSlowStop(t *testing.T) {
	n := start(t, 2)
	for i, m := range n.nodes {
		n.write(m, "/etc/systemd/system/slow@.service", slowUnit)
		n.write(m, "/etc/srr/srr.yaml", fmt.Sprintf(slowConfig, i+1, 200-100*i))
	}
	n.all(func(m *machine.Machine) {
		n.sh(m, "dpkg -i %s/packages-1/srr_*_amd64.deb", labtest.Built())
	})
	first, second := n.nodes[0], n.nodes[1]
	n.run(first, "systemctl", "start", "srrd")
	n.until(first, "all services run", "test $(ip -o addr show to 10.71.100.0/24 | wc -l) = 3")
	n.run(second, "systemctl", "start", "srrd")
	n.until(first, "the other node is known", "srrctl show moved | grep '^n2 '")

	n.sh(first, "systemctl restart --no-block slow@upgraded")
	var said [2]string
	done := make(chan struct{})
	go func() {
		defer close(done)
		said[0] = n.sh(first, "srrctl restart restarted; echo exit code $?")
	}()
	said[1] = n.sh(first, "srrctl move moved n2; echo exit code $?")
	<-done
	t.Logf("srrctl restart:\n%s\nsrrctl move:\n%s", said[0], said[1])
	n.until(first, "each stop has run to its end", "ls /run/upgraded.done /run/restarted.done /run/moved.done")
	n.until(first, "two run again", "systemctl is-active slow@upgraded && systemctl is-active slow@restarted")
	n.until(second, "one is moved", "ip -o addr show to 10.71.100.3 | grep .")
	n.until(first, "the others are announced where they were", "test $(ip -o addr show to 10.71.100.0/24 | wc -l) = 2")

	failure := regexp.MustCompile(`fail|died|killed|timed out|no end`)
	for i, m := range n.nodes {
		var services []api.Service
		if err := json.Unmarshal([]byte(n.sh(m, "srrctl services -o json")), &services); err != nil || len(services) != 3 {
			t.Fatalf("%v: %+v", err, services)
		}
		for _, s := range services {
			for _, in := range s.Instances {
				if in.Failure != nil {
					t.Errorf("n%d believes that %s has failed on %s: %+v", i+1, s.Name, in.Node, in.Failure)
				}
			}
			for _, e := range n.events(m, s.Name) {
				if failure.MatchString(e.To + " " + e.Reason + " " + e.Detail) {
					t.Errorf("n%d: %+v", i+1, e)
				}
			}
		}
	}
}
