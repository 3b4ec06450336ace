package quorum

import (
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/doctor"
	"srr/internal/fencing/watchdog"
)

func TestStrictStorage(t *testing.T) {
	define := func(name, group string, strict bool, ocf, unit, mirror string) (s config.Service) {
		s.Name, s.Group, s.Strict = name, group, strict
		s.Agent.OCF, s.Agent.Unit, s.Agent.Mirror.Device = ocf, unit, mirror
		return s
	}
	got := strictStorage([]config.Service{
		define("vg", "san", false, "ocf:heartbeat:LVM-activate", "", ""),
		define("fs", "san", false, "ocf:heartbeat:Filesystem", "", ""),
		define("db", "san", true, "ocf:heartbeat:pgsql", "", ""),
		define("srv", "", true, "", "srv.mount", ""),
		define("nfs", "", false, "ocf:heartbeat:Filesystem", "", ""),
		define("disk", "mirrored", true, "", "", "/dev/sdb"),
		define("data", "mirrored", false, "ocf:heartbeat:Filesystem", "", ""),
	})
	if want := []string{"vg", "fs", "srv"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestExpiriesAddUp: a new enforcer counts from zero.
func TestExpiriesAddUp(t *testing.T) {
	var w watchdogState
	settings := watchdog.Settings{Mode: watchdog.Observe}
	for i, n := range []uint64{0, 2, 2, 0, 1, 1} {
		w.update(time.Duration(i), settings, &watchdog.Status{Settings: settings, Expiries: n})
	}
	if w.view.Expiries != 3 || w.expiredAt != 4 {
		t.Errorf("%+v", w)
	}
}

func TestWatchdogFindings(t *testing.T) {
	for fault, want := range map[string]doctor.Level{"": doctor.OK, "it is busy": doctor.Fail} {
		got := watchdogFindings(&api.Quorum{Watchdog: &api.Watchdog{Mode: "required", Fault: fault}})
		if len(got) != 1 || got[0].Level != want || !strings.Contains(got[0].Is, fault) {
			t.Errorf("%q: %+v", fault, got)
		}
	}
}
