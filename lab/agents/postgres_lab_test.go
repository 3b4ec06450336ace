//go:build lab

package agents

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
	"srr/lab/cluster"
	"srr/lab/labtest"
)

// The lab's paths for those in the examples. Only /run is private to a node.
const (
	pgBin     = "/usr/lib/postgresql/15/bin"
	pgData    = "/run/pg/data"
	pgAddress = "10.71.1.80"
)

// example is a service of docs/leader.md, with the lab's paths.
func example(t *testing.T, name string) cluster.Service {
	page, err := os.ReadFile("../../docs/leader.md")
	_, rest, found := strings.Cut(string(page), "services:\n  "+name+":\n")
	if err != nil || !found {
		t.Fatalf("no example %s: %v", name, err)
	}
	rest, _, _ = strings.Cut(rest, "\n```")
	rest = strings.NewReplacer("192.0.2.", "10.71.1.", "/var/lib/postgresql/15/main", pgData, "/etc/postgresql/15/main", pgData,
		"/var/lib/postgresql", "/run/pg", "\n    ", "\n").Replace("\n" + rest)
	return cluster.Service{Name: name, On: cluster.Equal("n1", "n2"), Settings: strings.Split(rest[1:], "\n")}
}

// upDatabase is a LAN on which n1 and n2 can keep a database.
func upDatabase(t *testing.T, name string) *instance {
	i := &instance{Fixture: upLAN(t), resource: resource{agent: name}, name: name, expand: func(s string) string { return s }}
	for _, host := range []string{"n1", "n2"} {
		i.run(host, "install -d -o postgres -g postgres /run/pg /run/postgresql")
	}
	return i
}

// runExample starts srrd with it on n1 and n2. n3 is the third voter.
func (i *instance) runExample() { i.runService(example(i.T, i.name)) }

func (i *instance) runService(s cluster.Service) {
	pki, err := cluster.Certify(i.Lab, "n1", "n2", "n3")
	i.Must(err)
	spare := cluster.Service{Name: "spare", On: cluster.Equal("n3"), Settings: []string{"addresses: [10.71.1.99/24]"}}
	i.Cluster, err = cluster.Start(i.Lab, cluster.Config{
		Binary: labtest.Built("srrd"), PKI: pki, Restart: 100 * time.Millisecond, Quorum: "{voters: [n1, n2, n3]}",
		Services: []cluster.Service{s, spare},
	})
	i.Must(err)
}

// sql runs a query from the client, at the address of the service.
func (i *instance) sql(query string) (string, error) {
	ctx, cancel := context.WithTimeout(i.Context(), 10*time.Second)
	defer cancel()
	out, err := i.Lab.Exec(ctx, "cl", pgBin+"/psql", "host="+pgAddress+" user=postgres connect_timeout=2", "-qAtc", query)
	return strings.TrimSpace(out), err
}

// awaitResult waits until a query has a result.
func (i *instance) awaitResult(query, want string) {
	i.Helper()
	i.Retry(i.agent, func() error {
		if got, err := i.sql(query); err != nil || got != want {
			return fmt.Errorf("%s: %q, want %q: %w", query, got, want, err)
		}
		return nil
	})
}

// survives cuts the power of the primary when the replica is synchronous, and checks the committed data.
func (i *instance) survives() {
	i.awaitResult("select sync_state from pg_stat_replication", "sync")
	i.awaitResult("create table t (n int primary key); insert into t values (1)", "")
	i.Retry(i.agent, func() error { // the agent, or Patroni, notices a moment later
		return i.shell(i.other(), i.works)
	})
	i.expectNoAlarms()
	old, cut := i.holder(), time.Now()
	i.Must(i.Lab.PowerOff(old))
	i.awaitResult("insert into t values (2) on conflict do nothing; select sum(n) from t", "3")
	i.Logf("%s lost its power; the client wrote again after %.1f s", old, time.Since(cut).Seconds())
}

// holder waits until a server says that it has the address: clients may be answered a moment earlier.
func (i *instance) holder() (host string) {
	i.Helper()
	i.Retry(i.agent, func() error {
		host = i.Holder(i.Context(), i.name)
		if host == "" {
			return errors.New("no node has it")
		}
		return nil
	})
	return host
}

// other is the server that does not have the address.
func (i *instance) other() string { return map[string]string{"n1": "n2", "n2": "n1"}[i.holder()] }

// expectNoAlarms: no node reports a problem, and none has raised an alarm about the service.
func (i *instance) expectNoAlarms() {
	for _, host := range []string{"n1", "n2"} {
		i.Retry(i.agent, func() error { // a new srrd has to check first
			s, err := i.Snapshot(i.Context(), host)
			if bad := slices.DeleteFunc(diagnosis.Problems(&s), func(p api.Problem) bool { return p.Severity == api.Notice }); len(bad) > 0 {
				return fmt.Errorf("%s says: %+v", host, bad)
			}
			return err
		})
		log, err := os.ReadFile(i.Lab.Path(host, "log", "supervisor.out"))
		i.Must(err)
		for line := range strings.Lines(string(log)) {
			if strings.Contains(line, "msg=alarm") && strings.Contains(line, i.name) {
				i.Errorf("%s: %s", host, line)
			}
		}
	}
}

// TestPgsql: SRR promotes a replica through Debian's agent.
func TestPgsql(t *testing.T) {
	i := upDatabase(t, "pgsql")
	i.run("n1", "runuser -u postgres -- "+pgBin+"/initdb --no-sync -A trust "+pgData+"; cd "+pgData+`
		printf 'host all all 10.71.0.0/16 trust\nhost replication all 10.71.0.0/16 trust\n' >>pg_hba.conf
		echo "listen_addresses = '*'" >>postgresql.conf`)
	i.run("n2", "cp -a "+i.Lab.Path("n1", pgData)+" "+pgData) // of a stopped server that is a base backup
	i.works = `grep -q '"master-pgsql","v":"100"' /run/srr/services/pgsql/crm.json`
	i.runExample()
	i.awaitResult("select pg_is_in_recovery()", "f")

	// A new srrd takes both over as they are.
	for _, host := range []string{"n1", "n2"} {
		const started = "head -n 3 " + pgData + "/postmaster.pid"
		i.Retry(i.agent, func() error { return i.shell(host, started+" >/run/before") })
		p, _ := i.Lab.DaemonProcess(host)
		i.Must(p.Signal(syscall.SIGKILL))
		i.Retry(i.agent, func() error {
			if next, _ := i.Lab.DaemonProcess(host); next.PID == p.PID {
				return errors.New("no new srrd")
			}
			return i.Settled(i.Context())
		})
		i.run(host, started+" | cmp - /run/before")
	}
	i.survives()
}

const patroni = `scope: lab
name: %[1]s
restapi: {listen: "0.0.0.0:8008", connect_address: "%[2]s:8008"}
etcd3: {host: "10.71.1.3:2379"}
bootstrap:
  dcs: {ttl: 10, loop_wait: 1, retry_timeout: 4, synchronous_mode: true, postgresql: {parameters: {fsync: "off"}}}
  initdb: [no-sync]
  pg_hba: [host all all all trust, host replication all all trust]
postgresql:
  listen: 0.0.0.0:5432
  connect_address: %[2]s:5432
  data_dir: ` + pgData + `
  bin_dir: ` + pgBin + `
  pgpass: /run/pg/pgpass
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
`

// TestPatroni: the address follows Patroni's leader, ten times, and after a power loss.
func TestPatroni(t *testing.T) {
	i := upDatabase(t, "patroni")
	_, err := i.Lab.Start("n3", "etcd", "etcd", "--data-dir", "/run/etcd",
		"--listen-client-urls", "http://10.71.1.3:2379", "--advertise-client-urls", "http://10.71.1.3:2379")
	i.Must(err)
	addresses := map[string]string{"n1": "10.71.1.1", "n2": "10.71.1.2"}
	for host, address := range addresses {
		i.Must(os.WriteFile(i.Lab.Path(host, "run/pg/patroni.yaml"), fmt.Appendf(nil, patroni, host, address), 0o644))
		_, err := i.Lab.Start(host, "patroni", "runuser", "-u", "postgres", "--", "env", "-C", "/", "patroni", "/run/pg/patroni.yaml")
		i.Must(err)
	}
	i.works = `python3 -c 'import urllib.request as u; u.urlopen("http://127.0.0.1:8008/synchronous")'`
	i.runExample()
	i.awaitResult("select pg_is_in_recovery()", "f")
	for range 10 {
		next := i.other()
		i.Retry(i.agent, func() error { return i.shell(next, i.works) })
		i.Logf("%s has the address %v after it was elected", next, i.switchOver(next, addresses[next]).Round(time.Millisecond))
		i.awaitResult("select pg_is_in_recovery()", "f")
	}
	i.survives()
}

// switchOver has Patroni elect a node, and returns how long after that the node has the address.
func (i *instance) switchOver(next, address string) time.Duration {
	client := http.Client{Transport: &http.Transport{DialContext: i.Lab.Dial("cl"), DisableKeepAlives: true}, Timeout: time.Minute}
	order := fmt.Sprintf(`{"leader": %q, "candidate": %q}`, i.holder(), next)
	go func() { // the response comes only after the switchover
		if resp, err := client.Post("http://"+address+":8008/switchover", "application/json", strings.NewReader(order)); err == nil {
			resp.Body.Close()
		}
	}()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); <-time.After(50 * time.Millisecond) {
		resp, err := client.Get("http://" + address + ":8008/primary")
		i.Must(err)
		resp.Body.Close()
		if resp.StatusCode == http.StatusOK {
			elected := time.Now()
			i.Must(i.WaitOn(i.Context(), i.name, next))
			return time.Since(elected)
		}
	}
	i.Fatalf("Patroni has not elected %s", next)
	return 0
}
