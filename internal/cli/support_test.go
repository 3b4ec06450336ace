package cli

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// printed is the output of the host's programs. Each secret contains the word "hidden".
var printed = map[string]string{
	"vtysh": `hostname n1
password hidden1
enable password 8 hidden-secret
interface eth0
 ip ospf message-digest-key 1 md5 hidden3
 ip ospf authentication-key hidden.password
 ip ospf authentication message-digest
 ip ospf cost 10
 ipv6 ospf6 authentication key-id 1 hash-algo hmac-sha-256 key hidden4
 ip rip authentication string hidden5
 ip nhrp authentication hidden6
router bgp 65000
 neighbor 10.0.0.9 password hidden7
    tcp-md5-auth hidden8
key chain k
 key 1
  key-string hidden9`,
	"journalctl": `2026-01-02T10:00:00+0000 n1 srrd[7]: srrd: load /etc/srr/srr.yaml:
2026-01-02T10:00:00+0000 n1 srrd[7]: /etc/srr/srr.yaml:5:11: "web --key hidden10" is not an absolute path; write [web, --key, hidden10]
2026-01-02T10:00:00+0000 n1 srrd[7]:      5 |     run: [web --key hidden10]
2026-01-02T10:00:00+0000 n1 srrd[7]:        |           ^
2026-01-02T10:00:01+0000 n1 srrd[8]: level=INFO msg=state service=web`,
	"systemctl": "MainPID=8\nEnvironment=API_TOKEN=hidden11",
}

// TestSupport: the archive contains the diagnostic data and no secret.
func TestSupport(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	archive, config := filepath.Join(dir, "out.tar.gz"), filepath.Join(dir, "srr.yaml")
	err := os.WriteFile(config, []byte("services: {web: {run: [/usr/bin/web, hidden]}}\n"), 0o600)
	for name, text := range printed {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\necho \"$@\"\necho '"+text+"'\n"), 0o700))
	}
	if err != nil {
		t.Fatal(err)
	}
	if code, _, said := newShell(t).run(t.Context(), "support", archive, "--config", config); code != exitOK {
		t.Fatalf("exit code %d: %s", code, said)
	}
	files := unpack(t, archive)
	for name, text := range files {
		for line := range strings.Lines(text) {
			if strings.Contains(line, "hidden") {
				t.Errorf("%s has a secret: %s", name, line)
			}
		}
	}
	for name, all := range map[string][]string{
		"snapshot.json": {"web"}, "events.json": {"dns"}, "config/srr.yaml": {"/usr/bin/web"}, "host/routes.txt.missing": {"not found"},
		"frr/config.txt": {"ip ospf cost 10", "md5 …", "authentication message-digest"},
		"host/log.txt":   {"srr.yaml:5:11:", "msg=state service=web", "-u srr-witness", "-u srr_*.scope"},
		"checks.json":    {`"web"`}, "frr/bfd.txt": {"show bfd"},
		"host/unit.txt": {"MainPID=8", "srr-witness"},
	} {
		for _, want := range all {
			if !strings.Contains(files[name], want) {
				t.Errorf("%s lacks %q:\n%s", name, want, files[name])
			}
		}
	}
}

// unpack returns the files of an archive by their names.
func unpack(t *testing.T, path string) map[string]string {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	plain, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for r := tar.NewReader(plain); ; {
		h, err := r.Next()
		if err == io.EOF {
			return files
		}
		text, err2 := io.ReadAll(r)
		if err := errors.Join(err, err2); err != nil {
			t.Fatal(err)
		}
		files[strings.TrimPrefix(h.Name, "srr-support/")] = string(text)
	}
}
