package backend

import (
	"strings"
	"testing"

	"srr/internal/identity"
)

func TestOnlyOneShowCommand(t *testing.T) {
	good := []string{"show ip ospf neighbor", "show ip route 10.0.0.1/32 json", "show interface eth0"}
	for _, c := range good {
		if err := checkShow(c, identity.Operator); err != nil {
			t.Errorf("%q: %v", c, err)
		}
	}
	bad := []string{
		"", "show", "configure terminal", "clear ip ospf process", "show ip route | include x", "show ip route; id",
		"show ip route\nconfigure terminal", "show\tip\x00route", "show ip route \x1b[2J", "$(id)", "-show ip", "no show",
		"show ip route > /tmp/x", "sh ip route", "ſhow ip route", "show " + strings.Repeat("x", 300),
		"show running-config", "show run", "show r", "show STARTUP-config", "show configuration running", "do show ip",
		"show yang operational-data /frr-interface:lib with-config", "show logging", "show i", "show key chain",
	}
	for _, c := range bad {
		if err := checkShow(c, identity.Operator); err == nil {
			t.Errorf("%q was taken", c)
		}
	}
	if err := checkShow("show running-config", identity.Administrator); err != nil {
		t.Error(err)
	}
}

func TestOnlyOneConfigurationLine(t *testing.T) {
	for _, c := range []string{"ip ospf cost 20", "no ip ospf cost", "router-id 10.0.0.1", "enable password x", "description $(id) `id` && id"} {
		if err := checkSetting(c); err != nil {
			t.Errorf("%q: %v", c, err)
		}
	}
	for _, c := range []string{
		"", " ", "ip ospf cost 20\nend", "ip ospf cost 20\x00write", "ip ospf \x1b[2J", "ip ospf cost ２0", "ip ospf cost 20 | include x", "ip ospf cost 20; id",
		"do show running-config", "DO write", "end", "e", "ex", "exit-vrf", "quit", "conf t", "write", "wr", "copy running-config startup-config", "ip " + strings.Repeat("x", 300),
	} {
		if err := checkSetting(c); err == nil {
			t.Errorf("%q was taken", c)
		}
	}
}

// TestKeysAreNotWrittenDown: keys are redacted from the audit trail, however their keywords are abbreviated.
func TestKeysAreNotWrittenDown(t *testing.T) {
	for line, want := range map[string]string{
		"ip ospf cost 20": "ip ospf cost 20", "area 0 authentication": "area 0 authentication", "passive-interface eth0": "passive-interface eth0",
		"ip ospf authentication-key geheim": "ip ospf authentication-key …", "ip ospf authentication-k geheim": "ip ospf authentication-k …",
		"ip ospf message-digest-key 1 md5 geheim": "ip ospf message-digest-key …", "ip ospf mess 1 m geheim": "ip ospf mess …",
		"no ip ospf Message-Digest-Key 1 md5 geheim": "no ip ospf Message-Digest-Key …", "enable password 8 geheim": "enable password …",
		"key-string geheim": "key-string …", "key chain geheim": "key …",
	} {
		if got := redactSecrets(line); got != want {
			t.Errorf("%q is written down as %q", line, got)
		}
	}
}
