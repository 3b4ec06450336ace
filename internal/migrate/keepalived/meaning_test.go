package keepalived

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// pair imports two nodes, has srrd load them, and returns the services of the first and the report.
func pair(t *testing.T, files memory) (services, report string) {
	t.Helper()
	r, err := Import(files, options("a=a/keepalived.conf b=b/keepalived.conf"+twoPeers))
	if err != nil {
		t.Fatal(err)
	}
	load(t, r)
	var b strings.Builder
	r.Report(&b, "out")
	return r.Nodes[0].Files[1].Text, b.String()
}

// TestMeaning: a text with ! in front must be in neither the services of node a nor the report.
func TestMeaning(t *testing.T) {
	const (
		plain    = "vrrp_script s {\nscript /bin/true\n}\n"
		weighted = "vrrp_script s {\nscript /bin/true\nweight -20\ninterval 2\nfall 3\n}\n"
		own      = "vrrp_script s {\nscript /etc/keepalived/check.sh\n}\n"
		track    = "track_script { s }"
		group    = "vrrp_sync_group g {\ngroup {\nweb\ntwo\n}\nsync_group_tracking_weight\n}\n"
		second   = "vrrp_instance two {\ninterface eth1\nvirtual_ipaddress { 198.51.100.80 }\n" + track + "\n}\n"
	)
	for name, c := range map[string]struct {
		a, b, script string
		want         []string
	}{
		"an unweighted track is required": {a: plain + vip(track), want: []string{"standby: true\n      required: true", "!weights", "!restarts"}},
		"the delay of a process": {
			a: "vrrp_track_process p {\nprocess haproxy\nquorum 1\ndelay 5\n}\n" + vip("track_process { p }"), want: []string{"interval: 500ms", "fall: 11", "rise: 11", "!quorum:", "!delay:"},
		},
		"a long delay, and several processes": {
			a: "vrrp_track_process p {\nprocess haproxy\nquorum 2\nterminate_delay 60\n}\n" + vip("track_process { p }"), want: []string{"interval: 1s", "fall: 61", "rise: 1\n", "at least one such process"},
		},
		"a weight is no check": {
			a:    weighted + vip(track, "notify /bin/true"),
			want: []string{"weight: -20, interval: 2s, timeout: 2s, fall: 4, rise: 1}", `INSTANCE, web, "{state}", "{preference}"]`, "!check:"},
		},
		"notify scripts are no agent": {a: vip("notify_master /bin/true", "notify /bin/true"), want: []string{"{on: [master], command: [/bin/true]}", `"{state}", "100"]`, "!exec:"}},
		"nopreempt on all nodes disarms weights": {
			a: weighted + vip(track, "nopreempt", "priority 110"), b: weighted + vip(track, "nopreempt"), want: []string{"never moved the address", "!weights:"},
		},
		"nopreempt on the better node leaves a weight that is large enough": {
			a: weighted + vip(track, "nopreempt", "priority 110"), b: weighted + vip(track), want: []string{"preference: 110", "failback-delay: never", "weight: -20"},
		},
		"nopreempt next to a node that preempts": {
			a: vip("nopreempt", "priority 90"), b: vip("priority 150"), want: []string{"preference: 90", "failback-delay: never"},
		},
		"and not one that is too small":   {a: weighted + vip(track, "nopreempt", "priority 150"), b: weighted + vip(track), want: []string{"!weights:"}},
		"a weight counts once in a group": {a: weighted + group + vip(track) + second, want: []string{"weight: -20", "!different weights"}},
		"preempt_delay":                   {a: vip("preempt_delay 30"), want: []string{"failback-delay: 30s"}},
		"preempt_delay of a MASTER":       {a: vip("preempt_delay 30", "state MASTER"), want: []string{"!failback-delay: 30s", "preempt_delay has no effect"}},
		"track_file":                      {a: "track_file f {\nfile /run/f\n}\n" + vip("track_file { f }"), want: []string{"{file: /run/f, weight: 1,"}},
		"routes": {
			a:    vip("virtual_routes {", "default via 192.0.2.254", "src 192.0.2.80 to 10.0.0.0/8 gw 192.0.2.253 dev eth0 metric 5 table 7", "blackhole 10.1.0.0/16", "10.2.0.0/16 via 192.0.2.9 mtu 1400", "}"),
			want: []string{"0.0.0.0/0", "10.0.0.0/8", "metric: 5, table: 7}", "!10.1.0.0", "!10.2.0.0", "conf:7: the route has a type or an option"},
		},
		"labels": {
			a:    vip("virtual_ipaddress {", "192.0.2.81/24 label eth1:vip dev eth1", "192.0.2.82/24 label vip", "}"),
			want: []string{"192.0.2.81/24@eth1:vip", `192.0.2.82/24@eth0"`, "conf:6: label:"},
		},
		"a prefix length on a node's address": {a: vip("unicast_src_ip 192.0.2.1/32", "unicast_peer { 192.0.2.2/24 }"), b: vip(), want: []string{"192.0.2.80@eth0"}},
		"an address on lo":                    {a: vip("virtual_ipaddress { 192.0.2.81/32 dev lo }"), want: []string{"192.0.2.81 is on lo", "!@lo"}},
		"a check that stops keepalived": {
			a: own + vip(track), script: "#!/bin/sh\n# keepalived runs this\npidof nginx || systemctl stop keepalived\n", want: []string{"line 3 of the script stops keepalived", "!line 2"},
		},
		"a check that starts its daemon": {a: own + vip(track), script: "#!/bin/sh\npidof nginx || /usr/sbin/nginx\n", want: []string{"line 2 of the script seems to start a daemon"}},
		"a check that needs root's home": {a: own + vip(track), script: "#!/bin/sh\nx=$(psql -Atc 'select 1')\n", want: []string{"checks run with HOME=/"}},
		"and one that sets it":           {a: own + vip(track), script: "#!/bin/sh\nexport HOME=/root\ncat ~/up\n", want: []string{"!HOME=/:"}},
		"the own interface does not hurry the check": {
			a: "vrrp_script s {\nscript /bin/true\ninterval 2\n}\n" + vip(track, "track_interface { eth0 }"), want: []string{"interval: 2s", "own interface", "!carrier"},
		},
		"the own interface has no weight": {a: vip("track_interface { eth0 weight 50 }"), want: []string{"own interface", "!weights:"}},
		"the own interface without an address is required": {
			a:    "vrrp_instance web {\ninterface eth1\nvirtual_ipaddress { 192.0.2.80/24 dev eth0 }\ntrack_interface { eth1 weight 50 }\n}\n",
			want: []string{"eth1/carrier", "required: true", "!weights:"},
		},
		"a harmless check":            {a: own + vip(track), script: "#!/bin/sh\npidof nginx >>/var/log/keepalived.log 2>&1\n", want: []string{"!of the script", "!not read"}},
		"a check that was not copied": {a: own + vip(track), want: []string{"the script was not read"}},
	} {
		t.Run(name, func(t *testing.T) {
			files := memory{"a/keepalived.conf": c.a, "b/keepalived.conf": c.b}
			if c.b == "" {
				files["b/keepalived.conf"] = c.a
			}
			if c.script != "" {
				files["a/check.sh"], files["b/check.sh"] = c.script, c.script
			}
			services, report := pair(t, files)
			if n := strings.Count(services, "weights:"); n > 1 {
				t.Errorf("weights stand %d times:\n%s", n, services)
			}
			for _, want := range c.want {
				if text, absent := strings.CutPrefix(want, "!"); strings.Contains(services+report, text) == absent {
					t.Errorf("want %q:\n%s%s", want, services, report)
				}
			}
		})
	}
}

func TestUnweightedFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "f")
	r, err := Import(memory{"a": fmt.Sprintf("track_file f {\nfile %s\nweight 0\n}\n", file) + vip("track_file { f }")}, options("a"+twoPeers))
	if err != nil {
		t.Fatal(err)
	}
	_, configs := load(t, r)
	argv := configs[0].Services[0].Check.Command
	for text, up := range map[string]bool{"missing": true, "": true, "0\n": true, "1\n": false, " -3": false, "010": false} {
		_ = os.Remove(file)
		if text != "missing" {
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).Run(); (err == nil) != up {
			t.Errorf("%q: %v", text, err)
		}
	}
}
