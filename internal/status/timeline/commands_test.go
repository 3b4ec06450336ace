package timeline

import (
	"cmp"
	"testing"

	"srr/internal/api"
)

func TestCommandsReadAsSentences(t *testing.T) {
	const (
		root      = "root (socket) from socket: "
		anna      = "anna (operator, certificate 4f2a) from [2001:db8::7]:5000: "
		unchanged = ""
	)
	for _, c := range []struct{ stored, want string }{
		{root + "drain: accepted: 1 service leaves", "root drained n1"},
		{root + "drain w --for-reboot: accepted: ", "root asked to drain w (--for-reboot)"},
		{root + "undrain --for-reboot: accepted: ", "root withdrew the request to reboot n1"},
		{root + "drain: refused: web: no standby", "root tried to drain n1; refused: web: no standby"},
		{root + "stop wbe: not found: no such service", "root tried to stop wbe; not found: no such service"},
		{"bert as " + root + "maintenance off: accepted: done", "bert as root turned maintenance mode off for n1"},
		{anna + `move web n2 --reason "cost: $1": accepted: done`, `anna moved web to n2 (--reason "cost: $1")`},
		{anna + "on n2: undrain: accepted: done", "anna undrained n2 through the console of n1"},
		{anna + "log in: accepted: until noon", "anna logged in on n1"},
		{root + "config apply db.yaml: accepted: revision 3", `root ran "config apply db.yaml" on n1: revision 3`},
		{root + `stop web --reason "x: refused: y": accepted: done`, unchanged},
		{root + "stop web: accepted: not found: no such service", unchanged},
		{"another format", unchanged},
	} {
		entries := Merge([]api.Event{{Node: "n1", Kind: api.EventCommand, Detail: c.stored}})
		want := cmp.Or(c.want, c.stored)
		if got := entries[0].Summary(); got != want {
			t.Errorf("%s\n got %s\nwant %s", c.stored, got, want)
		}
	}
}

func TestRepeatedRebootRequestIsOneEntry(t *testing.T) {
	for line, want := range map[string]int{"drain --for-reboot": 2, "restart web": 3} {
		var events []api.Event
		for _, now := range []float64{0, 3, 3600} {
			detail := "root (socket) from socket: " + line + ": accepted: done"
			events = append(events, api.Event{Node: "n1", Time: at(now), Kind: api.EventCommand, Detail: detail})
		}
		if got := summaries(Merge(events)); len(got) != want {
			t.Errorf("entries %q, want %d", got, want)
		}
	}
}
