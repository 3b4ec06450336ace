package hooks

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"srr/internal/service"
)

func TestStates(t *testing.T) {
	var (
		inactive  = Facts{State: service.Inactive}
		injected  = Facts{State: service.Injected, Unchecked: true}
		standby   = Facts{State: service.Stopped}
		unchecked = Facts{State: service.Stopped, Unchecked: true}
		unfit     = Facts{State: service.Stopped, Unfit: true}
		probing   = Facts{State: service.Started}
		serving   = Facts{State: service.Started, Serves: true}
		stopping  = Facts{State: service.Stopping}
		resuming  = Facts{State: service.Started, Resuming: true}
	)
	for name, c := range map[string]struct {
		told  State
		facts []Facts
		want  string
	}{
		"boot":                       {None, []Facts{inactive, injected, unchecked, standby, probing, serving}, "[backup master]"},
		"boot without a check":       {None, []Facts{inactive, {State: service.Injected}}, "[backup]"},
		"boot with a failing check":  {None, []Facts{injected, unchecked, unfit}, "[fault]"},
		"some addresses are missing": {Backup, []Facts{{State: service.Started, Serves: true, Arriving: true}}, "[]"},
		"a failure":                  {Master, []Facts{serving, stopping, unfit}, "[fault]"},
		"all checks fail":            {Master, []Facts{{State: service.Started, Serves: true, Unfit: true}}, "[]"},
		"a recovery":                 {Fault, []Facts{unfit, serving}, "[backup master]"},
		"a move":                     {Master, []Facts{serving, stopping, standby}, "[backup]"},
		"a stall":                    {Master, []Facts{serving, resuming, serving}, "[]"},
		"a stall with a takeover":    {Master, []Facts{serving, resuming, stopping, standby}, "[backup]"},
		"the peers are lost":         {Master, []Facts{serving, injected}, "[backup]"},
		"shutdown":                   {Master, []Facts{serving, stopping, {State: service.Stopped, Leaving: true}, inactive}, "[stop]"},
		"restart of the master":      {Master, []Facts{{State: service.Started, Serves: true, Unchecked: true}}, "[]"},
		"restart of a standby":       {Backup, []Facts{inactive, injected, unchecked, standby}, "[]"},
		"restart in fault":           {Fault, []Facts{injected, unchecked, unfit}, "[]"},
		"restart that took too long": {Master, []Facts{stopping, {State: service.Injected, Unchecked: true}}, "[backup]"},
		"hooks are added on master":  {None, []Facts{serving}, "[master]"},
		"disabled since the boot":    {None, []Facts{{State: service.Disabled}}, "[]"},
	} {
		tracker, told := Tracker{Last: c.told}, []State{}
		for _, f := range c.facts {
			told = append(told, tracker.Step(f)...)
		}
		if got := fmt.Sprint(told); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// TestOrder: the hook of the next state waits for a slow one, and Notify waits for neither.
func TestOrder(t *testing.T) {
	dir := t.TempDir()
	log := filepath.Join(dir, "log")
	r := &Runner{Dir: dir, Boot: "1", Start: Start, Log: slog.New(slog.DiscardHandler)}
	hook := func(first string) [][]string {
		return [][]string{{"/missing"}, {"/bin/sh", "-c", first + `; echo "$1 $2 $SRR_SERVICE" >>"$0"; exit 1`, log, "{state}", "{preference}"}}
	}
	r.Notify(Notice{Service: "web", State: Backup, Preference: 90, Commands: hook(`until [ -e "$0.go" ]; do /bin/sleep 0.05; done; /bin/sleep 0.3`)})
	r.Notify(Notice{Service: "web", State: Master, Preference: 110, Commands: hook(":")})
	if _, err := os.Stat(log); err == nil {
		t.Error("Tell has waited for a hook")
	}
	if err := os.WriteFile(log+".go", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	select {
	case <-r.last["web"].over:
	case <-time.After(time.Minute):
	}
	if text, _ := os.ReadFile(log); string(text) != "BACKUP 90 web\nMASTER 110 web\n" {
		t.Errorf("the hooks wrote %q", text)
	}
	if same, next := r.LastState("web"), (&Runner{Dir: dir, Boot: "2"}).LastState("web"); same != Master || next != None {
		t.Errorf("remembered are %q in this boot, and %q in the next", same, next)
	}
}
