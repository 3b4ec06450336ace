//go:build lab

package console

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/identity"
	"srr/lab"
	"srr/lab/labtest"
)

// testKilled kills the console of n1 repeatedly, finally by exhausting its memory, and once with the run-time directory
// removed. Each time its successor responds soon, sessions and forms stay valid, and the node's services are
// unaffected.
func (f *fixture) testKilled() {
	token, err := f.k.Client("n1").NewLogin(f.Ctx, api.LoginRequest{Name: "olga", Role: "operator", ValidSeconds: 600, SessionSeconds: 600})
	f.Must(err)
	c := f.withCookies()
	resp, err := c.PostForm(f.console("n1")+"/login", url.Values{"token": {token.Token}})
	f.Must(err)
	resp.Body.Close()
	_, page := f.get(c, f.console("n1")+"/act?verb=check&service=web&at=n1")
	before := f.k.Instance(f.Ctx, "n1", "web")
	ctx, cancel := context.WithCancel(f.Ctx)
	defer cancel()
	lost := make(chan int)
	go func() { lost <- f.unanswered(ctx) }()

	slowest := time.Duration(0)
	for i := range 21 {
		old, err := f.Lab.FindProcess("n1", "/proc/self/exe console-helper")
		f.Must(err)
		if i == 10 {
			_, err := f.Lab.Exec(f.Ctx, "n1", "mv", "/run/srr", "/run/srr.removed") // rm -r fails if srrd adds a file meanwhile
			f.Must(err)
		}
		if i < 20 {
			f.Must(syscall.Kill(old.PID, syscall.SIGKILL))
		} else {
			f.starve(old.PID)
		}
		began := time.Now()
		f.Eventually("another console answers", func() bool {
			code := f.status(c, "/services")
			now, err := f.Lab.FindProcess("n1", "/proc/self/exe console-helper")
			return code == http.StatusOK && err == nil && now.PID != old.PID
		})
		slowest = max(slowest, time.Since(began))
	}
	f.Logf("the next console answered within %s", slowest)
	if code, text := f.form(c, "n1", "/act", page, url.Values{"verb": {"check"}, "service": {"web"}, "at": {"n1"}}); code != http.StatusOK || !strings.Contains(text, "Accepted") {
		f.Errorf("a form of before: %d %s", code, text)
	}
	f.Eventually("srrd has its socket again", func() bool {
		_, err := f.Lab.Exec(f.Ctx, "n1", "test", "-S", "/run/srr/srrd.sock")
		return err == nil
	})
	cancel()
	if n := <-lost; n > 0 {
		f.Errorf("web did not answer %d times", n)
	}
	if now := f.k.Instance(f.Ctx, "n1", "web"); now.Claim != before.Claim || !now.Since.Equal(before.Since) {
		f.Errorf("web was %+v, and is %+v", before, now)
	}
}

// testDetached detaches srrd on n1 through its own console, as for an upgrade: the response arrives, and the next srrd
// has a console again.
func (f *fixture) testDetached() {
	c := f.as("otto", identity.Operator)
	before := f.k.Instance(f.Ctx, "n1", "web")
	old, err := f.Lab.FindProcess("n1", labtest.Built("srrd"))
	f.Must(err)
	if code, text := f.command(c, f.console("n1")+"/v1/commands", api.Request{Verb: api.Detach}); code != http.StatusOK {
		f.Fatalf("%d %s", code, text)
	}
	f.Eventually("another srrd runs", func() bool {
		now, err := f.Lab.FindProcess("n1", labtest.Built("srrd"))
		return err == nil && now.PID != old.PID
	})
	began := time.Now()
	f.Eventually("its console answers", func() bool { return f.status(c, "/services") == http.StatusOK })
	f.Logf("the console of the next srrd answered within %s", time.Since(began))
	f.Must(f.k.Settled(f.Ctx))
	if now := f.k.Instance(f.Ctx, "n1", "web"); now.Claim != before.Claim {
		f.Errorf("web was %+v, and is %+v", before, now)
	}
}

// starve lowers the memory limit of a console. Only its own user may do so.
func (f *fixture) starve(pid int) {
	f.Helper()
	cmd := exec.CommandContext(f.Ctx, "prlimit", "--pid", strconv.Itoa(pid), "--data=1048576")
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	out, err := cmd.CombinedOutput()
	if err != nil {
		f.Fatalf("%v: %s", err, out)
	}
	// The limit hits only a heap that grows, and single requests may fit into the present one.
	var requests sync.WaitGroup
	defer requests.Wait()
	for range 40 {
		c := f.as("anna", identity.Viewer)
		requests.Go(func() {
			for _, page := range []string{"/services", "/nodes", "/docs/cli.md", "/docs/configuration.md", "/docs/alarms.md"} {
				f.status(c, page)
			}
		})
	}
}

// status returns the HTTP status of a page; 0: no response.
func (f *fixture) status(c *http.Client, path string) int {
	c.CloseIdleConnections() // those of a console that has ended
	ctx, cancel := context.WithTimeout(f.Ctx, time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, f.console("n1")+path, nil)
	f.Must(err)
	resp, err := c.Do(r)
	if err != nil {
		return 0
	}
	resp.Body.Close()
	return resp.StatusCode
}

// unanswered counts the failed requests to web until ctx ends.
func (f *fixture) unanswered(ctx context.Context) (n int) {
	for range clock.Every(ctx, 20*time.Millisecond) {
		one, cancel := context.WithTimeout(f.Ctx, time.Second)
		conn, err := f.dial(one, "tcp", net.JoinHostPort(lab.ServiceAddr(0).String(), fmt.Sprint(80)))
		cancel()
		if err != nil {
			n++
			continue
		}
		conn.Close()
	}
	return n
}
