package daemon

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/config"
	"srr/internal/daemon/network"
	"srr/internal/daemon/services"
	"srr/internal/daemon/shared"
	"srr/internal/daemon/subsystem"
	"srr/internal/platform"
)

// TestOpenConfig starts with a real Makefile on which make hangs: the daemon starts, with an alarm until it has been
// validated. A missing program blocks only its service; a program that is not executable is an error.
func TestOpenConfig(t *testing.T) {
	dir := t.TempDir()
	put := func(name, text string) string {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	makefile := put("Makefile", "X := $(shell sleep 60)\n%:\n")
	main := fmt.Sprintf("cluster: shop\nnode: {name: n1, router-id: 10.0.0.1}\nmedium: {}\nservices:\n  web:\n    addresses: [10.1.0.1]\n    make: %s\n", makefile)
	path := put("srr.yaml", main)
	var log strings.Builder
	d := &Daemon{opt: Options{Config: path, Platform: platform.Linux()}, log: slog.New(slog.NewTextHandler(&log, nil))}
	d.network, d.shared = &network.Network{}, &shared.Shared{}
	if err := d.openConfig(); err != nil {
		t.Fatal(err)
	}
	if d.config.Load().Service("web") == nil || !strings.Contains(log.String(), "level=WARN") || !strings.Contains(log.String(), path+":7:11: ") {
		t.Errorf("services %v, log %s", d.config.Load().Services, log.String())
	}
	alarms := d.configAlarms()
	if len(alarms) != 1 || !strings.Contains(alarms[0].Text, path+":7:11: ") || !strings.Contains(alarms[0].Text, "could not be examined: no answer") {
		t.Errorf("alarms %+v", alarms)
	}
	put("Makefile", "%:\n")
	next, err := config.Load(t.Context(), path, config.Source{Prober: services.Prober{Host: platform.Linux()}}) // as a reload does
	if err != nil {
		t.Fatal(err)
	}
	d.config.Store(subsystem.Index(next))
	if len(d.configAlarms()) != 0 {
		t.Errorf("looked at, and still %+v", d.configAlarms())
	}
	put("srr.yaml", main+"  dns: {addresses: [10.1.0.2], exec: /nonexistent/dns}\n")
	if err := d.openConfig(); err != nil || !d.awaited()["dns"] || d.awaited()["web"] {
		t.Errorf("a missing program: %v, awaited %v", err, d.awaited())
	}
	if _, err := d.switchOver(t.Context()); err == nil {
		t.Error("a switch-over accepts a missing program")
	}
	put("srr.yaml", main+"  dns: {addresses: [10.1.0.2], exec: "+makefile+"}\n")
	if err := d.openConfig(); !isConfigError(err) || !strings.Contains(err.Error(), path+":8:38: ") {
		t.Errorf("a program that is not executable: %v", err)
	}
}

func isConfigError(err error) bool {
	_, ok := errors.AsType[*ConfigError](err)
	return ok
}

// TestAlarmQuotesNoMistake: viewers read alarms, and a mistaken value may hold a secret.
func TestAlarmQuotesNoMistake(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.1]}\n")
	d.put("srr.yaml", main1+"  a: {addresses: [10.1.0.1], run: [web --password hidden]}\n")
	err := d.Reload(t.Context())
	alarms := d.configAlarms()
	if err == nil || len(alarms) != 1 || strings.Contains(alarms[0].Text, "hidden") || !strings.Contains(alarms[0].Text, "srr.yaml:") {
		t.Errorf("%v, %+v", err, alarms)
	}
}
