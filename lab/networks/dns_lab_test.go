//go:build lab

package networks

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"srr/lab/cluster"
)

const (
	nameServer = "10.71.1.10" // the client
	namedConf  = `include "%[1]s/tsig.key"; controls {};
options { directory "%[1]s"; listen-on-v6 { none; }; recursion no; notify no; dnssec-validation no; pid-file none; session-keyfile none; };
zone "shop.test" { type primary; file "zone"; update-policy { grant srr zonesub A; }; };`
)

// TestDNSFailover: services without addresses move by their records in BIND. web has a process, and db is strict and has
// no agent.
func TestDNSFailover(t *testing.T) {
	t.Parallel() // it mostly waits
	address := map[string]string{"n1": "198.51.100.1", "n2": "198.51.100.2", "n3": "198.51.100.3"}
	var key string
	write := func(b *bed, node, name, text string) {
		b.Must(os.WriteFile(b.Lab.Path(node, name), []byte(text), 0o600))
	}
	b := newBed(t, func(b *bed, c *cluster.Config) {
		key = b.Exec("cl", "/usr/sbin/tsig-keygen", "srr")
		for _, node := range []string{"cl", "n1", "n2"} {
			write(b, node, "tsig.key", key)
		}
		write(b, "cl", "zone", "$TTL 60\n@ SOA ns admin 1 60 60 60 60\n@ NS ns\nns A "+nameServer+"\n")
		write(b, "cl", "named.conf", fmt.Sprintf(namedConf, b.Lab.Path("cl")))
		_, err := b.Lab.Start("cl", "named", "/usr/sbin/named", "-g", "-n", "1", "-c", b.Lab.Path("cl", "named.conf"))
		b.Must(err)
		settings := func(name, more string) []string {
			lines := []string{more, "publish-every: 2s", fmt.Sprintf(`dns-update: {name: %s.shop.test, server: %s, key-file: "%s"}`,
				name, nameServer, b.Lab.Path("{host}", "tsig.key")), "per-node:"}
			for _, h := range hosts {
				lines = append(lines, fmt.Sprintf("  %s: {dns-update: {addresses: [%s]}}", h, address[h]))
			}
			return lines
		}
		c.Quorum = "{voters: [n1, n2, n3], lease: 4s}"
		c.Services[0].Settings = settings(web, `run: [/bin/sleep, "3600"]`)
		c.Services = append(c.Services, cluster.Service{Name: "db", On: c.Services[0].On, Settings: settings("db", "exclusion: strict")})
	})
	exchange := func(m *dns.Msg, secrets map[string]string) (*dns.Msg, error) {
		conn, err := b.Lab.Dial("cl")(b.Ctx, "tcp", nameServer+":53")
		if err != nil {
			return nil, err
		}
		defer conn.Close()
		response, _, err := (&dns.Client{TsigSecret: secrets}).ExchangeWithConn(m, &dns.Conn{Conn: conn})
		return response, err
	}
	pointsTo := func(host string, services ...string) {
		b.Helper()
		for _, name := range services {
			b.Retry(name+" points to "+host, func() error {
				r, err := exchange(new(dns.Msg).SetQuestion(name+".shop.test.", dns.TypeA), nil)
				if err == nil && (len(r.Answer) != 1 || dns.Field(r.Answer[0], 1) != address[host]) {
					return fmt.Errorf("%v\n%s", r.Answer, b.NodeSrrctl(host, "status"))
				}
				return err
			})
		}
	}
	pointsTo("n1", web, "db")
	b.AwaitNodeSrrctl("n2", "show web", "web.shop.test at "+nameServer+":53; ["+address["n2"]+"]")

	// A standby without the key file runs, and is reported before it is needed.
	b.AwaitNodeSrrctl("n1", "status", "cannot read the key file")
	write(b, "n3", "tsig.key", key)
	b.NodeSrrctl("n3", "reload-config")
	b.AwaitNodeSrrctl("n1", "status", "Nothing is wrong")

	// A foreign write.
	secret := strings.Split(key, `"`)[3]
	foreign, err := dns.NewRR("web.shop.test. 30 A 192.0.2.77")
	b.Must(err)
	update := new(dns.Msg).SetUpdate("shop.test.")
	update.Insert([]dns.RR{foreign})
	if r, err := exchange(update.SetTsig("srr.", dns.HmacSHA256, 300, 0), map[string]string{"srr.": secret}); err != nil || r.Rcode != dns.RcodeSuccess {
		t.Fatal(r, err)
	}
	pointsTo("n1", web)

	// A split brain: n1 loses its peers, but reaches the gateway and BIND. Only web runs twice.
	b.Exec("n1", "nft", "table ip split { chain in { type filter hook input priority 0; ip saddr {10.71.1.2, 10.71.1.3} drop; }; "+
		"chain out { type filter hook output priority 0; ip daddr {10.71.1.2, 10.71.1.3} drop; }; }")
	pointsTo("n2", web, "db")
	pointsTo("n1", web)
	b.run("n1", "nft delete table ip split")
	b.Must(b.Settled(b.Ctx))
	b.Must(b.WaitOn(b.Ctx, web, "n1"), b.WaitOn(b.Ctx, "db", "n1"))
	pointsTo("n1", web, "db")

	// A failing update is an alarm, and the service stays.
	write(b, "n1", "tsig.key", strings.Replace(key, "srr", "retired", 1))
	b.AwaitNodeSrrctl("n1", "status", "(BADKEY); add the key to the server")
	b.AwaitNodeSrrctl("n1", "output web publish", "BADKEY")
	b.Must(b.WaitOn(b.Ctx, web, "n1"))
	if shown := b.NodeSrrctl("n1", "status --json") + b.NodeSrrctl("n1", "events --all") + b.NodeSrrctl("n1", "output web"); strings.Contains(shown, secret) {
		t.Errorf("the key is shown:\n%s", shown)
	}

	// srrd dies on a reachable host, and then the next host loses power.
	b.Must(b.Lab.KillDaemon("n1"))
	pointsTo("n2", web, "db")
	b.Must(b.Lab.PowerOff("n2"))
	pointsTo("n3", web)
}
