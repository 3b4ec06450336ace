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

// loginScope is the cgroup of a login. PAM (pam_systemd) moves there what `su` and `sudo` run,
// in a `start` as anywhere; then srrd sees nothing of the service, neither its death nor
// what a stop has left.
var loginScope = regexp.MustCompile(`^/user\.slice/user-\d+\.slice/session-\w+\.scope$`)

// fetch brings the main process that the pid file names back from there, with all that it
// has started. Nothing else is taken from anywhere: what a unit runs is systemd's.
func (s *Service) fetch() {
	if s.pidFile == "" {
		return
	}
	main := s.namedMain()
	dir := cgroupOf(main)
	if !loginScope.MatchString(dir) || !s.mayName(main) {
		return
	}
	if mount, err := cgroup.Mount(); err == nil {
		s.Group().Adopt(cgroup.At(mount+dir), func(pid int) bool { return descends(pid, main) })
	}
}

// mayName: who can write the pid file shall have us end nobody's process but his own. One that
// has begun since the file was written is another one with the same ID.
func (s *Service) mayName(pid int) bool {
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

// descends reports whether a process is the other one or was started by it, at however many
// removes.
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

// strayed tells the operator where the processes of a start may be that has left none here:
// a daemon that has begun since, in a session. "": there is none.
func strayed(begin time.Time) string {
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
