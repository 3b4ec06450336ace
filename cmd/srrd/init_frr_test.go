package main

import (
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/config/wizard"
)

// TestFRRDaemons: only an unused FRR is restarted, and only the necessary settings change.
func TestFRRDaemons(t *testing.T) {
	const restarted = "systemctl enable frr;systemctl restart frr;"
	for _, c := range []struct{ file, want, ran, refusal string }{
		{"ospfd=no\nbfdd=no\nvtysh_enable=yes\nospfd_options=\" -A ::1\" # own\n", "ospfd=yes\nbfdd=yes\nvtysh_enable=yes\nospfd_options=\" -A ::1 -a\" # own\n", restarted, ""},
		{"#ospfd=yes", "#ospfd=yes\nospfd=yes\nbfdd=yes\nospfd_options=\"-A 127.0.0.1 -a\"\n", restarted, ""},
		{"ospfd=yes\nbfdd=no\nospfd_options='-a'\n", "", "", ""},
		{"ospfd=yes\nbfdd=no\nospfd_options='-A ::1'\n", "ospfd=yes\nbfdd=no\nospfd_options=\"-A ::1 -a\"\n", "", "in use on this host (ospfd)"},
		{"bgpd=yes\nospfd=no\nbfdd=no\nospfd_options=\"-a\"\n", "bgpd=yes\nospfd=yes\nbfdd=yes\nospfd_options=\"-a\"\n", "", "in use on this host (bgpd)"},
		{"ospfd=no\nospfd_options=(-A ::1)\n", "", "", "not a plain quoted string"},
	} {
		ran := ""
		s := &frrSetup{daemons: filepath.Join(t.TempDir(), "daemons"), out: io.Discard, run: func(argv ...string) (string, error) {
			ran += strings.Join(argv, " ") + ";"
			return "", nil
		}}
		if err := os.WriteFile(s.daemons, []byte(c.file), 0o600); err != nil {
			t.Fatal(err)
		}
		if c.want == "" {
			c.want = c.file
		}
		err := s.startDaemons()
		got, _ := os.ReadFile(s.daemons)
		if string(got) != c.want || ran != c.ran || (err != nil) != (c.refusal != "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%q becomes %q, with %q: %v", c.file, got, ran, err)
		}
	}
}

// TestFRRLines: a configured ospfd gets the missing lines, and keeps its router ID and areas.
func TestFRRLines(t *testing.T) {
	const opaqueByDefault = "\nrouter ospf\n ospf router-id 10.0.0.9\nexit\n"
	const fresh = "router ospf;ospf router-id 10.1.0.5;capability opaque;exit;interface eth0;ip ospf area 0;exit"
	for _, c := range []struct{ running, link, id, want string }{
		{"", "", "", fresh},
		{opaqueByDefault, "eth0", "", ""},
		{"\nrouter ospf\n ospf router-id 10.0.0.9\n no capability opaque\nexit\n", "eth0", "", "router ospf;capability opaque;exit"},
		{"\nrouter ospf vrf red\n capability opaque\nexit\n", "", "", fresh},
		{"", "", "10.0.0.1", strings.Replace(fresh, "10.1.0.5", "10.0.0.1", 1)},
		{"\nrouter ospf\n ospf router-id 10.0.0.9\n capability opaque\nexit\n", "eth0", "", ""},
		{"\nrouter ospf\nexit\n", "eth0", "", "router ospf;ospf router-id 10.0.0.9;capability opaque;exit"},
		{"\nrouter ospf\n ospf router-id 10.0.0.9\n capability opaque\n network 10.2.0.0/24 area 1\nexit\n", "eth1", "", "router ospf;network 10.1.0.0/24 area 0;exit"},
		{"\nrouter ospf\nexit\n", "eth0", "10.0.0.1", "refused"},
	} {
		outputs := map[string]string{
			"show running-config": c.running, "show ip ospf json": `{"routerId": "10.0.0.9"}`,
			"show ip ospf interface json": `{"interfaces": {"` + c.link + `": {"ospfEnabled": true}}}`,
		}
		if strings.Contains(c.running, "\n capability opaque") || c.running == opaqueByDefault {
			outputs["show ip ospf json"] = `{"routerId": "10.0.0.9", "opaqueCapable": true}`
		}
		s := &frrSetup{link: "eth0", address: netip.MustParsePrefix("10.1.0.5/24"), routerID: c.id}
		s.run = func(argv ...string) (string, error) { return outputs[argv[len(argv)-1]], nil }
		has, err := s.readState()
		if err != nil {
			t.Fatal(err)
		}
		lines, err := s.missing(has)
		if err != nil {
			lines = []string{"refused"}
		}
		if got := strings.Join(lines, ";"); got != c.want {
			t.Errorf("%q gets %q, want %q (%v)", c.running, got, c.want, err)
		}
	}
}

// TestFRRRefusals: invalid input is refused before anything is changed.
func TestFRRRefusals(t *testing.T) {
	dir := t.TempDir()
	for want, c := range map[string]struct {
		link, area string
		only       bool
		o          wizard.Options
	}{
		"--frr-only requires": {only: true},
		"requires --ospf-i":   {area: "1"},
		"is not an OSPF area": {link: "lo", area: "0\nend"},
		"no interface":        {link: "lo\nend"},
		"exists already":      {link: "lo", o: wizard.Options{File: dir}},
		"cannot be combined":  {link: "lo", o: wizard.Options{VTY: dir}},
	} {
		s := &frrSetup{link: c.link, area: c.area, only: c.only, daemons: filepath.Join(dir, "none")}
		if err := s.runIfRequested(t.Context(), c.o, io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
