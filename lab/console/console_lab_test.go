//go:build lab

// Package console tests the console of a real cluster: real srrd, FRR, services,
// certificates, and with the tag browser a real browser.
package console

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/console/watchertest"
	"srr/internal/identity"
	"srr/internal/pki/pkitest"
	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/labtest"
	"srr/lab/poll"
)

func TestMain(m *testing.M) {
	watchertest.Main()
	labtest.Main(m)
}

const port = 8443

// fixture is a cluster with consoles, and a CA.
type fixture struct {
	labtest.Fixture
	k   *cluster.Cluster
	pki *pkitest.PKI
	// dirs have the certificates of each host.
	dirs map[string]string
}

// newLab starts a network and issues a certificate to each host. It does not start srrd.
func newLab(t *testing.T, topology, timers string, timeout time.Duration) *fixture {
	f := &fixture{pki: pkitest.New(t, "lab"), dirs: map[string]string{}, Fixture: labtest.Up(t, labtest.Options{
		Topology: topology, Timers: timers, Timeout: timeout, Poll: poll.Policy{Timeout: time.Minute, Interval: 5 * time.Millisecond},
	})}
	for _, n := range f.Lab.Topology().Hosts() {
		f.dirs[n.Name] = f.pki.Node(n.Name, routerid.FromAddr(n.RouterID))
	}
	return f
}

// start runs srrd with a console on each host, and waits until the cluster has settled.
func (f *fixture) start(c cluster.Config) {
	f.Helper()
	c.Binary, c.ConsolePort, c.PKI = labtest.Built("srrd"), port, func(host string) string { return f.dirs[host] }
	k, err := cluster.Start(f.Lab, c)
	f.Must(err)
	f.k = k
	f.Cleanup(func() { _ = k.Stop() })
	f.Must(k.Settled(f.Ctx))
}

func newFixture(t *testing.T) *fixture { return newFixtureFor(t, 4*time.Minute, "bfd200") }

func newFixtureFor(t *testing.T, length time.Duration, timers string) *fixture {
	f := newLab(t, "two", timers, length)
	all := cluster.Equal("n1", "n2", "n3")
	f.start(cluster.Config{
		Restart: 100 * time.Millisecond,
		Groups:  []cluster.Group{{Name: "shop", On: cluster.Preferences{"n1": 300, "n2": 200, "n3": 100}}},
		Services: []cluster.Service{
			{Name: "web", On: all, Settings: []string{
				"group: shop", fmt.Sprintf("addresses: [%s]", lab.ServiceAddr(0)), fmt.Sprintf("run: [%s, %q]", f.Lab.EchoProgram(), lab.ServiceAddr(0)),
				fmt.Sprintf("check: {tcp: %d, interval: 1s}", 80),
			}},
			{Name: "vip", On: all, Settings: []string{fmt.Sprintf("addresses: [%s]", lab.ServiceAddr(1))}},
		},
	})
	f.Must(f.k.WaitOn(f.Ctx, "web", "n1")) // with the highest preference
	return f
}

// dial opens a connection from the client's machine in the lab.
func (f *fixture) dial(ctx context.Context, _, address string) (c net.Conn, err error) {
	err = lab.InNamespace(f.Lab.NodeNamespace("cl"), func() error {
		var d net.Dialer
		c, err = d.DialContext(ctx, "tcp", address)
		return err
	})
	return c, err
}

// as returns the HTTP client of a user on the client's machine; without a role it has no certificate.
func (f *fixture) as(name string, role identity.Role) *http.Client {
	config := f.pki.Client(tls.Certificate{})
	if role != identity.Nobody {
		config = f.pki.Client(f.pki.User(name, role))
	}
	// The certificates of the lab's nodes do not name their addresses; only the CA matters here.
	config.ServerName = "localhost"
	return &http.Client{Transport: &http.Transport{TLSClientConfig: config, DialContext: f.dial, ForceAttemptHTTP2: true}}
}

func (f *fixture) console(host string) string {
	n, err := f.Lab.Topology().Node(host)
	f.Must(err)
	return fmt.Sprintf("https://%s:%d", n.RouterID, port)
}

func (f *fixture) get(c *http.Client, url string) (int, string) {
	f.Helper()
	r, err := http.NewRequestWithContext(f.Ctx, http.MethodGet, url, nil)
	f.Must(err)
	return f.do(c, r)
}

func (f *fixture) do(c *http.Client, r *http.Request) (int, string) {
	f.Helper()
	resp, err := c.Do(r)
	f.Must(err)
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	f.Must(err)
	return resp.StatusCode, string(b)
}

func (f *fixture) command(c *http.Client, url string, cmd api.Request) (int, string) {
	f.Helper()
	body, err := json.Marshal(cmd)
	f.Must(err)
	r, err := http.NewRequestWithContext(f.Ctx, http.MethodPost, url, bytes.NewReader(body))
	f.Must(err)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Srr-Request", "1")
	return f.do(c, r)
}

// TestConsole observes and operates a real cluster through the console.
func TestConsole(t *testing.T) {
	f := newFixture(t)
	labtest.Run(f, "who may do what", (*fixture).testRoles)
	labtest.Run(f, "pages", (*fixture).testPages)
	labtest.Run(f, "a verb is carried to another node", (*fixture).testForward)
	labtest.Run(f, "srrctl from elsewhere", (*fixture).testRemote)
	labtest.Run(f, "a login by token", (*fixture).testLogin)
	labtest.Run(f, "a service is defined and changed", (*fixture).testConfigure)
	labtest.Run(f, "a certificate is revoked", (*fixture).testRevoked)
	labtest.Run(f, "the console is killed", (*fixture).testKilled)
	labtest.Run(f, "srrd detaches", (*fixture).testDetached)
	labtest.Run(f, "hostile clients", (*fixture).testHostile)
	labtest.Run(f, "a page follows a failover", (*fixture).testFailover)
}

func (f *fixture) testRoles() {
	url := f.console("n1")
	for role, want := range map[identity.Role]int{identity.Viewer: http.StatusForbidden, identity.Operator: http.StatusOK} {
		code, text := f.command(f.as("anna", role), url+"/v1/commands", api.Request{Verb: api.CheckNow, Service: "web"})
		if code != want {
			f.Errorf("check as %s: %d %s", role, code, text)
		}
	}
	stranger := &http.Client{Transport: &http.Transport{DialContext: f.dial, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	if code, text := f.get(stranger, url+"/"); code != http.StatusUnauthorized || strings.Contains(text, "shop") {
		f.Errorf("without a certificate: %d %s", code, text)
	}
	other := pkitest.New(f.T, "lab")
	config := f.pki.Client(other.User("anna", identity.Administrator))
	config.ServerName = "localhost"
	if resp, err := (&http.Client{Transport: &http.Transport{TLSClientConfig: config, DialContext: f.dial}}).Get(url + "/"); err == nil {
		resp.Body.Close()
		f.Errorf("a certificate of another CA of the same name: %s", resp.Status)
	}
}

// testPages checks every page for content that only a real cluster produces.
func (f *fixture) testPages() {
	c := f.as("anna", identity.Administrator)
	f.Eventually("the overview is green", func() bool {
		_, text := f.get(c, f.console("n1")+"/")
		return strings.Contains(text, "Nothing is wrong")
	})
	for path, wants := range map[string][]string{
		"/":                           {"3 of 3 nodes up", "2 of 2 services served, 2 protected", ">by n2<"},
		"/services":                   {"group</small> shop", ">n1 <small>runs", ">n3 <small>ready"},
		"/services/web/n1":            {"<dd>started</dd>", "group shop is on n1, ahead of n2 by the rule &#34;preference&#34;", "Health check history", `<td data-l="count">`},
		"/services/web/n2?status=now": {">n2</a> <span class=\"word ready\">ready", "<dd>stopped</dd>", "Agent output"},
		"/nodes/n1":                   {"ospf (frr) is up", "10.0.0.3:8443", "May start services"},
		"/nodes/n1/about":             {"<dt>FRR</dt>", "node.crt", "srr://lab/node/n1", ">valid<", "SPF throttle", "hello ", "a failure is detected after", "dead after 7s"},
		"/nodes/n3/about":             {"srr://lab/node/n3", "hello "},
		"/map":                        {">n1<", "10.0.0.251", "10.71.1.0/24", `class="service"`},
		"/map?from=10.0.0.251&to=" + lab.ServiceAddr(0).String(): {"delivered", "→ n1"},
		"/lsdb":            {"<h2>router</h2>", "<h2>network</h2>", "service web is active/started"},
		"/events?all=true": {"<b>started</b>"},
		"/past":            {"journals of 3 of 3 nodes", `>n1 <small>runs`, `>n3 <small>ready`, `rel="prev"`},
		"/availability":    {">web</a>", ">vip</a>", " %</span>", " observed"},
		"/configuration":   {"shop", "only a service with a file of its own can be edited here"},
		"/metrics":         {`srr_service_running{service="web",group="shop"} 1`},
	} {
		code, text := f.get(c, f.console("n1")+path)
		for _, want := range wants {
			if code != http.StatusOK || !strings.Contains(text, want) {
				f.Errorf("%s: %d, without %q", path, code, want)
			}
		}
	}
	code, page := f.get(c, f.console("n1")+"/routing")
	if code != http.StatusOK {
		f.Fatal(code)
	}
	if code, text := f.form(c, "n1", "/routing", page, url.Values{"daemon": {"ospfd"}, "command": {"show ip ospf neighbor"}}); code != http.StatusOK || !strings.Contains(text, "Full/") {
		f.Errorf("the routing daemon: %d %s", code, text)
	}
	_, page = f.get(c, f.console("n1")+"/routing")
	if code, text := f.form(c, "n1", "/routing/set", page, url.Values{"daemon": {"ospfd"}, "place": {"router ospf"}, "line": {"nonsense 1"}}); code != http.StatusOK || !strings.Contains(text, "Unknown command") {
		f.Errorf("nonsense for ospfd: %d %s", code, text)
	}
	if code, text := f.form(c, "n1", "/routing/set", page, url.Values{"daemon": {"ospfd"}, "place": {"router ospf"}, "line": {"max-metric router-lsa on-shutdown 7"}}); code != http.StatusOK || !strings.Contains(text, "ospfd has accepted the line") {
		f.Errorf("a line for ospfd: %d %s", code, text)
	}
	if _, text := f.form(c, "n1", "/routing", page, url.Values{"daemon": {"ospfd"}, "command": {"show running-config"}}); !strings.Contains(text, "max-metric router-lsa on-shutdown 7") {
		f.Errorf("ospfd has not taken it: %s", text)
	}
	_, page = f.get(c, f.console("n1")+"/act?verb=move&unit=group/shop")
	foreseen := url.Values{"verb": {"move"}, "unit": {"group/shop"}, "node": {"10.0.0.2"}, "preview": {"true"}}
	if code, text := f.form(c, "n1", "/act", page, foreseen); code != http.StatusOK || !strings.Contains(text, `<span class="chip ok">n2</span>`) {
		f.Errorf("what would happen: %d %s", code, text)
	}
}

var tokenField = regexp.MustCompile(`name="token" value="([0-9a-f]+)"`)

// form sends a form with the token of its page.
func (f *fixture) form(c *http.Client, host, path, page string, v url.Values) (int, string) {
	f.Helper()
	m := tokenField.FindStringSubmatch(page)
	if m == nil {
		f.Fatalf("the page has no form: %s", page)
	}
	v.Set("token", m[1])
	r, err := http.NewRequestWithContext(f.Ctx, http.MethodPost, f.console(host)+path, strings.NewReader(v.Encode()))
	f.Must(err)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return f.do(c, r)
}

// testForward drains n2 on a page of n1.
func (f *fixture) testForward() {
	c := f.as("anna", identity.Operator)
	_, page := f.get(c, f.console("n1")+"/act?verb=drain&at=n2")
	if code, text := f.form(c, "n1", "/act", page, url.Values{"verb": {"drain"}, "at": {"n2"}, "reason": {"new kernel"}}); code != http.StatusOK || !strings.Contains(text, "Accepted") {
		f.Fatalf("%d %s", code, text)
	}
	f.Eventually("n2 is drained", func() bool {
		_, text := f.get(c, f.console("n1")+"/nodes/n2")
		return strings.Contains(text, `class="flag">drained`)
	})
	if _, text := f.get(c, f.console("n2")+"/events?cause=command"); !strings.Contains(text, "anna (operator, node n1, certificate ") {
		f.Errorf("n2 has not written down who it was: %s", text)
	}
	if code, text := f.command(c, f.console("n1")+"/v1/on/n2/commands", api.Request{Verb: api.Undrain}); code != http.StatusOK {
		f.Errorf("undrain by the API: %d %s", code, text)
	}
	if code, _ := f.command(f.as("bert", identity.Viewer), f.console("n1")+"/v1/on/n2/commands", api.Request{Verb: api.Drain}); code == http.StatusOK {
		f.Error("a viewer drained another node")
	}
}

// testConfigure defines a service on n3 through the console and changes it.
func (f *fixture) testConfigure() {
	c := f.as("anna", identity.Administrator)
	save := func(text string, more ...string) (int, string) {
		_, page := f.get(c, f.console("n3")+"/configure")
		v := url.Values{"service": {"extra"}, "text": {text}}
		for _, m := range more {
			v.Set(m, "true")
		}
		_, checked := f.form(c, "n3", "/configure", page, v)
		if m := regexp.MustCompile(`name="shown" value="([0-9a-f]+)"`).FindStringSubmatch(checked); m != nil {
			v.Set("shown", m[1])
		}
		v.Set("save", "true")
		return f.form(c, "n3", "/configure", page, v)
	}
	address := lab.ServiceAddr(2).String()
	if _, text := save("services:\n  extra: {addresses: [10.0.0.3]}\n"); !strings.Contains(text, "cannot be saved") || !strings.Contains(text, "extra.yaml:2:") {
		f.Errorf("a mistake: %s", text)
	}
	if code, text := save("services:\n  extra: {addresses: [" + address + "]}\n"); code != http.StatusOK || !strings.Contains(text, "in force") {
		f.Fatalf("%d %s", code, text)
	}
	f.Eventually("extra runs on n3", func() bool {
		i := f.k.Instance(f.Ctx, "n3", "extra")
		return i != nil && i.State == "active/started"
	})
	if _, text := save("services:\n  extra: {addresses: [" + address + "], release: verified}\n"); !strings.Contains(text, "cannot be saved while the service is active") {
		f.Errorf("an active service was changed: %s", text)
	}
	if code, text := f.command(c, f.console("n3")+"/v1/commands", api.Request{Verb: api.Deactivate, Service: "extra", Confirmed: true}); code != http.StatusOK {
		f.Fatalf("deactivate: %d %s", code, text)
	}
	f.Eventually("extra is inactive", func() bool {
		i := f.k.Instance(f.Ctx, "n3", "extra")
		return i != nil && i.State == "inactive/stopped"
	})
	if code, text := save("", "delete"); code != http.StatusOK || !strings.Contains(text, "in force") {
		f.Errorf("the deletion: %d %s", code, text)
	}
	_, page := f.get(c, f.console("n3")+"/configure?service=extra")
	m := regexp.MustCompile(`service=extra&amp;version=([0-9]+)`).FindStringSubmatch(page)
	if m == nil {
		f.Fatalf("the text that was deleted is gone: %s", page)
	}
	if _, text := f.get(c, f.console("n3")+"/configure?service=extra&version="+m[1]); !strings.Contains(text, "extra: {addresses: ["+address+"]}") {
		f.Errorf("the text that was deleted is another: %s", text)
	}
}

// testFailover: the node that runs the group loses power, and the page of another node shows the new holder.
func (f *fixture) testFailover() {
	c := f.as("anna", identity.Viewer)
	r, err := http.NewRequestWithContext(f.Ctx, http.MethodGet, f.console("n2")+"/live?view=/", nil)
	f.Must(err)
	r.Header.Set("Accept", "text/event-stream")
	resp, err := c.Do(r)
	f.Must(err)
	defer resp.Body.Close()
	shown := make(chan time.Time, 1)
	go func() {
		lines := bufio.NewReader(resp.Body)
		for {
			line, err := lines.ReadString('\n')
			if err != nil {
				return
			}
			if strings.HasPrefix(line, "data:") && runsOn(line, "web", "n2") {
				shown <- time.Now()
				return
			}
		}
	}()
	f.Must(f.Lab.PowerOff("n1"))
	f.Must(f.k.WaitOn(f.Ctx, "web", "n2"))
	ran := f.k.Instance(f.Ctx, "n2", "web").Since
	select {
	case at := <-shown:
		f.Logf("shown %s after the service ran", at.Sub(ran))
	case <-time.After(30 * time.Second):
		f.Error("the page does not show it")
	}
}

// runsOn reports whether a message has the row of a service that runs on a node.
func runsOn(message, service, node string) bool {
	var m struct {
		Main  string
		Parts map[string]string
	}
	if json.Unmarshal([]byte(strings.TrimPrefix(message, "data: ")), &m) != nil {
		return false
	}
	row := m.Parts["service-"+service]
	if row == "" {
		_, row, _ = strings.Cut(m.Main, `<tr id="service-`+service+`"`)
	}
	_, cell, _ := strings.Cut(row, `data-l="runs on"`)
	cell, _, _ = strings.Cut(cell, "</td>")
	return strings.Contains(cell, ">"+node+"<")
}

// awaitReported waits until a host reports that a service runs on a node, and returns that time.
func (f *fixture) awaitReported(host, service, node string) time.Time {
	f.Helper()
	f.Eventually(host+" knows that "+service+" runs on "+node, func() bool {
		s, err := f.k.Snapshot(f.Ctx, host)
		f.Must(err)
		svc, err := s.FindService(service)
		f.Must(err)
		return slices.ContainsFunc(svc.Running(), func(i *api.Instance) bool { return i.Title() == node })
	})
	return time.Now()
}
