//go:build lab

package agents

import (
	"fmt"
	"testing"

	"srr/lab/cluster"
)

// runPromotable starts the agent of that name on n1 and n2, which resolve each other's names.
func (i *instance) runPromotable(parameters string) {
	for _, host := range []string{"n1", "n2"} {
		i.run(host, `printf '127.0.0.1 localhost\n10.71.1.1 n1\n10.71.1.2 n2\n' >/run/hosts; mount --bind /run/hosts /etc/hosts`)
	}
	i.runService(cluster.Service{Name: i.name, On: cluster.Equal("n1", "n2"), Settings: []string{
		"addresses: [" + pgAddress + "/24]", "ocf: ocf:heartbeat:" + i.name, "promotable: true", "exclusion: strict",
		"check: {interval: 3s}", "parameters: {" + parameters + "}",
	}})
}

func (i *instance) retryScript(host, script string) {
	i.Helper()
	i.Retry(i.agent, func() error { return i.shell(host, script) })
}

// moveToReplica moves the service as soon as the replica is eligible.
func (i *instance) moveToReplica(replica string) {
	i.Helper()
	i.Retry(i.agent, func() error { return i.Move(i.Context(), i.name, replica) })
	i.Must(i.WaitOn(i.Context(), i.name, replica))
}

// TestMariaDBMove: a replica that is late in applying its relay log has every row when it is promoted.
func TestMariaDBMove(t *testing.T) {
	const sql = "mariadb --no-defaults -S /run/db/socket -Ne "
	rows := func(n int) string { return fmt.Sprintf(`test "$(%s 'select count(*) from shop.t')" = %d`, sql, n) }
	i := upDatabase(t, "mysql")
	for id, host := range []string{"n1", "n2"} {
		i.run(host, fmt.Sprintf(`install -d -o nobody /run/db; cd /run/db
			printf '%%s\n' '[mysqld]' server_id=%d log_bin=bin relay_log=relay skip-name-resolve innodb_log_file_size=4M innodb_buffer_pool_size=16M init_file=/run/db/init.sql >my.cnf
			printf '%%s\n' 'set sql_log_bin=0;' "grant all on *.* to repl@'%%' identified by 'lab';" 'create database if not exists shop;' 'create table if not exists shop.t (i int primary key);' >init.sql
			mariadb-install-db --no-defaults --innodb_log_file_size=4M --user=nobody --datadir=/run/db/data --skip-test-db`, id+1))
	}
	i.runPromotable("binary: /usr/sbin/mariadbd, config: /run/db/my.cnf, datadir: /run/db/data, log: /run/db/log, pid: /run/db/pid, " +
		"socket: /run/db/socket, user: nobody, group: nogroup, replication_user: repl, replication_passwd: lab")
	primary, replica := i.holder(), i.other()
	i.run(primary, sql+"'insert into shop.t values (0)'")
	i.retryScript(replica, rows(1))

	i.run(replica, sql+"'lock tables shop.t read; select sleep(8)' >/dev/null 2>&1 &") // as a dump does
	i.retryScript(replica, sql+"'show processlist' | grep -q 'User sleep'")
	i.run(primary, "for n in $(seq 20); do "+sql+`"insert into shop.t values ($n)"; done`)
	i.moveToReplica(replica)
	i.run(replica, rows(21))
	i.run(primary, `test "$(`+sql+`'select @@read_only')" = 1`)

	i.run(replica, sql+"'insert into shop.t values (21)'")
	i.retryScript(primary, rows(22))
}

// TestRedisMove: the former primary replicates from the new one.
func TestRedisMove(t *testing.T) {
	i := upDatabase(t, "redis")
	for _, host := range []string{"n1", "n2"} {
		i.run(host, `install -d -o redis /run/db; printf 'dir /run/db\nprotected-mode no\nrepl-diskless-sync-delay 0\n' >/run/db/redis.conf`)
	}
	i.runPromotable("config: /run/db/redis.conf, rundir: /run/db")
	primary, replica := i.holder(), i.other()
	i.run(primary, "redis-cli set a 1 | grep OK")
	i.retryScript(replica, "redis-cli get a | grep -x 1")
	i.moveToReplica(replica)
	i.run(replica, "redis-cli incr a | grep -x 2")
	i.retryScript(primary, "redis-cli get a | grep -x 2")
}
