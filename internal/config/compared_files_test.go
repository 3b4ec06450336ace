package config

import (
	"reflect"
	"slices"
	"strings"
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

func TestBadFilesAreRefused(t *testing.T) {
	for value, want := range map[string]string{
		"[]":                          "files is empty",
		"[etc/a]":                     "not an absolute path",
		`["!"]`:                       "not an absolute path",
		"[/etc/*/a]":                  "wildcard before its last part",
		`["/etc/["]`:                  "not a valid pattern",
		"[/a, !/a/b]":                 "begins with !",
		"[!/a/b, /a]":                 "begins with !",
		"\n      - /a\n      - !/a/b": "begins with !",
		"\n      - !/a/b\n      - /a": "begins with !",
	} {
		inDir(t, head+"services:\n  a:\n    addresses: [10.1.0.1]\n    files: "+value+"\n")
		if _, err := Load(t.Context(), "srr.yaml", Source{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("files: %s: got %v, want an error with %q", value, err, want)
		}
	}
}
