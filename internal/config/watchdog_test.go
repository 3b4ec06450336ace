package config

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"srr/internal/fencing/watchdog"
)

// unusedProber turns the host checks on for a file without services.
var unusedProber Prober = prober(nil)

func TestWatchdog(t *testing.T) {
	inDir(t, head+voters+"watchdog: off\n")
	off := mustLoad(t)
	write(t, "srr.yaml", head+voters+"watchdog: required\nwatchdog-device: /nonexistent/dog\n")
	c, err := Load(t.Context(), "srr.yaml", Source{Prober: unusedProber})
	if err != nil {
		t.Fatal(err)
	}
	want := watchdog.Settings{Mode: watchdog.Required, Device: "/nonexistent/dog", Timeout: 5 * time.Second}
	if c.WatchdogSettings() != want || off.WatchdogSettings() != (watchdog.Settings{}) || !strings.Contains(fmt.Sprint(c.Warnings), "does not exist") {
		t.Errorf("%+v, warnings: %v", c.WatchdogSettings(), c.Warnings)
	}
	if live, blocked := Diff(off, c, Running{}); len(live) != 2 || len(blocked) != 0 {
		t.Errorf("live: %v, blocked: %v", live, blocked)
	}
}

func TestWatchdogRefused(t *testing.T) {
	for _, c := range []struct {
		text, want string
		starts     bool
	}{
		{strings.Replace(voters, "}}", "}, lease: 2s}", 1) + "watchdog: required\n", "too short for watchdog: required", false},
		{voters + "watchdog: required\nwatchdog-device: /dev/null\n", "/dev/null is not a device in", true},
		{voters + "watchdog: on\n", "one of off, observe, required", false},
		{voters + "watchdog: true\n", "one of off, observe, required", false},
	} {
		inDir(t, head+c.text)
		_, err := Load(t.Context(), "srr.yaml", Source{Prober: unusedProber})
		if got := fmt.Sprint(err); !strings.Contains(got, "srr.yaml:") || !strings.Contains(got, c.want) {
			t.Errorf("got %s, want %s", got, c.want)
		}
		if _, err := Load(t.Context(), "srr.yaml", Source{Prober: unusedProber, AtStart: true}); (err == nil) != c.starts {
			t.Errorf("%s: at the start: %v", c.want, err)
		}
	}
}
