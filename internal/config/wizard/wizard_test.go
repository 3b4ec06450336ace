package wizard

import (
	"bytes"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"srr/internal/agent/container"
	"srr/internal/agent/kinds"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/medium/signed"
	"srr/internal/pki/pkitest"
)

// fakeRouter is an ospfd that answers.
type fakeRouter struct{ closed error }

func (fakeRouter) RouterID() (routerid.ID, bool, error) {
	id, err := routerid.Parse("10.0.0.7")
	return id, false, err
}

func (fakeRouter) Areas() ([]string, error)       { return []string{"0.0.0.0", "0.0.0.1"}, nil }
func (fakeRouter) Interfaces() ([]string, error)  { return []string{"eth0"}, nil }
func (r fakeRouter) APIOpen(netip.AddrPort) error { return r.closed }

func TestInit(t *testing.T) {
	for name, c := range map[string]struct {
		options Options
		router  Router
		answers string
		agent   kinds.Spec
		want    []string // in what init prints
	}{
		"takes every proposal": {
			options: Options{Yes: true}, router: fakeRouter{},
			want: []string{"  ospf router-id 10.0.0.7\n", "router ID 10.0.0.7, areas 0.0.0.0, 0.0.0.1, interfaces eth0", "describe a service"},
		},
		"asks": {
			router:  fakeRouter{closed: errors.New("connection refused")},
			answers: "Shop\nshop\n\n10.0.0\n10.0.0.7\n\nweb\n10.71.100.1/32\n10.71.100.1\nbash\nmake\n",
			agent:   kinds.Spec{Kind: "make", Keys: kinds.Keys{Make: "web/Makefile"}},
			want: []string{
				`"Shop" is not a valid name`, "Name of this node [node7]:", "Router ID of this node [10.0.0.7]:",
				"The OSPF API is closed (connection refused)", `"10.71.100.1/32" is not an IP address`, "fill in the targets",
			},
		},
		"asks for no service": {router: fakeRouter{}, answers: "\n\n\n\n-\n", want: []string{"Name of a first service"}},
		"no ospfd": {
			options: Options{Yes: true, RouterID: "10.0.0.9", Name: "n9", Cluster: "shop"},
			want:    []string{"No ospfd was found"},
		},
		"unit from flags": {
			options: Options{
				Yes: true, RouterID: "10.0.0.9",
				Service: FirstService{Name: "web", Address: "10.71.100.1", Command: "nginx.service"},
			},
			agent: kinds.Spec{Kind: "unit", Keys: kinds.Keys{Unit: "nginx.service"}}, want: []string{"disable --now nginx.service"},
		},
		"command with quotes": {
			options: Options{
				Yes: true, RouterID: "10.0.0.9", VTY: `/run/"frr"`,
				Service: FirstService{Name: "web", Address: "10.71.100.1", Kind: "run", Command: `/bin/x "a b" # : [ '"\' é 🌀`},
			},
			agent: kinds.Spec{Kind: "run", Keys: kinds.Keys{Run: []string{"/bin/x", "a b", "#", ":", "[", `"\`, "é", "🌀"}}},
		},
		"address alone": {
			options: Options{
				Yes: true, RouterID: "10.0.0.9",
				Service: FirstService{Name: "web", Address: "10.71.100.1", Kind: "none"},
			},
		},
		"address without kind and command": {
			options: Options{Yes: true, RouterID: "10.0.0.9", Service: FirstService{Name: "web", Address: "10.71.100.1"}},
		},
		"proposes an address alone": {router: fakeRouter{}, answers: "\n\n\n\nweb\n10.71.100.1\n\n", want: []string{" or none [none]: "}},
		"proposes a Makefile without an address": {
			router: fakeRouter{}, answers: "\n\n\n\nweb\n-\n\n",
			agent: kinds.Spec{Kind: "make", Keys: kinds.Keys{Make: "web/Makefile"}},
		},
		"unit of another kind": {
			options: Options{
				Yes: true, RouterID: "10.0.0.9",
				Service: FirstService{Name: "web", Address: "10.71.100.1", Command: "srv.mount"},
			},
			agent: kinds.Spec{Kind: "unit", Keys: kinds.Keys{Unit: "srv.mount"}},
		},
		"asks for the unit again": {
			router: fakeRouter{}, answers: "\n\n\n\nweb\n10.71.100.1\nunit\nnginx\nnginx.service\n",
			agent: kinds.Spec{Kind: "unit", Keys: kinds.Keys{Unit: "nginx.service"}}, want: []string{`"nginx" is not a unit name; write nginx.service`},
		},
		"asks for the image again": {
			router: fakeRouter{}, answers: "\n\n\n\nweb\n-\ncontainer\ndocker://nginx\nnginx:1.27\n",
			agent: kinds.Spec{Kind: "container", Keys: kinds.Keys{Container: container.Spec{Image: "nginx:1.27"}}, Cluster: "srr", Resource: true},
			want:  []string{"the image has no valid name", "podman pull nginx:1.27"},
		},
		"asks for the executable again": {
			router: fakeRouter{}, answers: "\n\n\n\nweb\n-\nexec\nbin/web\n/bin//web\n\n/bin/web\n",
			agent: kinds.Spec{Kind: "exec", Keys: kinds.Keys{Exec: "/bin/web"}},
			want:  []string{`"bin/web" is not an absolute path`, "write /bin/web", "an answer is needed"},
		},
		"asks for the command again": {
			router: fakeRouter{}, answers: "\n\n\n\nweb\n-\nrun\nsleep 1\n/bin/sleep \"1\n/bin/sleep ''\n/bin/a\tb\n/bin/sleep \"10 00\"\n",
			agent: kinds.Spec{Kind: "run", Keys: kinds.Keys{Run: []string{"/bin/sleep", "10 00"}}},
			want:  []string{`"sleep" is not an absolute path; write /`, `the quote " is not closed`, "an argument is empty", "control character"},
		},
		"asks again what runs nothing": {
			router: fakeRouter{}, answers: "\n\n\n\nweb\n-\nnone\nmake\n",
			agent: kinds.Spec{Kind: "make", Keys: kinds.Keys{Make: "web/Makefile"}}, want: []string{"neither an address"},
		},
		"asks what a command is": {
			options: Options{Service: FirstService{Command: "/bin/web"}}, router: fakeRouter{},
			answers: "\n\n\n\nweb\n-\n\nnone\nexec\n",
			agent:   kinds.Spec{Kind: "exec", Keys: kinds.Keys{Exec: "/bin/web"}}, want: []string{" or none: ", "kind none runs nothing, so it takes no /bin/web"},
		},
		"asks for the unit": {
			options: Options{
				RouterID: "10.0.0.9", Cluster: "c", Name: "n", OSPFAPI: "127.0.0.1:1",
				Service: FirstService{Name: "disk", Kind: "unit"},
			},
			answers: "srv.mount\n", agent: kinds.Spec{Kind: "unit", Keys: kinds.Keys{Unit: "srv.mount"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			t.Chdir(dir)
			if c.agent.Make != "" && !filepath.IsAbs(c.agent.Make) {
				c.agent.Make = filepath.Join(dir, c.agent.Make)
			}
			var out bytes.Buffer
			c.options.File = filepath.Join(dir, "srr.yaml")
			err := Run(t.Context(), c.options, Env{
				In: strings.NewReader(c.answers), Out: &out, Hostname: "Node7.example.org", Router: c.router,
			})
			if err != nil {
				t.Fatalf("%v\n%s", err, &out)
			}
			for _, want := range c.want {
				if !strings.Contains(out.String(), want) {
					t.Errorf("not printed: %q in\n%s", want, &out)
				}
			}
			checkInitialised(t, c.agent)
		})
	}
}

// TestInitNames: a name that YAML would read as another type is quoted, and an ordinary one is not.
func TestInitNames(t *testing.T) {
	for name, quoted := range map[string]bool{
		"1001": true, "007": true, "08": true, "1e3": true, "0x1f": true, "1_000": true, "true": true, "null": true,
		"shop": false, "n1": false, "1a": false, "10-0-0-1": false, "on": false,
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			o := Options{
				File: "srr.yaml", Yes: true, Cluster: name, RouterID: "10.0.0.9",
				Service: FirstService{Name: name, Address: "10.71.100.1"},
			}
			err := Run(t.Context(), o, Env{In: strings.NewReader(""), Out: new(bytes.Buffer), Hostname: name})
			if err != nil {
				t.Fatal(err)
			}
			if c := mustLoad(t); c.Cluster != name || c.Name != name || c.Service(name) == nil {
				t.Errorf("cluster %q, node %q", c.Cluster, c.Name)
			}
			text, err := os.ReadFile("srr.yaml")
			service, missing := os.ReadFile("conf.d/" + name + ".yaml")
			text = append(text, service...)
			if n := strings.Count(string(text), strconv.Quote(name)); missing != nil || err != nil || quoted && n != 3 || !quoted && n != 0 {
				t.Errorf("quoted %d times: %v\n%s", n, err, text)
			}
		})
	}
}

func checkInitialised(t *testing.T, want kinds.Spec) {
	t.Helper()
	loaded := mustLoad(t)
	for _, s := range loaded.Services { // the console can change it
		text, err := config.ServiceText("srr.yaml", s.Name)
		if err == nil {
			_, err = (config.Edit{Path: "srr.yaml", Service: s.Name, Text: append(text, "    preference: 7\n"...)}).Save()
		}
		if err != nil || !s.Own || mustLoad(t).Services[0].Preference != 7 {
			t.Errorf("%s cannot be changed alone: %v", s.Name, err)
		}
	}
	if want.Kind == "" {
		return
	}
	got := loaded.Services[0].Agent
	want.Service, want.Has = got.Service, got.Has
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// TestInitSigns: a cluster with a CA signs its records from the start, and the node's identity comes from its
// certificates.
func TestInitSigns(t *testing.T) {
	p := pkitest.New(t, "shop")
	node := p.Node("n5", 5)
	caOnly := t.TempDir()
	write(t, filepath.Join(caOnly, "ca.crt"), string(identity.EncodeCertificates(p.CA.Certificate)))
	for name, c := range map[string]struct {
		pki, cluster string
		mode         signed.Mode
		says         string
	}{
		"node of the cluster": {node, "", signed.Require, "node n5 (0.0.0.5) of cluster shop"},
		"host of the CA":      {caOnly, "", signed.Require, "srrctl ca issue node n1 --router-id 0.0.0.5 --here"},
		"of another cluster":  {node, "lab", signed.Off, "of cluster shop"},
		"nothing there":       {t.TempDir(), "", signed.Off, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			var out bytes.Buffer
			o := Options{File: "srr.yaml", Yes: true, Cluster: c.cluster}
			if c.pki != node {
				o.RouterID = "0.0.0.5"
			}
			err := Run(t.Context(), o, Env{In: strings.NewReader(""), Out: &out, Hostname: "n1", PKI: c.pki})
			if err != nil {
				t.Fatal(err)
			}
			cfg := mustLoad(t)
			if cfg.Medium.Signatures != c.mode || !strings.Contains(out.String(), c.says) {
				t.Errorf("mode %d, want %d: %s", cfg.Medium.Signatures, c.mode, out.String())
			}
			if c.pki == node && (cfg.Name != "n5" || cfg.RouterID != 5) {
				t.Errorf("%s %s", cfg.Name, cfg.RouterID)
			}
		})
	}
}

func TestInitRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		options Options
		answers string
		want    string
	}{
		"no router ID":           {options: Options{Yes: true}, want: "router ID of this node: there is no default"},
		"bad flag":               {options: Options{Yes: true, RouterID: "10.0.0.1", Cluster: "../x"}, want: "name of the cluster"},
		"no answers":             {answers: "-\nshop\n", want: "no answer: EOF"},
		"only nonsense":          {answers: strings.Repeat("A B\n", 9), want: "too many invalid answers"},
		"foreign API":            {options: Options{Yes: true, RouterID: "10.0.0.1", OSPFAPI: "10.0.0.1:2607"}, want: "loopback"},
		"bad vty":                {options: Options{Yes: true, RouterID: "10.0.0.1", VTY: "run"}, want: "absolute"},
		"bad address":            {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Name: "w", Address: "::1"}}, want: "unicast"},
		"bad kind":               {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Name: "w", Kind: "sh"}}, want: "not one of make"},
		"nothing to run":         {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Name: "w", Kind: "none"}}, want: "neither an address"},
		"missing command":        {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Name: "w", Kind: "exec"}}, want: "there is no default"},
		"service without a name": {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Address: "10.71.100.1", Kind: "make"}}, want: "name it with --service"},
		"command of no kind":     {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Name: "w", Command: "/bin/true"}}, want: "--command /bin/true needs --kind"},
		"command of none":        {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Name: "w", Address: "10.71.100.1", Kind: "none", Command: "/bin/true"}}, want: "kind none runs nothing, so it takes no /bin/true"},
		"blank command":          {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Name: "w", Kind: "run", Command: " "}}, want: "an answer is needed"},
		"open quote":             {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Name: "w", Kind: "run", Command: `/bin/x "a`}}, want: "is not closed"},
		"line break":             {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Name: "w", Kind: "run", Command: "/bin/x 'a\nb'"}}, want: "line break"},
		"no UTF-8":               {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Name: "w", Kind: "exec", Command: "/bin/\xff"}}, want: "control character"},
		"relative Makefile":      {options: Options{Yes: true, RouterID: "10.0.0.1", Service: FirstService{Name: "w", Kind: "make", Command: "Makefile"}}, want: "path of the Makefile: \"Makefile\" is not an absolute path"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			c.options.File = "srr.yaml"
			err := Run(t.Context(), c.options, Env{
				In: strings.NewReader(c.answers), Out: new(bytes.Buffer), Hostname: "n1",
			})
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("error %v, want %q", err, c.want)
			}
			if left := tree(t); left != ".\n" {
				t.Errorf("left over: %s", left)
			}
		})
	}
}

func TestInitKeepsWhatIsThere(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	write(t, "srr.yaml", "mine\n")
	write(t, "web/Makefile", "mine\n")
	o := Options{
		File: filepath.Join(dir, "srr.yaml"), Yes: true, RouterID: "10.0.0.1",
		Service: FirstService{Name: "web", Address: "10.71.100.1"},
	}
	env := Env{In: strings.NewReader(""), Out: new(bytes.Buffer), Hostname: "n1"}
	if err := Run(t.Context(), o, env); err == nil || !strings.Contains(err.Error(), "--force") {
		t.Errorf("error %v", err)
	}
	o.Force = true
	if err := Run(t.Context(), o, env); err != nil {
		t.Fatal(err)
	}
	mustLoad(t)
	if got, _ := os.ReadFile("web/Makefile"); string(got) != "mine\n" {
		t.Errorf("the Makefile was replaced: %s", got)
	}
	if err := os.Remove("srr.yaml"); err != nil {
		t.Fatal(err)
	}
	o.Force = false
	if err := Run(t.Context(), o, env); err == nil || !strings.Contains(err.Error(), "conf.d/web.yaml: it exists already; --force") {
		t.Errorf("error %v", err)
	}
}
