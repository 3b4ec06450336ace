package cli

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"srr/internal/base/routerid"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/enrol"
)

// files runs srrctl on certificates in a directory of its own. No daemon runs.
type files struct {
	*shell
	t      *testing.T
	dir    string
	golden string // directory of the expected outputs
}

func newFiles(t *testing.T) files {
	golden := mustAbs(t, "testdata")
	t.Chdir(t.TempDir())
	return files{&shell{env: map[string]string{"SRR_SOCKET": "/nonexistent"}}, t, filepath.Join(t.TempDir(), "pki"), golden}
}

// do runs one command line. It must succeed or, if wrong is set, fail with that text.
func (f files) do(line, wrong string) string {
	f.t.Helper()
	code, out, errOut := f.run(f.t.Context(), append(strings.Fields(line), "--dir", f.dir)...)
	if wrong == "" && code != exitOK || wrong != "" && (code == exitOK || !strings.Contains(errOut, wrong)) {
		f.t.Fatalf("srrctl %s: code %d: %s%s, want %q", line, code, out, errOut, wrong)
	}
	return out
}

func (f files) store(dir, node string, id routerid.ID) *identity.Store {
	f.t.Helper()
	s, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "shop", Node: node, RouterID: 0x0a000000 + id})
	if err != nil {
		f.t.Fatal(err)
	}
	return s
}

func TestCA(t *testing.T) {
	f := newFiles(t)
	f.do("ca list", "srrctl ca init was run")
	f.do("ca init", "--cluster")
	f.do("ca init --cluster SHOP", "not a cluster name")
	if out := f.do("ca init --cluster shop", ""); !strings.Contains(out, "srrd init") {
		t.Errorf("%s", out)
	}
	f.do("ca init --cluster shop", "belongs to cluster shop")
	os.Remove(filepath.Join(f.dir, identity.FileCA))
	f.do("ca init --cluster shop", "a CA already exists")
	f.do("ca crl", "") // restores the CA's certificate

	f.do("ca issue node n1", "--router-id")
	f.do("ca issue node n1 --router-id 10.0.0.1 --ip n1", "want an address")
	f.do("ca issue node N1 --router-id 10.0.0.1", "not the name of a node")
	f.do("ca issue node n1 --router-id 10.0.0.1 --here --ip 192.0.2.1 --dns n1.example.org", "")
	f.do("ca issue node n1 --router-id 10.0.0.1 --here", "keys already exist")
	n1 := f.store(f.dir, "n1", 1)
	f.do("ca issue node n2 --router-id 10.0.0.2", "")
	n2 := f.store(mustAbs(t, "n2"), "n2", 2)
	if !n1.HasNodeCertificate() || n2.Signer() == nil {
		t.Error("the files are no certificates")
	}

	f.do("ca issue host n3", "node or user")
	f.do("ca issue user anna", "--role")
	f.do("ca issue user anna --role root", "is not a role")
	f.do("ca issue user anna --role operator --pem anna.pem", "")
	if _, err := tls.LoadX509KeyPair("anna.pem", "anna.pem"); err != nil {
		t.Error(err)
	}
	checkP12(t, f.do("ca issue user bob --role viewer", ""), "bob.p12")
	for _, name := range []string{"anna.pem", "bob.p12", "n2/node.key"} {
		if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v %v", name, info.Mode(), err)
		}
	}

	f.do("ca renew n2", "renew node/NAME")
	f.do("ca renew node/n9", "no unrevoked certificates")
	f.do("ca renew node/n2", "")
	if err := n2.Reload(); err != nil {
		t.Error(err)
	}
	f.do("ca revoke nobody", "srrctl ca list")
	if out := f.do("ca revoke node/n2", ""); strings.Count(out, "revoked ") != 5 {
		t.Errorf("%s", out)
	}
	before := n2.Signer().Certificate
	if err := n1.Reload(); err != nil {
		t.Fatal(err)
	}
	if _, _, err := n1.Certify(before); err == nil {
		t.Error("a revoked key still counts")
	}
	if out := f.do("ca crl", ""); !strings.HasPrefix(out, "-----BEGIN X509 CRL-----") {
		t.Errorf("%s", out)
	}
	var all []struct{ Name, State string }
	if err := json.Unmarshal([]byte(f.do("ca list -o json", "")), &all); err != nil || len(all) != 9 || all[0].State != "good" || all[3].State != "revoked" {
		t.Errorf("%v %+v", err, all)
	}
	serial := regexp.MustCompile(`(?m)^[0-9a-f]{16} `)
	golden(t, filepath.Join(f.golden, "ca-list.txt"), serial.ReplaceAllString(f.do("ca list", ""), "0123456789abcdef "))
}

func mustAbs(t *testing.T, path string) string {
	t.Helper()
	abs, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return abs
}

func checkP12(t *testing.T, out, file string) {
	t.Helper()
	_, password, _ := strings.Cut(out, "password: ")
	password, _, _ = strings.Cut(password, "\n")
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	_, cert, cas, err := pkcs12.DecodeChain(b, password)
	if err != nil || cert.Subject.CommonName != "bob" || len(cas) != 1 || len(password) != 19 {
		t.Errorf("%v, password %q", err, password)
	}
	// Keychain reports a wrong password for a file that uses PBES2 (RFC 8018, appendix A.4).
	if bytes.Contains(b, []byte("\x2a\x86\x48\x86\xf7\x0d\x01\x05\x0d")) {
		t.Error("macOS does not read it")
	}
}

// TestTokenAndJoin creates a token on the CA host and joins with it on another host.
func TestTokenAndJoin(t *testing.T) {
	here, there := newFiles(t), newFiles(t)
	here.now, there.now = time.Now, time.Now // TLS uses the real clock
	here.do("ca init --cluster shop", "")
	here.do("ca issue node n1 --router-id 10.0.0.1 --here", "")
	s := httptest.NewUnstartedServer(&enrol.Handler{Dir: filepath.Join(here.dir, identity.DirCA), Log: slog.New(slog.DiscardHandler), Now: here.now})
	s.TLS = here.store(here.dir, "n1", 1).ServerTLS()
	s.StartTLS()
	defer s.Close()
	here.do("token n2 --router-id 10.0.0.2", "--server")
	here.do("token n2 --router-id 10.0.0.2 --server n1", "--server")
	here.do("token n2 --router-id 10.0.0.2 --server n1:1 --valid 8d", "up to 7d")
	out := here.do("token n2 --router-id 10.0.0.2 --server "+s.Listener.Addr().String(), "")
	token := strings.TrimSpace(out[strings.Index(out, "srr-join-1."):])

	there.do("join", "join needs a token")
	there.do("join x", "not an enrollment token")
	there.do("join "+token[:len(token)-1]+"!", "damaged")
	there.stdin = out // unlike an argument, invisible to other users of the host
	if out := there.do("join", ""); !strings.Contains(out, "node n2 (10.0.0.2) of cluster shop") {
		t.Errorf("%s", out)
	}
	if n2 := there.store(there.dir, "n2", 2); !n2.HasNodeCertificate() || n2.Signer() == nil {
		t.Error("the files are no certificates")
	}
	there.do("join "+token, "keys already exist")
	os.RemoveAll(there.dir)
	there.do("join "+token, "was used")
}

// TestWitness: a token without a router ID enrolls a witness.
func TestWitness(t *testing.T) {
	here, pi := newFiles(t), newFiles(t)
	here.now, pi.now = time.Now, time.Now
	here.do("ca init --cluster shop", "")
	here.do("ca issue node n1 --router-id 10.0.0.1 --here", "")
	s := httptest.NewUnstartedServer(&enrol.Handler{Dir: filepath.Join(here.dir, identity.DirCA), Log: slog.New(slog.DiscardHandler), Now: here.now})
	s.TLS = here.store(here.dir, "n1", 1).ServerTLS()
	s.StartTLS()
	defer s.Close()
	out := here.do("token pi --server "+s.Listener.Addr().String(), "")
	if !strings.HasPrefix(out, "pi will be a witness") {
		t.Errorf("%s", out)
	}
	if out := pi.do("join "+strings.TrimSpace(out[strings.Index(out, "srr-join-1."):]), ""); !strings.Contains(out, "this is witness pi of cluster shop") || !strings.Contains(out, "node: {name: pi}") {
		t.Errorf("%s", out)
	}
	here.do("ca issue witness far --out far", "")
	for dir, name := range map[string]string{pi.dir: "pi", mustAbs(t, "far"): "far"} {
		if s, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "shop", Node: name}); err != nil || !s.HasNodeCertificate() {
			t.Errorf("%s: %v", name, err)
		}
	}
	here.do("ca renew node/far", "")
	if out := here.do("ca revoke node/pi", ""); strings.Count(out, "revoked ") != 1 {
		t.Errorf("%s", out)
	}
}

// TestReplaceSteps: each step refuses to run out of order, and both CAs and their CRLs survive until the last one.
func TestReplaceSteps(t *testing.T) {
	f := newFiles(t)
	f.do("ca init --cluster shop", "")
	f.do("ca issue node n1 --router-id 10.0.0.1 --here", "")
	f.do("ca issue user ada --role administrator", "")
	f.do("ca replace activate", "prepare first")
	f.do("ca replace finish", "no replacement is in progress")
	f.do("ca replace trust "+filepath.Join(f.dir, identity.FileCA), "already in use")
	f.do("ca replace prepare", "")
	f.do("ca replace prepare", "")
	f.do("ca replace activate", "")
	f.do("ca replace activate", "")
	f.do("ca replace finish --force", "still has certificates from the old CA")
	if out := f.do("ca revoke user/ada", ""); !strings.Contains(out, "user ada") {
		t.Errorf("the old CA revokes nothing: %s", out)
	}
	f.do("ca issue node n2 --router-id 10.0.0.2", "")
	if p := f.store(mustAbs(t, "n2"), "n2", 2).TrustBundle(); len(p.Authorities) != 2 || len(p.Lists) != 2 {
		t.Errorf("the files for n2 have %d CAs and %d CRLs, want both", len(p.Authorities), len(p.Lists))
	}
}

// member returns the files of another member, issued by f.
func (f files) member(kindAndFlags string) files {
	f.t.Helper()
	other := f
	other.dir = filepath.Join(f.t.TempDir(), "pki")
	f.do("ca issue "+kindAndFlags+" --out "+other.dir, "")
	return other
}

// TestRetiredCA: a CA that members do not accept must not report a revocation, nor replace this host's certificates.
func TestRetiredCA(t *testing.T) {
	f, retired := newFiles(t), newFiles(t)
	for _, host := range []files{f, retired} {
		host.do("ca init --cluster shop", "")
		host.do("ca issue node n1 --router-id 10.0.0.1 --here", "")
		host.do("ca issue user ada --role administrator", "")
	}
	if err := os.RemoveAll(filepath.Join(f.dir, identity.DirCA)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(f.dir, "ca-host"), []byte("n2\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	f.do("ca list", "last seen: n2")
	if err := os.Rename(filepath.Join(retired.dir, identity.DirCA), filepath.Join(f.dir, identity.DirCA)); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"ca list", "ca crl", "ca revoke user/ada", "ca renew node/n1 --here", "ca issue user bob --role viewer", "token pi --server n1:8446",
	} {
		f.do(line, "not the cluster's current CA")
	}
}

func TestReplaceStepsOnTheWrongHost(t *testing.T) {
	n1 := newFiles(t)
	n1.do("ca init --cluster shop", "")
	n1.do("ca issue node n1 --router-id 10.0.0.1 --here", "")
	n2, pi := n1.member("node n2 --router-id 10.0.0.2"), n1.member("witness pi")
	pi.do("ca replace prepare", "a witness cannot")
	n1.do("ca replace prepare", "")
	n2.do("ca replace prepare", "")
	n1.do("ca replace trust "+filepath.Join(n2.dir, "next-ca.crt"), "")
	n1.do("ca replace activate", "not the CA that was prepared on this host")
	n1.do("ca renew node/pi", "") // the old CA still works
	n2.do("ca replace trust "+filepath.Join(pi.dir, identity.FileCA), "already in use")
}

// TestInvalidCAIssuesNothing: an invalid CA still lists and revokes certificates.
func TestInvalidCAIssuesNothing(t *testing.T) {
	for _, year := range []int{1970, 2200} {
		f := newFiles(t)
		c, err := ca.Create(filepath.Join(f.dir, identity.DirCA), "shop", time.Date(year, 1, 2, 0, 0, 0, 0, time.UTC))
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
		for _, line := range []string{"ca issue user ada --role viewer", "ca issue witness pi", "ca renew node/n1", "token pi --server n1:8446"} {
			f.do(line, "correct the clock")
		}
		f.do("ca list", "")
		f.do("ca revoke 4f1c0a9d33b2e871", "")
	}
}
