package config

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func storageVoters(value string) string {
	return "quorum: {voters: {n1: 10.0.0.1, n2: 10.0.1.1, lun: " + value + "}}\n"
}

func TestStorageWitnessRefused(t *testing.T) {
	lun := storageVoters("{device: /mnt/w/f}")
	for text, want := range map[string]string{
		head + storageVoters("{}"):                                          `"device" is missing`,
		head + storageVoters("{device: /a, disk: /b}"):                      `unknown key "disk"`,
		head + storageVoters("{device: sdb}"):                               "not an absolute path",
		head + storageVoters("{device: /dev/../a}"):                         "write /a",
		head + storageVoters(`{device: "/dev/a\u00a0b"}`):                   "not printable",
		head + storageVoters("{device: /"+strings.Repeat("a", 255)+"}"):     "longer than 255 bytes",
		head + storageVoters("{device: /dev/srr/disk}"):                     "is a mirrored disk",
		head + storageVoters("/dev/a"):                                      "write {device: /dev/a}",
		head + storageVoters("{device: /a}, b: {device: /b}"):               "only one voter",
		head + storageVoters("{device: /a}, n3: 10.0.2.1"):                  "exactly two other voters",
		head + "quorum: {voters: {n1: 10.0.0.1, n2: 10.0.1.1}}":             "voters",
		"cluster: shop\nnode: {name: n2}\n" + lun:                           "n2 is a witness host",
		"cluster: shop\nnode: {name: lun, router-id: 10.0.0.1}\n" + lun:     "lun is a node",
		head + lun + "peers: {n1: 10.0.0.1, n3: 10.0.2.1}":                  "n2 is a witness host",
		head + lun + "services: {d: {mirror: {device: /mnt/w/f}}}":          "holds a replica",
		head + lun + "services: {d: {mirror: {device: /d, mount: /mnt/w}}}": "which service d mounts",
		head + lun + "services: {d: {unit: mnt-w.mount}}":                   "which service d mounts",

		head + lun + "services: {d: {ocf: 'ocf:heartbeat:Filesystem', parameters: {device: /mnt/w/f}}}": "the device of service d",
	} {
		inDir(t, text)
		_, err := Load(t.Context(), "srr.yaml", Source{})
		problems, _ := errors.AsType[Problems](err)
		if len(problems) == 0 || problems[0].Line == 0 || !strings.Contains(problems[0].Message+problems[0].Hint, want) {
			t.Errorf("%s\n%v, want %s", text, err, want)
		}
	}
}

// brokenStorage is a host whose storage witness is not usable.
type brokenStorage struct{ Prober }

func (brokenStorage) CheckStorage(_ context.Context, c *Config) error {
	return errors.New(c.Quorum.Storage.Device + " is broken")
}

func TestStorageWitnessWarnings(t *testing.T) {
	inDir(t, head+storageVoters("{device: /dev/sdb}"))
	c, err := Load(t.Context(), "srr.yaml", Source{Prober: brokenStorage{prober(nil)}})
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(c.Warnings)
	if len(c.Warnings) != 2 || !strings.Contains(got, "another disk after a reboot") || !strings.Contains(got, "/dev/sdb is broken") {
		t.Error(got)
	}
}

func TestStorageWitnessIsReloaded(t *testing.T) {
	inDir(t, head+storageVoters("{device: /dev/disk/by-id/a}"))
	old := mustLoad(t)
	write(t, "srr.yaml", head+storageVoters("{device: /dev/disk/by-id/b}"))
	p := PlanReload(old, mustLoad(t), Running{})
	if len(p.Live) != 1 || p.Blocked != nil || p.Now.Quorum.Storage != (StorageWitness{"lun", "/dev/disk/by-id/b"}) || len(p.Now.Quorum.Voters) != 2 {
		t.Errorf("%v, blocked: %v, %v", p.Live, p.Blocked, p.Now.Quorum)
	}
}
