package fenceagent

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// TestReview uses the metadata of the real agents.
func TestReview(t *testing.T) {
	metadata := map[string]*Metadata{}
	for _, c := range []struct{ agent, options, want string }{
		{"fence_ipmilan", "ip=192.0.2.101\nlanplus=1\nusername=srr\npassword=hunter2\npower_wait=0\ndelay=0", ""},
		{"fence_ipmilan", "ipaddr=a\nlogin=srr\npasswd=hunter2\nprivlvl=OPERATOR\npower-wait=\"1\"", ""},
		{"fence_ipmilan", "ip=a\n\npasword=hunter2", "line 3: fence_ipmilan has no such option"},
		{"fence_ipmilan", "username=srr", "lacks ip, the address of the BMC"},
		{"fence_sbd", "devices=/dev/sdb\nplug=n1", "fence_sbd only leaves a message on a disk"},
		{"fence_ipmilan", "IP=a\nport=a", "line 1: fence_ipmilan has no such option"},
		{"fence_ipmilan", "ip=a\npcmk_host_list=n1", "line 2: fence_ipmilan has no such option"},
		{"fence_ipmilan", "ip=a\nlanplus=hunter2", "the value of lanplus is invalid; write one of 1, 0"},
		{"fence_ipmilan", "ip=a\nprivlvl=hunter2", "write one of callback, user"},
		{"fence_ipmilan", "ip=a\npower_wait=2s", "write a whole number"},
		{"fence_dummy", "status_file=/a\ndelay=15", "line 2: delay slows every failover"},
		{"fence_apc", "ipaddr=a\nlogin=srr\npassword=hunter2\nport=1", ""},
		{"fence_apc", "ip=a\nusername=srr\npassword=hunter2", "lacks plug, which fence_apc requires"},
	} {
		d := Device{c.agent, write(t, filepath.Join(t.TempDir(), "options"), c.options, 0o600)}
		if metadata[c.agent] == nil {
			m, err := d.Metadata(t.Context(), Run)
			if err != nil {
				t.Fatal(err)
			}
			metadata[c.agent] = m
		}
		all := load(t, d).Review(metadata[c.agent])
		got := fmt.Sprint(all)
		if len(all) != min(len(c.want), 1) || !strings.Contains(got, c.want) || strings.Contains(got, "hunter2") {
			t.Errorf("%q: %s, want %q", c.options, got, c.want)
		}
	}
}

func TestMetadataOfOtherAgents(t *testing.T) {
	for script, want := range map[string]string{
		"cat; exit 1":    "exit code 1: action=metadata", // it has got no options
		"echo '<html/>'": "no description of an agent",
		"":               "no description of an agent",
		`echo 'a < b'; echo '<resource-agent><actions><action name="off"/></actions></resource-agent>'`: "has no action status",
	} {
		d := device(t, "agent", script, "ip=a")
		m, err := d.Metadata(t.Context(), Run)
		if got := fmt.Sprint(err, load(t, d).Review(m)); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q", script, got, want)
		}
	}
}
