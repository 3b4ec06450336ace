//go:build lab

package process

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/internal/service"
)

// A graceful reload starts a new main process, which lets the old one end when that has
// served its last client.
func TestGracefulReloadIsNoDeath(t *testing.T) {
	for name, reload := range map[string]string{
		"haproxy": `haproxy -D -f CONFIG -p PID -sf $(cat PID)`,
		// nginx writes its PID file before it handles signals, which it does once it has a worker.
		"nginx": `old=$(cat PID); until grep -qs "^PPid:.$old\$" /proc/[0-9]*/status; do sleep 0.01; done; ` +
			`kill -USR2 $old; until [ -s PID ] && [ $(cat PID) != $old ]; do sleep 0.01; done; kill -QUIT $old`,
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			pidFile, config := filepath.Join(dir, "pid"), filepath.Join(dir, "config")
			start := `haproxy -D -f CONFIG -p PID`
			text := "defaults\n mode http\n timeout client 5s\n timeout connect 5s\n timeout server 5s\nfrontend web\n bind unix@" + dir + "/socket\n"
			if name == "nginx" {
				start = `/usr/sbin/nginx -c CONFIG`
				text = "pid " + pidFile + "; error_log " + dir + "/log; events {} http { access_log off; server { listen unix:" + dir + "/socket; } }"
			}
			if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			in := strings.NewReplacer("CONFIG", config, "PID", pidFile)
			s := labService(t, pidFile)
			if res := do(t, s, service.Start, time.Minute, in.Replace(start)); res.Outcome != service.OK {
				t.Fatal(res)
			}
			how := watch(t, s)
			for range 2 {
				old := s.awaitMain(t)
				if res := do(t, s, service.Reload, time.Minute, in.Replace(reload)); res.Outcome != service.OK {
					t.Fatal(res)
				}
				if err := WaitExit(t.Context(), old, 0); err != nil {
					t.Fatal(err)
				}
			}
			now := s.awaitMain(t)
			at := time.Now()
			syscall.Kill(now, syscall.SIGKILL)
			if text := awaitText(t, how, at); !strings.Contains(text, strconv.Itoa(now)) && !strings.Contains(text, "no process") {
				t.Errorf("process %d was killed, and the watch says %q", now, text)
			}
		})
	}
}

// awaitMain waits until the main process that the pid file names is watched.
func (s *Service) awaitMain(t *testing.T) int {
	t.Helper()
	for at := time.Now(); time.Since(at) < time.Minute; time.Sleep(time.Millisecond) {
		if m, _ := s.notedMain(); m != nil && m.PID == s.namedMain() && m.Alive() {
			return m.PID
		}
	}
	t.Fatal("the main process is not watched")
	return 0
}

// A daemon may write its PID file late; until then the stale file of a killed one is ignored.
func TestPidFileThatComesLate(t *testing.T) {
	for what, stale := range map[string]string{"none": "", "of a process that was killed": "4000000\n", "a stranger's": "1\n"} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			pidFile := filepath.Join(t.TempDir(), "pid")
			if stale != "" {
				if err := os.WriteFile(pidFile, []byte(stale), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			s := labService(t, pidFile)
			do(t, s, service.Start, time.Minute, `sleep 1000 & (sleep `+fmt.Sprint((successorWait+time.Second).Seconds())+`; sleep 2000 & printf '%d\n/var/lib/data\n' $! >`+pidFile+`) & exit 0`)
			how := watch(t, s)
			main := s.awaitMain(t)
			at := time.Now()
			syscall.Kill(main, syscall.SIGKILL)
			if text := awaitText(t, how, at); !strings.Contains(text, strconv.Itoa(main)) {
				t.Errorf("process %d was killed, and the watch says %q", main, text)
			}
		})
	}
}

// An exit while no srrd ran is detected by the next one.
func TestMainProcessEndsUnwatched(t *testing.T) {
	pidFile := filepath.Join(t.TempDir(), "pid")
	s := labService(t, pidFile)
	do(t, s, service.Start, time.Minute, `sleep 1000 & sleep 1000 & echo $! >`+pidFile)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan string)
	go func() { ended <- s.Watch(ctx).Text }()
	main := s.awaitMain(t)
	cancel()
	if text := <-ended; text != "" {
		t.Fatal(text)
	}
	syscall.Kill(main, syscall.SIGKILL)
	next, err := New(&Host{RunDir: s.host.RunDir, Groups: s.host.Groups}, "web", pidFile)
	if err != nil {
		t.Fatal(err)
	}
	if text := awaitText(t, watch(t, next), time.Now()); !strings.Contains(text, strconv.Itoa(main)) {
		t.Error(text)
	}
}
