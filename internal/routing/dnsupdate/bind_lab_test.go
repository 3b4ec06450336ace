//go:build lab

package dnsupdate

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"srr/internal/transport/porttest"
)

const namedConf = `include "srr.key"; include "md5.key"; include "v4.key"; include "ddns.key";
controls {};
options {
	listen-on port %d { 127.0.0.1; }; listen-on-v6 { none; };
	recursion no; notify no; dnssec-validation no; pid-file none; session-keyfile none;
};
zone "shop.test" {
	type primary; file "zone";
	update-policy { grant srr zonesub A AAAA; grant md5 zonesub A; grant v4 zonesub A; grant ddns name ddns.shop.test. A; };
};`

const zoneFile = `$TTL 60
@ SOA ns admin 1 60 60 60 60
@ NS ns
ns A 127.0.0.1
www A 192.0.2.8
www A 192.0.2.9
www TXT "kept"
dual A 192.0.2.9
dual AAAA 2001:db8::9
alias CNAME www.elsewhere.test.
*.wild CNAME www
sub NS ns.elsewhere.test.
`

// bind is a running named, or knotd, with the zone shop.test.
type bind struct {
	*testing.T
	dir, address string
	client       Client
}

func startBIND(t *testing.T) *bind {
	port := porttest.Reserve(t).Port()
	b := &bind{T: t, dir: t.TempDir(), address: fmt.Sprint("127.0.0.1:", port)}
	b.write("named.conf", fmt.Sprintf(namedConf, port))
	b.write("zone", zoneFile)
	b.write("srr.key", b.output("tsig-keygen", "srr"))
	b.write("v4.key", b.output("tsig-keygen", "-a", "hmac-sha512", "v4"))
	b.write("md5.key", b.output("tsig-keygen", "-a", "hmac-md5", "md5"))
	b.write("ddns.txt", b.output("ddns-confgen", "-k", "ddns", "-s", "ddns.shop.test")) // with instructions and a policy
	text, _, _ := strings.Cut(b.read("ddns.txt"), "};")
	b.write("ddns.key", text+"};")

	b.start(" running$", "named", "-g", "-n", "1", "-c", "named.conf")
	return b
}

// start runs a server until the test ends, and waits for a line of its log.
func (b *bind) start(ready, program string, args ...string) {
	server := exec.Command("/usr/sbin/"+program, args...)
	server.Dir, server.SysProcAttr = b.dir, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	log, err := server.StderrPipe()
	b.must(err)
	server.Stdout = server.Stderr
	b.must(server.Start())
	b.Cleanup(func() { _ = server.Process.Kill(); _ = server.Wait() })
	var lines []string
	for s := bufio.NewScanner(log); s.Scan(); lines = append(lines, s.Text()) {
		if regexp.MustCompile(ready).MatchString(s.Text()) {
			go func() { _, _ = io.Copy(io.Discard, log) }()
			return
		}
	}
	b.Fatalf("%s has exited:\n%s", program, strings.Join(lines, "\n"))
}

func (b *bind) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func (b *bind) output(program string, args ...string) string {
	out, err := exec.Command("/usr/sbin/"+program, args...).Output()
	b.must(err)
	return string(out)
}

func (b *bind) write(name, text string) {
	b.must(os.WriteFile(filepath.Join(b.dir, name), []byte(text), 0o600))
}

func (b *bind) read(name string) string {
	text, err := os.ReadFile(filepath.Join(b.dir, name))
	b.must(err)
	return string(text)
}

func (b *bind) updater(name, keyFile string, addresses ...string) *Updater {
	r := Record{Name: name, Server: b.address, KeyFile: filepath.Join(b.dir, keyFile), TTL: 30 * time.Second}
	for _, a := range addresses {
		r.Addresses = append(r.Addresses, netip.MustParseAddr(a))
	}
	return b.client.Updater(r)
}

// lookup returns the TTL and data of the records, as an ordinary client gets them.
func (b *bind) lookup(name string, types ...uint16) string {
	b.Helper()
	var found []string
	for _, rrtype := range types {
		response, err := dns.Exchange(new(dns.Msg).SetQuestion(name+".", rrtype), b.address)
		b.must(err)
		for _, rr := range response.Answer {
			found = append(found, fmt.Sprint(rr.Header().Ttl, " ", strings.TrimPrefix(rr.String(), rr.Header().String())))
		}
	}
	slices.Sort(found)
	return strings.Join(found, ", ")
}

// reconciles requires one update that leads to the given addresses, and none from a second call.
func (b *bind) reconciles(u *Updater, want string) {
	b.Helper()
	change, err := u.Reconcile(b.Context())
	if got := b.lookup(u.record.Name, addressTypes...); err != nil || change == "" || got != want {
		b.Errorf("%s has %q, want %q; change %q, error %v", u.record.Name, got, want, change, err)
	}
	if change, err := u.Reconcile(b.Context()); change != "" || err != nil {
		b.Errorf("the second call: %q, %v", change, err)
	}
}

func TestReconcile(t *testing.T) {
	b := startBIND(t)
	dual := b.updater("www.shop.test", "srr.key", "192.0.2.1", "2001:db8::1")
	b.must(dual.Preflight(t.Context()))
	if soa := b.lookup("shop.test", dns.TypeSOA); !strings.Contains(soa, " 1 60 ") {
		t.Errorf("the preflight has changed the zone: %s", soa)
	}
	b.reconciles(dual, "30 192.0.2.1, 30 2001:db8::1")
	if soa := b.lookup("shop.test", dns.TypeSOA); !strings.Contains(soa, " 2 60 ") {
		t.Errorf("want exactly one update: %s", soa)
	}
	v4 := b.updater("www.shop.test", "srr.key", "192.0.2.2", "192.0.2.3")
	b.reconciles(v4, "30 192.0.2.2, 30 192.0.2.3")
	v4.record.TTL, v4.record.Zone = 5*time.Second, "shop.test"
	b.reconciles(v4, "5 192.0.2.2, 5 192.0.2.3")
	if got := b.lookup("www.shop.test", dns.TypeTXT); got != `60 "kept"` {
		t.Errorf("TXT: %s", got)
	}
	for name, keyFile := range map[string]string{
		"shop.test": "srr.key", "new.deep.shop.test": "md5.key", "ddns.shop.test": "ddns.txt", "a.wild.shop.test": "v4.key", "*.any.shop.test": "srr.key",
	} {
		b.reconciles(b.updater(name, keyFile, "192.0.2.1"), "30 192.0.2.1")
	}

	// A key that may not delete the AAAA record still moves the IPv4 clients.
	_, err := b.updater("dual.shop.test", "v4.key", "192.0.2.1").Reconcile(t.Context())
	if got := b.lookup("dual.shop.test", addressTypes...); !strings.Contains(fmt.Sprint(err), "delete the AAAA records") || got != "30 192.0.2.1, 60 2001:db8::9" {
		t.Errorf("%s; %v", got, err)
	}

	// The key file is replaced.
	rotated := b.updater("www.shop.test", "rotated.key", "192.0.2.4")
	b.write("rotated.key", b.read("srr.key"))
	b.must(rotated.Preflight(t.Context()))
	b.write("rotated.key", b.read("ddns.key"))
	if err := rotated.Preflight(t.Context()); !strings.Contains(fmt.Sprint(err), "REFUSED") {
		t.Errorf("a new key without permission: %v", err)
	}
	b.write("rotated.key", b.read("v4.key"))
	b.reconciles(rotated, "30 192.0.2.4")
}

// proxy forwards one message after another to BIND, and alters the responses.
func (b *bind) proxy(alter func(*dns.Msg)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	b.must(err)
	b.Cleanup(func() { l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			client := dns.Conn{Conn: c}
			if server, err := dns.Dial("tcp", b.address); err == nil {
				request, _ := client.ReadMsgHeader(nil)
				_, _ = server.Write(request)
				if response, _ := server.ReadMsg(); response != nil {
					alter(response)
					wire, _ := response.Pack()
					_, _ = client.Write(wire)
				}
				server.Close()
			}
			c.Close()
		}
	}()
	return l.Addr().String()
}

// TestFailures: the preflight finds each failure, and reports it as the update does.
func TestFailures(t *testing.T) {
	b := startBIND(t)
	b.write("unknown.key", b.output("tsig-keygen", "unknown"))
	b.write("stale.key", b.output("tsig-keygen", "srr"))
	keyFile := func(name string) func(*Updater) {
		return func(u *Updater) { u.record.KeyFile = filepath.Join(b.dir, name) }
	}
	name := func(name string) func(*Updater) { return func(u *Updater) { u.record.Name = name } }
	server := func(address string) func(*Updater) { return func(u *Updater) { u.record.Server = address } }
	for want, breakIt := range map[string]func(*Updater){
		"(BADKEY); add the key":           keyFile("unknown.key"),
		"(BADSIG); copy":                  keyFile("stale.key"),
		"(REFUSED); grant the key":        keyFile("ddns.key"),
		"no such file or directory; copy": keyFile("missing.key"),
		"(BADTIME); synchronize":          func(u *Updater) { u.now = func() time.Time { return time.Now().Add(-time.Hour) } },
		"(NOTAUTH); set server":           func(u *Updater) { u.record.Zone = "www.shop.test" },
		"is a CNAME":                      name("alias.shop.test"),
		"refuses queries":                 name("www.other.test"),
		"refers to other servers":         name("www.sub.shop.test"),
		"connection refused; check":       server(porttest.Reserve(t).String()),
		"without a signature":             server(b.proxy(func(m *dns.Msg) { m.Extra = nil })),
		"invalid signature":               server(b.proxy(func(m *dns.Msg) { m.Answer = nil })),
	} {
		u := b.updater("www.shop.test", "srr.key", "192.0.2.1")
		breakIt(u)
		change, err := u.Reconcile(t.Context())
		if text := fmt.Sprint(err); change != "" || !strings.Contains(text, want) || text != fmt.Sprint(u.Preflight(t.Context())) {
			t.Errorf("want %q: %q, %v; preflight: %v", want, change, err, u.Preflight(t.Context()))
		}
	}
	if got := b.lookup("www.shop.test", addressTypes...); got != "60 192.0.2.8, 60 192.0.2.9" {
		t.Error(got)
	}
}

// TestCancel: a cancelled call resets its connection instead of waiting for the response.
func TestCancel(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	b := &bind{T: t, dir: t.TempDir()}
	b.must(err)
	defer l.Close()
	b.address = l.Addr().String()
	b.write("srr.key", statement)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() { _, _ = b.updater("www.shop.test", "srr.key", "192.0.2.1").Reconcile(ctx) }()
	c, err := l.Accept()
	b.must(err)
	defer c.Close()
	conn := dns.Conn{Conn: c}
	_, err = conn.ReadMsgHeader(nil)
	b.must(err)
	cancel()
	b.must(c.SetReadDeadline(time.Now().Add(responseTimeout / 2)))
	if _, err := conn.ReadMsgHeader(nil); !strings.Contains(fmt.Sprint(err), "reset") {
		t.Error(err)
	}
}

// TestManyRecords: a node takes over hundreds of services at once, while their preflights run.
func TestManyRecords(t *testing.T) {
	b := startBIND(t)
	const count = 300
	errs := make(chan error)
	for i := range count {
		u := b.updater(fmt.Sprintf("s%d.shop.test", i), "srr.key", "192.0.2.1")
		go func() { errs <- u.Preflight(t.Context()) }()
		go func() { _, err := u.Reconcile(t.Context()); errs <- err }()
	}
	var failed []error
	for range 2 * count {
		if err := <-errs; err != nil {
			failed = append(failed, err)
		}
	}
	if len(failed) > 0 {
		t.Errorf("%d calls have failed, such as: %v", len(failed), failed[0])
	}
}
