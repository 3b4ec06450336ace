package dnsupdate

import (
	"context"
	"encoding/base64"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// secret has what looks like a comment in it.
const secret = "abc//2x0Zm9vYmFyYmF6cXV4MTIzNDU2Nzg5MGFiY2Q="

const statement = "key \"Srr.Example\" {\n\talgorithm hmac-sha256;\n\tsecret \"" + secret + "\";\n};\n"

var keyFiles = map[string]string{
	"tsig.key":     statement,
	"windows.key":  "\ufeff" + strings.ReplaceAll(statement, "\n", "\r\n"),
	"unquoted.key": "key srr.example. { secret " + secret + "; algorithm HMAC-SHA256; };",
	"comments.key": "# key \"old\" {\n/* key \"older\" { secret \"AAAA\"; }; */\n" + strings.Replace(statement, ";", "; // don't \"change", 1),
	"inline.key":   strings.NewReplacer("key ", "key # a\n", "algorithm ", "algorithm /* b */ ", "secret ", "secret // c\n").Replace(statement),
	"rndc.conf":    statement + "options { default-key \"srr.example\"; };\nserver 192.0.2.1 { key \"srr.example\"; };",
	"knot.key":     "hmac-sha256:srr.example:" + secret + "\r\n",
	"keymgr.key":   "# hmac-sha256:srr.example:" + secret + "\nkey:\n  - id: srr.example\n    algorithm: hmac-sha256\n    secret: " + secret + "\n",

	"Ksrr.example.+163+01234.key":     "; a comment\nsrr.example. IN KEY 512 3 163 " + secret[:20] + " " + secret[20:] + "\r\n",
	"Ksrr.example.+163+01234.private": "Private-key-format: v1.3\r\nAlgorithm: 163 (HMAC_SHA256)\r\nKey: " + secret + "\r\nBits: AAA=\r\n",
}

func TestKeyFormats(t *testing.T) {
	raw, _ := base64.StdEncoding.DecodeString(secret)
	for name, text := range keyFiles {
		k, err := parseKey(name, text)
		if err != nil || k.name != "srr.example." || k.algorithm.name != "hmac-sha256" || k.secret != string(raw) {
			t.Errorf("%s: %+v, %v", name, k, err)
		}
	}
}

func TestInvalidKeys(t *testing.T) {
	for text, want := range map[string]string{
		"":                    "has no key statement",
		secret:                "has no key statement",
		statement + statement: "has 2 keys",
		strings.Replace(statement, "hmac-sha256", secret, 1): "no supported algorithm",
		strings.Replace(statement, "=", "", 1):               "no secret in base64",
		keyFiles["Ksrr.example.+163+01234.private"]:          "lacks the key's name",
	} {
		if _, err := parseKey("tsig.key", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	fifo := filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := readKey(fifo); err == nil || !strings.Contains(err.Error(), "not a regular file") {
		t.Error(err)
	}
}

// TestHungKeyFile: while one read hangs, later calls time out without reading.
func TestHungKeyFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := new(Client).Updater(Record{KeyFile: "/nonexistent/tsig.key"})
		u.reading.TryAcquire(1)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := u.Reconcile(ctx); err == nil || !strings.Contains(err.Error(), "takes too long") {
			t.Error(err)
		}
	})
}

// TestErrorsOmitTheSecret deletes random parts of valid files.
func TestErrorsOmitTheSecret(t *testing.T) {
	for name, text := range keyFiles {
		r := rand.New(rand.NewPCG(1, uint64(len(text))))
		for range 300 {
			from := r.IntN(len(text))
			damaged := text[:from] + text[min(len(text), from+1+r.IntN(30)):]
			if _, err := parseKey(name, damaged); err != nil && strings.Contains(err.Error(), secret[8:14]) {
				t.Fatalf("%q: %v", damaged, err)
			}
		}
	}
}
