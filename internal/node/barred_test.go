package node_test

import "testing"

// TestBarred: whether systemd may start the strict db on a host.
func TestBarred(t *testing.T) {
	const (
		booted  = "hosts n1 n2; service db strict pref=n1:200; boot; run 5s; "
		running = booted + "lease n1 db held 1; run 1s; "
		stopped = running + "do n1 stop db; run 1s; lease n1 db none; run 1s; "
		lifted  = stopped + "do n2 maintenance on; run 1s; "
	)
	for _, c := range []struct {
		name, commands, host string
		want                 bool
	}{
		{"a standby", running, "n2", true},
		{"before the lease", booted, "n1", true},
		{"with the lease", running, "n1", false},
		{"the lease is ending", running + "behave n1 db stop hang; lease n1 db ending 1", "n1", true},
		{"after the release", stopped, "n1", true},
		{"adopted", running + "kill-srrd n1; start-srrd n1", "n1", false},
		{"adopted, and the lease is another's", running + "kill-srrd n1; start-srrd n1; lease n1 db none n2 5s", "n1", true},
		{"made strict while it runs", "hosts n1 n2; service db pref=n1:200; boot; run 5s; service db strict pref=n1:200; reload; lease n1 db none", "n1", false},
		{"no longer strict", running + "do n2 deactivate db; run 30s; service db pref=n1:200; reload n2", "n2", false},
		{"removed", running + "do n2 deactivate db; run 30s; forget n2 db; reload n2", "n2", false},
		{"maintenance on the holder", running + "do n1 maintenance on; run 1s", "n1", false},
		{"maintenance beside the holder", running + "do n2 maintenance on; run 1s", "n2", true},
		{"maintenance, stopped everywhere", lifted, "n2", false},
		{"maintenance, and another node starts", lifted + "do n1 run db; run 2s", "n2", true},
		{"maintenance, and a node is lost", lifted + "power-off n1; run 30s", "n2", true},
		{"maintenance, and another srrd has died", lifted + "kill-srrd n1; run 30s", "n2", true},
		{"maintenance, isolated", lifted + "isolate n2; run 30s", "n2", true},
		{"maintenance without ospfd", lifted + "kill-ospfd n2; run 1s", "n2", true},
		{"maintenance without a quorum", lifted + "voters n2 lost", "n2", true},
		{"maintenance, detached", lifted + "do n2 detach", "n2", true},
		{"maintenance, before the join", lifted + "kill-srrd n2; start-srrd n2; run 10ms", "n2", true},
		{"maintenance has ended", lifted + "do n2 maintenance off", "n2", true},
	} {
		w, out := play(c.commands)
		if got := w.hosts[c.host].core.Output().Barred["db"]; got != c.want {
			t.Errorf("%s: barred on %s is %t, want %t:\n%s", c.name, c.host, got, c.want, out)
		}
	}
}
