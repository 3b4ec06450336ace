//go:build lab

package agents

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/labtest"
)

// imported is a Pacemaker cluster in testdata whose clients ask nginx. $D is its directory, and $IP its address.
type imported struct {
	name    string
	service string // a service that the import makes
	cloned  bool   // nginx runs on both hosts, outside of srrd
	trace   string // a command that succeeds only on the active host
}

var importedClusters = []imported{
	{name: "proxy", service: "vip", cloned: true, trace: "ip addr | grep -F $IP/"},
	{name: "web", service: "website", trace: "mountpoint $D/mnt"},
	// It is strict, and its address stays an agent. Dummy names its file after the instance.
	{name: "gateway", service: "marker-1", cloned: true, trace: "test -e /run/resource-agents/Dummy-Marker.1.state"},
}

const importedNginx = `pid $D/pid;
error_log $D/log;
events {}
http {
  access_log off;
  server {
    listen $PORT;
    return 200 $HOST;
  }
}`

// migrated is an imported cluster in the lab.
type migrated struct {
	instance
	imported imported
}

// TestImported: what srrd import makes of a CIB runs with the real agents, and fails over when nginx dies.
func TestImported(t *testing.T) {
	f := upLAN(t)
	for _, host := range []string{"n1", "n2"} { // agents look for interfaces in /sys, which is still the machine's
		f.Exec(host, "sh", "-ec", "mount -t sysfs none /sys; mount -t cgroup2 none /sys/fs/cgroup")
	}
	var all []*migrated
	for k, c := range importedClusters {
		ip, _ := lab.OnPlain(byte(100 + k))
		m := &migrated{instance{Fixture: f}, c}
		m.expand = strings.NewReplacer("$D", "/run/"+f.Lab.Prefix()+"-"+c.name, "$IP", ip.Addr().String(), "$PORT", strconv.Itoa(8001+k)).Replace
		m.prepareHosts()
		all = append(all, m)
	}
	pki, err := cluster.Certify(f.Lab, "n1", "n2", "n3")
	f.Must(err)
	k, err := cluster.Start(f.Lab, cluster.Config{
		Binary: labtest.Built("srrd"), PKI: pki, Heartbeat: time.Second, Quorum: "{voters: [n1, n2, n3], lease: 10s}",
		Services: []cluster.Service{{Name: "spare", On: cluster.Equal("n1", "n2", "n3"), Settings: []string{"addresses: [10.71.1.99/24]"}}},
	})
	f.Must(err)
	for _, m := range all {
		m.Cluster = k
		m.failsOver()
	}
}

// prepareHosts imports the CIB, and gives both hosts the definitions and nginx.
func (m *migrated) prepareHosts() {
	text, err := os.ReadFile("testdata/" + m.imported.name + ".xml")
	m.Must(err)
	dir := m.TempDir()
	cib := filepath.Join(dir, "cib.xml")
	m.Must(os.WriteFile(cib, []byte(m.expand(string(text))), 0o600))
	report, err := exec.CommandContext(m.Context(), labtest.Built("srrd"), "import", cib, "--peers", "n1=192.0.2.1,n2=192.0.2.2", "--output", dir).CombinedOutput()
	if err != nil {
		m.Fatalf("the import of %s: %v\n%s", m.imported.name, err, report)
	}
	for _, host := range []string{"n1", "n2"} {
		m.Must(os.CopyFS(m.Lab.Path(host, "conf.d"), os.DirFS(filepath.Join(dir, "services"))))
		m.run(host, "mkdir -m 755 $D $D/mnt")
		conf := strings.ReplaceAll(m.expand(importedNginx), "$HOST", host)
		m.Must(os.WriteFile(m.Lab.Path(host, m.expand("$D"), "nginx.conf"), []byte(conf), 0o644))
		if m.imported.cloned {
			m.startNginx(host)
		}
	}
}

func (m *migrated) startNginx(host string) {
	m.run(host, "nginx -e $D/log -c $D/nginx.conf </dev/null >/dev/null 2>&1")
}

func (m *migrated) endNginx(host string) { m.run(host, "kill $(cat $D/pid)") }

func (m *migrated) failsOver() {
	var active string
	m.Retry(m.imported.name+" starts", func() error {
		active = m.Holder(m.Context(), m.imported.service)
		if active == "" {
			return fmt.Errorf("no host runs %s", m.imported.service)
		}
		return nil
	})
	standby := map[string]string{"n1": "n2", "n2": "n1"}[active]
	m.servedBy(active, standby)
	m.endNginx(active)
	m.servedBy(standby, active)
	if m.imported.cloned { // the failure leaves no mark on the host
		m.startNginx(active)
		m.endNginx(standby)
		m.servedBy(active, standby)
	}
}

// servedBy waits until a client gets its answer from one host, and the other has given up the group.
func (m *migrated) servedBy(active, standby string) {
	m.Helper()
	m.Retry(m.imported.name+" on "+active, func() error {
		if err := m.shell("cl", "curl -sf -m 2 http://$IP:$PORT/ | grep "+active); err != nil {
			return err
		}
		if m.shell(standby, m.imported.trace) == nil {
			return fmt.Errorf("%s still has it", standby)
		}
		return m.shell(active, m.imported.trace)
	})
}
