package witness

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/pki/pkitest"
	"srr/internal/platform"
)

// TestWatchWrites: a failing and a hung disk are each reported once, as is their recovery, with one write a minute.
func TestWatchWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute+time.Second)
		defer cancel()
		began, writes := time.Now(), 0
		var got []string
		watchWrites(ctx, func() error {
			writes++
			switch writes {
			case 2, 3:
				return errors.New("full")
			case 5:
				time.Sleep(150 * time.Second)
			}
			return nil
		}, func(fault string) { got = append(got, fmt.Sprintf("%s %s", time.Since(began), fault)) })
		want := []string{"1m0s full", "3m0s ", "4m15s its disk has not completed a write within 15s", "6m30s "}
		if !slices.Equal(got, want) || writes != 6 {
			t.Errorf("%d writes: %q, want %q", writes, got, want)
		}
	})
}

func TestTestWrite(t *testing.T) {
	dir := t.TempDir()
	err := testWrite(dir)
	if left, _ := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("%v; left %v", err, left)
	}
	if err := os.Symlink("/dev/full", filepath.Join(dir, testFile)); err != nil {
		t.Fatal(err)
	}
	if got := faultText(testWrite(dir)); got != dir+": "+syscall.ENOSPC.Error() {
		t.Errorf("on a full disk: %q", got)
	}
}

// TestAlarms: a witness shows its faults for as long as they last.
func TestAlarms(t *testing.T) {
	c := &config.Config{Name: "pi", Paths: config.Paths{State: t.TempDir(), PKI: t.TempDir()}}
	w := &witness{config: c, log: slog.New(slog.DiscardHandler)}
	w.identity = identity.New(identity.StoreOptions{Dir: c.Paths.PKI, Log: w.log})
	var err error
	w.voter, err = OpenVoter(c, platform.Linux(), w.identity, nil, w.log)
	if err != nil {
		t.Fatal(err)
	}
	defer w.voter.Close(t.Context())
	w.voter.noteWriteFault("full")
	w.noteRenewal("certificate", "no member has the CA")
	if got := w.alarms(time.Now()); len(got) != 2 || got[0].Code != "renewal" || got[0].Text != "no member has the CA" || got[1].Text != "voter pi cannot write: full" {
		t.Errorf("%+v", got)
	}
	w.voter.noteWriteFault("")
	w.noteRenewal("certificate", "")
	if got := w.alarms(time.Now()); got != nil {
		t.Errorf("%+v", got)
	}
}

// TestCertificateAlarm: as on a server, a certificate that expires soon is a warning, and an expired one is critical.
func TestCertificateAlarm(t *testing.T) {
	const valid = 60 * 24 * time.Hour
	c := &config.Config{Name: "pi", Paths: config.Paths{State: t.TempDir(), PKI: pkitest.New(t, "shop").NodeFor("pi", 0, valid)}}
	w := &witness{config: c, log: slog.New(slog.DiscardHandler)}
	w.identity = identity.New(identity.StoreOptions{Dir: c.Paths.PKI, Cluster: "shop", Node: "pi", Log: w.log})
	err := w.identity.Reload()
	if err != nil {
		t.Fatal(err)
	}
	w.voter, err = OpenVoter(c, platform.Linux(), w.identity, nil, w.log)
	if err != nil {
		t.Fatal(err)
	}
	defer w.voter.Close(t.Context())
	for after, want := range map[time.Duration]api.Severity{valid - 24*time.Hour: api.Warning, valid + 24*time.Hour: api.Critical} {
		if got := w.alarms(time.Now().Add(after)); len(got) == 0 || got[0].Severity != want {
			t.Errorf("after %v: %+v, want %s", after, got, want)
		}
	}
}
