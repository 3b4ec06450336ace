package notices

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"srr/internal/config"
	"srr/internal/daemon/subsystem"
)

func configure(t *testing.T, n *Notices, c *config.Config) {
	t.Helper()
	commit, err := n.Prepare(c)
	if err != nil {
		t.Fatal(err)
	}
	commit()
}

// restartedWithAlarm returns the subsystem of an srrd whose predecessor could not deliver to a webhook.
func restartedWithAlarm(t *testing.T, url string) (*Notices, *config.Config) {
	t.Helper()
	c := &config.Config{Paths: config.Paths{Run: t.TempDir()}, Notify: []config.Notify{{Webhook: &config.Webhook{URL: url}}}}
	_, used := noticeRoutes(c, nil)
	for mark := range used {
		if err := os.WriteFile(mark, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	n := New(subsystem.Host{})
	t.Cleanup(func() { n.notifier.Set(nil) })
	configure(t, n, c)
	wantAlarms(t, n, 1)
	return n, c
}

func wantAlarms(t *testing.T, n *Notices, want int) {
	t.Helper()
	if got := n.Alarms(); len(got) != want {
		t.Fatalf("alarms: %v, want %d", got, want)
	}
}

func TestOnlyASuccessfulTestEndsTheAlarm(t *testing.T) {
	var works atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !works.Load() {
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	n, c := restartedWithAlarm(t, server.URL)
	if err := SendTest(t.Context(), c, io.Discard); err == nil {
		t.Fatal("the test has succeeded, want an error")
	}
	wantAlarms(t, n, 1)
	works.Store(true)
	if err := SendTest(t.Context(), c, io.Discard); err != nil {
		t.Fatal(err)
	}
	wantAlarms(t, n, 0)
}

func TestAlarmFollowsItsDestination(t *testing.T) {
	n, c := restartedWithAlarm(t, "https://hooks.example/hidden?key=hidden")
	if shown := fmt.Sprint(n.Alarms()); strings.Contains(shown, "hidden") {
		t.Errorf("the alarm has a secret: %s", shown)
	}
	kept := config.Notify{Webhook: c.Notify[0].Webhook, On: []string{"failure"}}
	other := config.Notify{Webhook: &config.Webhook{URL: "https://hooks.example/other"}}
	reload := func(sinks ...config.Notify) { configure(t, n, &config.Config{Paths: c.Paths, Notify: sinks}) }
	reload(other, kept, kept)
	wantAlarms(t, n, 1)
	reload(other)
	wantAlarms(t, n, 0)
	reload(kept)
	wantAlarms(t, n, 0)
}
