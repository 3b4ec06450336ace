package node_test

import (
	"strings"
	"testing"

	"srr/internal/node"
)

// TestLasting: operator commands and failures survive a restart of srrd, a reload and the absence of another node.
func TestLasting(t *testing.T) {
	const web = "hosts n1 n2;service web pref=n1:200,n2:100;"
	const boot, again = "boot;run 10s;", "kill-srrd n1;run 100ms;start-srrd n1;"
	for name, c := range map[string][2]string{ // a scenario, and its expected final state and alarms
		"move while the preferred node is away":    {web + boot + "do n1 move web n2;run 20s;power-off n1;run 5s;boot n1;run 60s", "n2=active/started"},
		"srrd of the last holder starts again":     {"hosts n1 n2;service web pref=n1:200,n2:100 check restarts=0;behave n1 web start fail;" + boot + "check n2 web up;kill-srrd n2;run 1s;start-srrd n2;run 10s;kill-srrd n2;run 1s;start-srrd n2;run 10s;check n2 web down;run 1s", "n2=active/started"},
		"clear a failed activation":                {"hosts n1;service web;behave n1 web activate fail;" + boot + "behave n1 web activate ok;do n1 clear web;run 1h", "active/started"},
		"reload after a failed activation":         {"hosts n1;service web;behave n1 web activate fail;" + boot + "reload n1;run 1h", "alarm failed web"},
		"reload with an old copy of a disk":        {"hosts n1 n2;service web strict pref=n1:200,n2:100;boot;run 1s;lacks;run 9s;lease n2 web held 1;run 1s;do n1 deactivate web;run 20s;reload n1;do n1 activate web;run 20s", "n2=active/started"},
		"srrd ends while it disables":              {web + boot + "do n1 disable web;run 3s;" + again + "run 60s", "n1=disabled"},
		"a disabled service is away from the file": {web + boot + "do n1 disable web;run 20s;forget n1 web;reload n1;run 1s;service web pref=n1:200,n2:100;reload n1;run 60s", "n1=disabled"},
		"activate again while it is disabled":      {web + boot + "do n1 disable web;do n1 activate web;" + again + "run 60s", "n1=active/started"},
		"disable twice":                            {web + boot + "behave n1 web stop unverified;do n1 disable web;run 1s;do n1 disable web;behave n1 web stop ok;run 60s", "n1=disabled"},
		"dead in maintenance":                      {"hosts n1;service web;" + boot + "do n1 maintenance on;die n1 web;ends n1 web;run 1s;" + again + "run 60s", "n1=active/started"},
		"a failed activation is over":              {web + "behave n1 web activate fail;" + boot + "behave n1 web activate ok;" + again + "run 60s", "n1=active/started"},
		"a failure is over by deactivation":        {web + "behave n1 web start fail;" + boot + "behave n1 web start ok;do n1 deactivate web;run 10s;do n1 activate web;run 10s;power-off n1;run 5s;boot n1;run 60s", "n1=active/started"},
		"clear before it is active again":          {web + "behave n1 web start fail;" + boot + "behave n1 web start ok;behave n1 web activate slow;" + again + "run 1s;do n1 clear web;run 60s", "n1=active/started"},
		"reload before it is active again":         {web + "behave n1 web start fail;" + boot + "behave n1 web activate slow;" + again + "run 1s;reload n1;run 10s", "n1=active/failed"},
		"move of a group without critical members": {"hosts n1 n2;service a group=g;" + boot + "behave n1 a start fail;do n1 move g n1;run 10s;behave n1 a start ok;do n1 clear a;run 10s", "n2=active/started"},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			w := newWorld(&out)
			w.inOrder = true
			for l := range strings.SplitSeq(c[0]+";state;alarms n1", ";") {
				switch l {
				case "lacks":
					w.hosts["n1"].step(node.ReplicaStatus{Service: "web", Lacks: "waits for n2"})
					continue
				case "state":
					t.Log(out.String())
					out.Reset()
				}
				w.command(l)
			}
			if !strings.Contains(out.String(), c[1]) {
				t.Errorf("want %s, got %s", c[1], out.String())
			}
		})
	}
}
