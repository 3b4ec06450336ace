package wizard

import (
	"cmp"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/base/subnet"
	"srr/internal/base/tolerance"
)

func TestTolerance(t *testing.T) {
	const prompt, reason = "Tolerance, 0 for none [3s]: ", "# This host is a virtual machine"
	for name, c := range map[string]struct {
		virtual       bool
		flag, answers string // without answers: --yes
		want          time.Duration
		prints        string
	}{
		"physical":             {},
		"physical, not asked":  {answers: "-\n"},
		"physical with a flag": {flag: "1.5s", want: 1500 * time.Millisecond, prints: "default timers fit"},
		"virtual":              {virtual: true, want: 3 * time.Second, prints: "Using a tolerance of 3s"},
		"declined by the flag": {virtual: true, flag: "0"},
		"largest":              {virtual: true, flag: "2m", want: 2 * time.Minute, prints: "a dead interval of 121 s"},
		"accepted":             {virtual: true, answers: "\n-\n", want: 3 * time.Second, prints: prompt},
		"declined":             {virtual: true, answers: "0\n-\n", prints: prompt},
		"corrected":            {virtual: true, answers: "5\n5s\n-\n", want: 5 * time.Second, prints: `"5" is not a duration`},
	} {
		t.Run(name, func(t *testing.T) {
			freshDir(t)
			o := Options{File: "srr.yaml", Yes: c.answers == "", Cluster: "shop", Name: "n1", RouterID: "10.0.0.1", OSPFAPI: "127.0.0.1:2607", Tolerance: c.flag}
			var out strings.Builder
			if err := Run(t.Context(), o, Env{In: strings.NewReader(c.answers), Out: &out, Virtual: c.virtual}); err != nil {
				t.Fatal(err)
			}
			if got := mustLoad(t).Tolerance; got != c.want || !strings.Contains(out.String(), c.prints) {
				t.Errorf("tolerance %s, want %s; it prints:\n%s", got, c.want, &out)
			}
			if text := tree(t); strings.Contains(text, reason) != (c.virtual && c.want > 0) || strings.Contains(text, "tolerance") != (c.want > 0) {
				t.Errorf("it wrote:\n%s", text)
			}
		})
	}
}

func TestToleranceRefused(t *testing.T) {
	for _, flag := range []string{"3", "-1s", "121s", "1us", "3s\nshared: true"} {
		freshDir(t)
		err := Run(t.Context(), Options{File: "srr.yaml", Yes: true, Peers: "n1=192.0.2.1", Tolerance: flag}, Env{Out: new(strings.Builder)})
		if err == nil || !strings.HasPrefix(err.Error(), "--tolerance: ") || tree(t) != ".\n" {
			t.Errorf("%q: %v; files:\n%s", flag, err, tree(t))
		}
	}
}

// TestToleranceOfPeers: the other nodes get the value of the first, and a file that is kept does not change.
func TestToleranceOfPeers(t *testing.T) {
	freshDir(t)
	pki, err := filepath.Abs("pki")
	if err != nil {
		t.Fatal(err)
	}
	here := []subnet.Connected{{Interface: "eth0", Addr: netip.MustParseAddr("192.0.2.1"), Subnet: netip.MustParsePrefix("192.0.2.0/24")}}
	for _, flag := range []string{"", "5s"} {
		var out strings.Builder
		o := Options{File: "srr.yaml", Yes: true, Peers: "n1=192.0.2.1,n2=192.0.2.2", Tolerance: flag}
		if err := Run(t.Context(), o, Env{Out: &out, PKI: pki, Subnets: here, Virtual: true}); err != nil {
			t.Fatal(err)
		}
		ignored := strings.Contains(out.String(), "--tolerance is ignored")
		if mustLoad(t).Tolerance != 2*time.Second || !strings.Contains(out.String(), " --tolerance 2s --name n2 ") || ignored != (flag != "") {
			t.Errorf("with flag %q it prints:\n%s", flag, &out)
		}
		// A file that is kept names its own directory of certificates.
		write(t, "srr.yaml", "cluster: srr\ntolerance: 2s\nnode: {name: n1}\npeers: {n1: 192.0.2.1, n2: 192.0.2.2}\npaths: {pki: "+pki+"}\n")
	}
}

// TestJoinGetsNoProposal: a command without the flag comes from a cluster without a tolerance.
func TestJoinGetsNoProposal(t *testing.T) {
	var d draft
	if err := d.askTolerance(t.Context(), &prompter{yes: true}, Options{Join: "token"}, Env{Out: new(strings.Builder), Virtual: true}); err != nil || d.Tolerance != 0 {
		t.Errorf("tolerance %s: %v", d.Tolerance, err)
	}
}

// TestDefaultsOutlastShortOutage: a strict service survives 3 s without network, and the time to reconnect.
func TestDefaultsOutlastShortOutage(t *testing.T) {
	here := subnet.Connected{
		Interface: "eth0", Addr: netip.MustParseAddr("192.0.2.1"), Subnet: netip.MustParsePrefix("192.0.2.0/24"),
	}
	for virtual, want := range map[bool]time.Duration{false: 5 * time.Second, true: 4500 * time.Millisecond} {
		freshDir(t)
		o := Options{File: "srr.yaml", Yes: true, Shared: true, Peers: "n1=192.0.2.1,n2=192.0.2.2,n3=192.0.2.3"}
		env := Env{Out: new(strings.Builder), PKI: t.TempDir(), Subnets: []subnet.Connected{here}, Virtual: virtual}
		if err := Run(t.Context(), o, env); err != nil {
			t.Fatal(err)
		}
		q := mustLoad(t).Quorum
		if got := tolerance.StopAfter(cmp.Or(q.Lease, tolerance.DefaultLease), q.StopTime); got != want {
			t.Errorf("virtual %t: the services stop %s after the last renewal, want %s", virtual, got, want)
		}
	}
}

// TestRewrittenFileKeepsToleranceOfCluster: the other nodes keep their files, whichever release has written them.
func TestRewrittenFileKeepsToleranceOfCluster(t *testing.T) {
	here := subnet.Connected{
		Interface: "eth0", Addr: netip.MustParseAddr("192.0.2.1"), Subnet: netip.MustParsePrefix("192.0.2.0/24"),
	}
	for flag, want := range map[string]time.Duration{"": 2 * time.Second, "3s": 3 * time.Second, "0": 0} {
		freshDir(t)
		env := Env{Out: new(strings.Builder), PKI: t.TempDir(), Subnets: []subnet.Connected{here}, Virtual: true}
		found := Options{File: "srr.yaml", Yes: true, Peers: "n1=192.0.2.1,n2=192.0.2.2", Tolerance: flag}
		extend := Options{File: "srr.yaml", Yes: true, Peers: found.Peers + ",n3=192.0.2.3", Force: true}
		for _, o := range []Options{found, extend} {
			if err := Run(t.Context(), o, env); err != nil {
				t.Fatal(err)
			}
			if got := mustLoad(t).Tolerance; got != want {
				t.Errorf("founded with --tolerance %q: the file for %s has %s, want %s", flag, o.Peers, got, want)
			}
		}
	}
}
