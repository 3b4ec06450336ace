package config

import "testing"

func digestOfCheck(t *testing.T, check string) uint32 {
	t.Helper()
	return loadText(t, check, map[string]string{"srr.yaml": head + "services:\n  web:\n    addresses: [10.1.0.1]\n    " + check + "\n"}).Services[0].CheckDigest
}

func TestCheckDigest(t *testing.T) {
	if got := digestOfCheck(t, ""); got != 0 {
		t.Errorf("without a check: %d", got)
	}
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{`{tcp: "{address}:80"}`, `{tcp: "10.1.0.1:80"}`, true},
		{`{tcp: "10.0.0.1:80"}`, `{tcp: "10.0.0.2:80"}`, true},
		{`{command: [/bin/probe, "-h10.0.0.1:80", "fd00::1"]}`, `{command: [/bin/probe, "-h10.0.0.2:80", "fd00::2"]}`, true},
		{`{command: [/bin/probe, "10.0.0.1:80"]}`, `{command: [/bin/probe, "10.0.0.1:81"]}`, false},
		{`{tcp: "{address}:80"}`, `{tcp: "10.0.0.1:80"}`, false},
		{`{tcp: "{address}:80"}`, `{tcp: "{address}:81"}`, false},
		{`{tcp: "{address}:80"}`, `{tcp: "{address}:80", fall: 7}`, false},
		{`{tcp: "{address}:80"}`, `{http: {url: "http://{address}/"}}`, false},
		{`{http: {url: "http://{address}/a"}}`, `{http: {url: "http://{address}/b"}}`, false},
	} {
		if a, b := digestOfCheck(t, "check: "+c.a), digestOfCheck(t, "check: "+c.b); (a == b) != c.same || a == 0 {
			t.Errorf("%s and %s: digests %x and %x", c.a, c.b, a, b)
		}
	}
}

// TestCheckDigestIsStable: the values are those of SRR 1.0.0. With others, nodes would report that their checks differ
// during a rolling upgrade.
func TestCheckDigestIsStable(t *testing.T) {
	for _, c := range []struct {
		check string
		want  uint32
	}{
		{`{tcp: 80, interval: 1m}`, 0x068aa144},
		{`{http: "http://{address}/"}`, 0x7edf59f4},
		{`{http: {url: "https://{address}/a", body: ok, follow: true}}`, 0x3b1f0945},
		{`{dns: {name: example.org}}`, 0xc2fc09bd},
		{`{dns: {name: example.org, expect: [192.0.2.1, 192.0.2.2]}}`, 0x7acf9999},
		{`{command: [/bin/probe, "a b"]}`, 0xa65d462c},
	} {
		if got := digestOfCheck(t, "check: "+c.check); got != c.want {
			t.Errorf("%s: digest %#08x, want %#08x", c.check, got, c.want)
		}
	}
}
