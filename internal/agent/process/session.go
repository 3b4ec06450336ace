package process

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/cgroup"
)

// loginScope matches the cgroup of a login session. PAM (pam_systemd) moves the commands of `su` and `sudo` there, even
// in a `start`; srrd then sees neither the death of the service nor the leftovers of a stop.
var loginScope = regexp.MustCompile(`^/user\.slice/user-\d+\.slice/session-\w+\.scope$`)

// reclaim moves the main process that the PID file names, with its descendants, back from a login scope. It takes no
// other process: those of a unit belong to systemd.
func (s *Service) reclaim() {
	if s.pidFile == "" {
		return
	}
	main := s.namedMain()
	dir := cgroupOf(main)
	if !loginScope.MatchString(dir) || !s.trustsPidFile(main) {
		return
	}
	if mount, err := cgroup.Mount(); err == nil {
		s.Group().Adopt(cgroup.At(mount+dir), func(pid int) bool { return descends(pid, main) })
	}
}

// trustsPidFile ensures that a non-root owner of the PID file can make srrd kill only that user's processes. A process
// that started after the file was written has merely reused the PID.
func (s *Service) trustsPidFile(pid int) bool {
	named, info := s.readPidFile()
	if named == 0 || named != pid || startedSince(pid, info.ModTime().Add(time.Second)) {
		return false
	}
	owner := info.Sys().(*syscall.Stat_t).Uid
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	uid, _, _ := strings.Cut(field(status, "Uid"), "\t")
	return err == nil && (owner == 0 || uid == strconv.Itoa(int(owner)))
}

// cgroupOf is the path of a process's cgroup below the root of the hierarchy; "" if it has none.
func cgroupOf(pid int) string {
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	for line := range strings.Lines(string(b)) {
		if path, ok := strings.CutPrefix(line, "0::"); ok {
			return strings.TrimSpace(path)
		}
	}
	return ""
}

// descends reports whether pid is from or one of its descendants.
func descends(pid, from int) bool {
	for pid > 1 && pid != from {
		pid = parent(pid)
	}
	return pid == from
}

func parent(pid int) int {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	id, _ := strconv.Atoi(field(status, "PPid"))
	return id
}

// escapeHint tells the operator where the processes of a start that left none may be: a daemon that has started since
// in a login session. "": there is none.
func escapeHint(begin time.Time) string {
	mount, err := cgroup.Mount()
	if err != nil {
		return ""
	}
	sessions, _ := filepath.Glob(filepath.Join(mount, "user.slice/user-*.slice/session-*.scope"))
	for _, dir := range sessions {
		for _, pid := range cgroup.At(dir).Processes() {
			if parent(pid) == 1 && startedSince(pid, begin) {
				return "srrd does not see its processes: su and sudo move them to " + filepath.Base(dir) + ", runuser -u USER does not"
			}
		}
	}
	return ""
}

// clockTick is the unit of start times (USER_HZ, sysconf(3)).
const clockTick = 10 * time.Millisecond

func startedSince(pid int, begin time.Time) bool {
	var now unix.Timespec
	start, err := StartTime(pid)
	if err != nil || unix.ClockGettime(unix.CLOCK_BOOTTIME, &now) != nil {
		return false
	}
	return time.Duration(start+1)*clockTick > time.Duration(now.Nano())-time.Since(begin)
}
