package config

import (
	"reflect"
	"slices"
	"testing"
)

func TestFilesChangeWithoutRestart(t *testing.T) {
	load := func(keys string) *Service {
		inDir(t, head+"services:\n  a: {addresses: [10.1.0.1], "+keys+"}\n")
		return &mustLoad(t).Services[0]
	}
	without := load("")
	with := load(`files: [/etc/a/, "!/etc/a/*/local"]`)
	want := ComparedFiles{Include: []string{"/etc/a"}, Exclude: []string{"/etc/a/*/local"}}
	if !reflect.DeepEqual(with.Files, want) {
		t.Errorf("got %v, want %v", with.Files, want)
	}
	if with.Digest != without.Digest {
		t.Error("files changes the digest, want the same")
	}
	if !slices.Equal(with.plain.inactive, without.plain.inactive) {
		t.Error("files needs an inactive service, want a change at any time")
	}
}
