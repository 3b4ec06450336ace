package node_test

import (
	"testing"

	"srr/internal/node"
)

func TestRollout(t *testing.T) {
	const running = "hosts n1 n2; service web address-only pref=n1:200,n2:150; boot; run 20s"
	for name, c := range map[string]struct{ during, last, service, holder string }{
		"the holder lowers its preference first": {"service web address-only pref=n1:20,n2:15; reload n1", "n2", "web", "n1"},
		"a standby adds a service first":         {"service db address-only pref=n1:200; reload n2", "n1", "db", "n1"},
	} {
		w, out := play(running)
		both := func(in node.Rollout) { w.hosts["n1"].step(in); w.hosts["n2"].step(in) }
		both(node.Rollout{Active: true})
		darkFor(w, c.during+"; run 3s")
		if w.hosts["n2"].routes[c.service].Announced {
			t.Errorf("%s: n2 has taken the service:\n%s", name, out)
		}
		w.command("reload " + c.last)
		both(node.Rollout{})
		w.command("run 1s")
		if !w.hosts[c.holder].routes[c.service].Announced {
			t.Errorf("%s: %s does not serve:\n%s", name, c.holder, out)
		}
	}

	for name, commands := range map[string]string{
		"failover does not wait":  "power-off n1; run 4s",
		"the wait ends by itself": "service web address-only pref=n1:20,n2:150; reload n1; run 7s",
	} {
		w, out := play(running)
		w.hosts["n2"].step(node.Rollout{Active: true})
		darkFor(w, commands)
		if !w.hosts["n2"].routes["web"].Announced {
			t.Errorf("%s:\n%s", name, out)
		}
	}
}
