package memlock

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// programText matches the first executable mapping in /proc/self/smaps, and captures its size, its resident part and its
// flags.
var programText = regexp.MustCompile(`(?s) r-xp .*?\nSize: +(\d+) kB.*?\nRss: +(\d+) kB.*?\nVmFlags:([^\n]*)`)

func TestLockKeepsTheWholeProgramResident(t *testing.T) {
	err := Lock()
	defer unix.Munlockall()
	if errors.Is(err, unix.EPERM) || errors.Is(err, unix.ENOMEM) || errors.Is(err, unix.EINVAL) {
		t.Skip("it needs CAP_IPC_LOCK and Linux 5.14:", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	smaps, err := os.ReadFile("/proc/self/smaps")
	m := programText.FindStringSubmatch(string(smaps))
	if m == nil {
		t.Fatalf("no executable mapping: %v", err)
	}
	if size, resident, flags := m[1], m[2], m[3]; resident != size || !strings.Contains(flags, " lo ") {
		t.Errorf("%s of %s kB are resident, with the flags%s", resident, size, flags)
	}
}
