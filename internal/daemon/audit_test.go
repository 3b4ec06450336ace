package daemon

import (
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/base/clock"
	"srr/internal/console/backend"
	"srr/internal/identity"
	"srr/internal/identity/login"
	"srr/internal/journal"
)

// TestRefusedDeedsAreCounted: refused commands cannot displace other events from the journal. The audit trail has the
// commands of each user.
func TestRefusedDeedsAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := slog.New(slog.DiscardHandler)
		events, err := journal.OpenLog(t.TempDir(), journal.LogOptions{})
		if err != nil {
			t.Fatal(err)
		}
		defer events.Close(t.Context())
		d := &Daemon{log: log}
		d.events = events
		d.auditor.trail = journal.OpenTrail(t.TempDir(), log)
		defer d.auditor.trail.Close(t.Context())
		d.snapshot.Store(&api.Snapshot{Node: "n1"})
		read := func(q api.EventQuery) (out []string) {
			for e, err := range (&apiBackend{d: d}).Events(t.Context(), q) {
				if err != nil {
					t.Fatal(err)
				}
				out = append(out, e.Detail)
			}
			return out
		}
		audit := func(name, what, result string) {
			d.audit(apiserver.AuditEntry{Caller: apiserver.Caller{Name: name, Via: "certificate 1", From: "10.0.0.9:4"}, What: what, Result: result})
		}
		for range 1000 {
			audit("olga", "explode", "invalid: no such verb")
		}
		audit("olga", "undrain", "accepted: ready")
		audit("anna", "explode", "invalid: no such verb")
		got := read(api.EventQuery{})
		if len(got) != clock.QuotaMax+2 || !strings.Contains(got[clock.QuotaMax], "accepted") || !strings.HasPrefix(got[clock.QuotaMax+1], "anna") {
			t.Errorf("%d entries: %q", len(got), got)
		}
		time.Sleep(clock.QuotaWindow)
		audit("olga", "explode", "invalid: no such verb")
		got = read(api.EventQuery{})
		if last := got[len(got)-1]; !strings.HasSuffix(last, fmt.Sprintf("(%d more were refused before)", 1000-clock.QuotaMax)) {
			t.Errorf("%q", last)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		got = read(api.EventQuery{Commands: true, By: "olga"})
		if len(got) != 3 || !strings.Contains(got[1], "undrain") || !strings.Contains(got[2], "(1000 times since ") {
			t.Errorf("the trail of olga: %q", got)
		}
	})
}

// TestNamesThatANodeBrings: user names forwarded by a node are unverified. They do not fill the share of a local user,
// and create a bounded number of new shares.
func TestNamesThatANodeBrings(t *testing.T) {
	events, err := journal.OpenLog(t.TempDir(), journal.LogOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer events.Close(t.Context())
	d, dir := &Daemon{log: slog.New(slog.DiscardHandler)}, t.TempDir()
	d.events = events
	d.auditor.trail = journal.OpenTrail(dir, d.log)
	d.snapshot.Store(&api.Snapshot{Node: "n1"})
	users := []identity.User{{Name: "u0"}}
	for i := range 30 {
		pass := login.Pass{Grant: login.Grant{Name: fmt.Sprint("s", i)}, Node: "n2"}
		users = append(users, identity.User{Name: fmt.Sprint("u", i), Node: "n2"}, pass.User())
	}
	for _, u := range users {
		d.audit(apiserver.AuditEntry{Caller: backend.CallerOf(u, ""), What: "drain", Result: "refused: no"})
	}
	if err := d.auditor.trail.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	files, _ := os.ReadDir(dir)
	all, err := d.auditor.trail.Commands(t.Context(), journal.Query{}, "")
	if err != nil || len(all) != len(users) || len(files) != 1+maxForwarded+1 {
		t.Errorf("%d entries in %d shares, %v", len(all), len(files), err)
	}
}
