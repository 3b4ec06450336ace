package device

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestCheck describes /dev/null as a watchdog in a sysfs of its own.
func TestCheck(t *testing.T) {
	for _, c := range []struct {
		path, attribute, value string
		held                   bool
		want                   string
	}{
		{path: "/dev/null", want: "<nil>"},
		{path: "/dev/null", attribute: "max_timeout", value: "0", want: "<nil>"},
		{path: "/dev/null", attribute: "nowayout", value: "1", want: "load its driver with nowayout=0"},
		{path: "/dev/null", attribute: "nowayout", want: "CONFIG_WATCHDOG_SYSFS"},
		{path: "/dev/null", attribute: "min_timeout", value: "6", want: "only 6s or more; raise quorum.stop-time or quorum.lease"},
		{path: "/dev/null", attribute: "max_timeout", value: "4", want: "only 4s or less; lower quorum.stop-time or quorum.lease"},
		{path: "/dev/null", held: true, want: "systemd holds /dev/null; set RuntimeWatchdogSec=0"},
		{path: "/dev/zero", want: "is not a device in /sys/class/watchdog; drivers without an entry there, such as ipmi_watchdog"},
		{path: filepath.Join(t.TempDir(), "none"), want: "does not exist; load the driver"},
	} {
		in := inspector{sys: t.TempDir(), initFiles: t.TempDir()}
		dir := filepath.Join(in.sys, "class/watchdog/watchdog1")
		must(t, os.MkdirAll(dir, 0o700))
		attributes := map[string]string{"dev": "1:3", "nowayout": "0"}
		if c.attribute != "" {
			attributes[c.attribute] = c.value
		}
		for name, value := range attributes {
			must(t, os.WriteFile(filepath.Join(dir, name), []byte(value+"\n"), 0o600))
		}
		must(t, os.Symlink("/dev/zero", filepath.Join(in.initFiles, "0")))
		if c.held {
			must(t, os.Symlink(c.path, filepath.Join(in.initFiles, "9")))
		}
		if got := fmt.Sprint(in.check(c.path, 5*time.Second)); !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestCausedBoot(t *testing.T) {
	for status, want := range map[string]bool{"": false, "0": false, "1": false, "32": true, "33": true} {
		in := inspector{sys: t.TempDir()}
		dir := filepath.Join(in.sys, "class/watchdog/watchdog0")
		must(t, os.MkdirAll(dir, 0o700))
		must(t, os.WriteFile(filepath.Join(dir, "dev"), []byte("1:3\n"), 0o600))
		must(t, os.WriteFile(filepath.Join(dir, "bootstatus"), []byte(status+"\n"), 0o600))
		if in.causedBoot("/dev/null") != want || in.causedBoot("/dev/zero") {
			t.Errorf("bootstatus %q: want %t for that device only", status, want)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
