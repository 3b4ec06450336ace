//go:build lab

package agents

// resource is one agent of ocf:heartbeat as a service. In all texts $D is its directory, which is private to each host,
// and $IP its address. Commands run in the shell of a host.
type resource struct {
	agent      string
	parameters map[string]string
	keys       []string          // further keys of the service
	files      map[string]string // in $D
	prepare    string
	// ask is the client's command for a daemon. A resource that has one gets an address, and is killed in the test.
	ask string
	// For other resources, works checks the effect of the agent, and breaks undoes it.
	works, breaks string
	// gently: it is killed by TERM.
	gently bool
}

type texts = map[string]string

const postgres = "$(ls -d /usr/lib/postgresql/*/bin | tail -n 1)"

// The hosts of a lab see each other's processes, and those of the machine. So no agent is here that
// finds its daemon by name alone, and Filesystem does not ask fuser.
var resources = []resource{
	{
		agent: "nginx", parameters: texts{"configfile": "$D/nginx.conf", "status10url": "http://127.0.0.1:8001/status"},
		files: texts{"nginx.conf": `pid $D/pid;
error_log $D/log;
events {}
http {
  access_log off;
  server {
    listen 8001;
    return 200 here;
  }
}`},
		ask: "curl -sf -m 5 http://$IP:8001/ | grep here",
	},
	{
		agent: "apache", parameters: texts{"configfile": "$D/apache.conf", "httpd": "/usr/sbin/apache2", "statusurl": "http://127.0.0.1:8002/index.html", "envfiles": "/dev/null"},
		files: texts{"index.html": "<html>here</html>", "apache.conf": `LoadModule mpm_prefork_module /usr/lib/apache2/modules/mod_mpm_prefork.so
LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
ServerName lab
ServerRoot $D
DocumentRoot $D
PidFile $D/pid
ErrorLog $D/log
User www-data
Group www-data
Listen 8002`},
		ask: "curl -sf -m 5 http://$IP:8002/index.html | grep here",
	},
	{
		agent: "pgsql", parameters: texts{"pgctl": "$D/bin/pg_ctl", "psql": "$D/bin/psql", "pgdata": "$D/data", "socketdir": "$D", "logfile": "$D/log"},
		prepare: `ln -s ` + postgres + ` bin; chown postgres .; runuser -u postgres -- bin/initdb --no-sync -A trust data
			printf "listen_addresses = '*'\nunix_socket_directories = '$D'\nfsync = off\n" >>data/postgresql.conf
			echo 'host all all samenet trust' >>data/pg_hba.conf`,
		ask: postgres + "/psql -h $IP -U postgres -c 'select 1'",
	},
	{
		agent: "mysql", parameters: texts{
			"config": "$D/my.cnf", "datadir": "$D/data", "log": "$D/log", "pid": "$D/pid", "socket": "$D/socket",
			"test_user": "lab", "test_passwd": password, "OCF_CHECK_LEVEL": "10",
		},
		files: texts{
			"my.cnf":   "[mysqld]\nskip-name-resolve\ninnodb_log_file_size=4M\ninnodb_buffer_pool_size=16M\ninit_file=$D/init.sql",
			"init.sql": "grant select on *.* to lab@localhost identified by '" + password + "';\ncreate user if not exists client@'%';",
		},
		prepare: "chown mysql .; mariadb-install-db --defaults-file=$D/my.cnf --init-file= --user=mysql --datadir=$D/data --skip-test-db",
		ask:     "mariadb --no-defaults -h $IP -u client -e 'select 1'",
	},
	{
		agent: "redis", parameters: texts{"config": "$D/redis.conf", "rundir": "$D"},
		files:   texts{"redis.conf": "dir $D\nprotected-mode no\nsave \"\""},
		prepare: "chown redis .",
		ask:     "redis-cli -h $IP ping | grep PONG",
	},
	{
		agent: "named", parameters: texts{
			"named_config": "$D/named.conf", "named_user": "bind", "named_pidfile": "$D/pid", "named_options": "-n 1",
			"monitor_request": "web.test", "monitor_response": "192.0.2.1", "host_options": "-t A", "rndc_options": "-k $D/rndc.key",
		},
		files: texts{
			"named.conf": `include "$D/rndc.key";
controls { inet 127.0.0.1 allow { localhost; } keys { rndc-key; }; };
options { directory "$D"; pid-file "$D/pid"; session-keyfile none; recursion no; notify no; dnssec-validation no; };
zone "test" { type primary; file "zone"; };`,
			"zone": "@ 60 SOA web root 1 60 60 60 60\n@ 60 NS web\nweb 60 A 192.0.2.1",
		},
		prepare: "rndc-confgen -a -c rndc.key; chown bind . rndc.key",
		ask:     "host -t A web.test $IP | grep 192.0.2.1",
	},
	{
		agent: "rsyncd", parameters: texts{"conffile": "$D/rsyncd.conf", "binpath": "/usr/bin/rsync"},
		files:  texts{"rsyncd.conf": "pid file = $D/pid\nreverse lookup = no\n[here]\npath = $D"},
		ask:    "rsync $IP:: | grep here",
		gently: true, // after KILL its stop leaves the pid file, and its monitor never says 7 again
	},
	{
		agent: "proftpd", parameters: texts{"conffile": "$D/proftpd.conf", "pidfile": "$D/pid", "OCF_CHECK_LEVEL": "0"},
		files: texts{"proftpd.conf": "DefaultAddress 127.0.0.1\nDefaultServer on\nUseIPv6 off\nUseReverseDNS off\nWtmpLog off\n" +
			"User nobody\nGroup nogroup\nPidFile $D/pid\nScoreboardFile $D/scores"},
		ask: "bash -c 'head -n 1 </dev/tcp/$IP/21' | grep ProFTPD",
	},
	{
		agent: "slapd", parameters: texts{"config": "$D/slapd.conf", "pidfile": "$D/pid", "bind_dn": "cn=root,dc=lab", "password": password},
		files: texts{
			"slapd.conf": "include /etc/ldap/schema/core.schema\npidfile $D/pid\nmodulepath /usr/lib/ldap\nmoduleload back_mdb\n" +
				"database mdb\nsuffix dc=lab\ndirectory $D\nrootdn cn=root,dc=lab\nrootpw " + password,
			"lab.ldif": "dn: dc=lab\nobjectClass: dcObject\nobjectClass: organization\ndc: lab\no: here",
		},
		prepare: "slapadd -f slapd.conf -l lab.ldif",
		ask:     "ldapsearch -x -H ldap://$IP -b dc=lab | grep here",
	},
	{
		agent: "anything", parameters: texts{"binfile": "/usr/bin/redis-server", "cmdline_options": "--port 8003 --protected-mode no --dir $D", "pidfile": "$D/pid"},
		ask: "redis-cli -h $IP -p 8003 ping | grep PONG",
	},
	{
		agent: "Filesystem", keys: []string{"exclusion: strict"},
		parameters: texts{"device": "$D/disk", "directory": "$D/mnt", "fstype": "ext4", "options": "loop", "force_unmount": "safe"},
		prepare:    "mkdir mnt; mkfs.ext4 -q disk 8M",
		works:      "mountpoint $D/mnt", breaks: "umount $D/mnt",
	},
	{
		agent: "IPaddr2", parameters: texts{"ip": "10.71.1.200", "cidr_netmask": "24", "nic": "eth0", "arp_count": "1"},
		works: "ip addr show eth0 | grep -F 10.71.1.200/", breaks: "ip addr del 10.71.1.200/24 dev eth0",
	},
	{
		agent: "IPv6addr", parameters: texts{"ipv6addr": "fd71:1::200", "cidr_netmask": "64", "nic": "eth0"},
		works: "ip addr show eth0 | grep -F fd71:1::200/", breaks: "ip addr del fd71:1::200/64 dev eth0",
	},
	{
		agent: "Route", parameters: texts{"destination": "198.51.100.0/24", "device": "eth0", "family": "ip4"},
		works: "ip route | grep 198.51.100.0", breaks: "ip route del 198.51.100.0/24",
	},
	{
		agent: "IPaddr", parameters: texts{"ip": "10.71.1.201", "cidr_netmask": "24", "nic": "eth0"},
		works: "ip addr show eth0 | grep -F 10.71.1.201/", breaks: "ip addr del 10.71.1.201/24 dev eth0",
	},
	{
		agent: "iface-bridge", parameters: texts{"bridge_name": "br7"},
		works: "ip link show br7", breaks: "ip link del br7",
	},
	{
		agent: "iface-macvlan", parameters: texts{"device": "spare0", "name": "mv7"},
		prepare: "ip link add spare0 up type veth peer name spare1; ip link set spare1 up",
		works:   "ip link show mv7", breaks: "ip link del mv7",
	},
	{
		agent: "symlink", parameters: texts{"link": "$D/link", "target": "$D/target"}, files: texts{"target": ""},
		works: "test -L $D/link", breaks: "rm $D/link",
	},
	{agent: "Dummy", parameters: texts{"state": "$D/state"}, works: "test -e $D/state", breaks: "rm $D/state"},
	{agent: "dummypy", parameters: texts{"state": "$D/state"}, works: "test -e $D/state", breaks: "rm $D/state"},
	{
		agent: "Delay", parameters: texts{"startdelay": "1", "stopdelay": "0", "mondelay": "0"},
		works: "test -e /run/resource-agents/Delay_delay", breaks: "rm /run/resource-agents/Delay_delay",
	},
}
