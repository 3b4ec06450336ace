package container

import (
	"net/netip"
	"strings"
	"testing"
)

func TestRefuse(t *testing.T) {
	for options, want := range map[string]string{
		"-v /a:/b --read-only -it -p=80:80 --env=A=d -edebug --dns 10.0.0.1": "",

		"--restart always": "option --restart:",
		"--name=hidden":    "option --name:",
		"--init --rm":      "option --rm:",
		"-itd":             "option -d:",
		"--pull=always":    "option --pull:",
		"hidden":           "option 1 of",
		"-e A=b hidden":    "option 2 of",
		"--env=A hidden":   "option 2 of",
		"-- hidden":        "option 1 of",
	} {
		what, _ := Spec{Image: "web", Options: strings.Fields(options)}.Refuse()
		if !strings.Contains(what, want) || (what == "") != (want == "") || strings.Contains(what, "hidden") {
			t.Errorf("%s: %q, want %q", options, what, want)
		}
	}
	for image, good := range map[string]bool{
		"nginx": true, "registry.example:5000/a/b:1.2-c": true, "nginx@sha256:0af3": true, "sha256:0af3": true,
		"--privileged": false, "docker://nginx": false, "oci-archive:/tmp/a": false, "nginx -g": false,
	} {
		if what, _ := (Spec{Image: image}).Refuse(); (what == "") != good {
			t.Errorf("%s: %q", image, what)
		}
	}
}

func TestAddresses(t *testing.T) {
	s := Spec{Options: strings.Fields("-p {address}:80:80 --publish={address}:53:53 -p 81:81 -e AT={address}")}
	got := strings.Join(s.options([]netip.Addr{netip.MustParseAddr("fd00::1"), netip.MustParseAddr("10.9.0.1")}), " ")
	const want = "-p [fd00::1]:80:80 -p 10.9.0.1:80:80 --publish=[fd00::1]:53:53 --publish=10.9.0.1:53:53 -p 81:81 -e AT=fd00::1"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestDiscreetly(t *testing.T) {
	s := Spec{Options: []string{"-eA=hidden1", "--env", `B=hid"den2`, "--cpus=1"}, Command: []string{"/bin/web", "hidden3"}}
	got := s.redact(`1: /bin/web: A=hidden1, hidden1, "B=hid\"den2", hidden3`, nil)
	if want := `1: /bin/web: …, …, "…", …`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
