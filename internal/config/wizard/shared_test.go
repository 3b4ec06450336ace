package wizard

import (
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/base/subnet"
	"srr/internal/sharedconfig"
)

func TestInitShared(t *testing.T) {
	for ids, want := range map[string]string{"": "192.0.2.2", "n1=10.0.0.1,n2=10.0.0.2,n3=10.0.0.3": "10.0.0.2"} {
		freshDir(t)
		pki, _ := filepath.Abs("pki")
		o := Options{
			File: "srr.yaml", Yes: true, Shared: true, Cluster: "shop", Peers: "n1=192.0.2.1,n2=192.0.2.2,n3=192.0.2.3", RouterIDs: ids,
			Console: true, Edit: ids == "",
			Service: FirstService{Name: "web", Address: "192.0.2.80/24", Kind: "none"},
		}
		var out strings.Builder
		env := Env{In: strings.NewReader(""), Out: &out, PKI: pki}
		env.Subnets = []subnet.Connected{{Interface: "eth0", Addr: netip.MustParseAddr("192.0.2.1"), Subnet: netip.MustParsePrefix("192.0.2.0/24")}}
		for range 2 {
			out.Reset()
			if err := Run(t.Context(), o, env); err != nil || strings.Count(out.String(), "\n  srrctl join srr-join-1.") != 2 {
				t.Fatalf("%v:\n%s", err, &out)
			}
		}
		if c := mustLoad(t); !c.OptedIn || c.Direct != (ids == "") || len(c.Services) > 0 {
			t.Errorf("%+v", c)
		}
		if c := mustLoad(t).Console; c.Listen.String() != "192.0.2.1:8443" || c.Edit != o.Edit {
			t.Errorf("the console: %+v", c)
		}
		trust, err := sharedconfig.ReadTrust(pki)
		if err != nil || len(trust.Voters) != 3 || len(trust.Servers()) != 1 || trust.Member("n2").RouterID.String() != want {
			t.Errorf("%+v, %v", trust, err)
		}
	}
}

func TestConsoleFlagsAreChecked(t *testing.T) {
	for want, o := range map[string]Options{"requires --shared": {Console: true}, "requires --console": {Edit: true}} {
		freshDir(t)
		o.File, o.Yes = "srr.yaml", true
		if err := Run(t.Context(), o, Env{Out: new(strings.Builder)}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v", o, err)
		}
	}
}
