package config

import (
	"slices"
	"testing"

	"srr/internal/doctor/hostcheck"
	"srr/internal/doctor/hostcheck/hosttest"
)

// TestServicesWithoutClone3: only the services that cannot work fail their preflight. With systemd's scopes, the enforcer
// and the mirror process are started without clone3.
func TestServicesWithoutClone3(t *testing.T) {
	c := loadText(t, "every need", map[string]string{"srr.yaml": head + `quorum: {voters: {n1: 10.0.0.1, n2: 10.0.1.1, pi: 192.0.2.10}}
services:
  checked: {addresses: [10.1.0.1], check: {command: [/bin/true]}}
  disk: {mirror: {device: /dev/sdb, socket: /run/disk.sock}, exclusion: strict}
  job: {run: [/bin/sleep, "9"]}
  strict: {addresses: [10.1.0.2], exclusion: strict}
  unit: {unit: web.service}
  vip: {addresses: [10.1.0.3]}
`})
	for layout, want := range map[hostcheck.Layout][]string{
		hostcheck.Unified: {"checked", "job"},
		hostcheck.Hybrid:  {"checked", "disk", "job", "strict"},
	} {
		host := hosttest.Ubuntu2004
		host.Cgroups = layout
		var failed []string
		for i := range c.Services {
			if s := &c.Services[i]; host.KernelFault(s.PlatformNeeds()) != nil {
				failed = append(failed, s.Name)
			}
		}
		slices.Sort(failed)
		if !slices.Equal(failed, want) {
			t.Errorf("layout %d: %q fail, want %q", layout, failed, want)
		}
	}
	if all := c.PlatformNeeds(); !all.Processes || !all.Helpers {
		t.Errorf("the node needs only %+v", all)
	}
	c.Services = nil
	if err := hosttest.Ubuntu2004.KernelFault(c.PlatformNeeds()); err != nil {
		t.Errorf("with voters alone: %v", err)
	}
}
