package dnsupdate

import (
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"github.com/miekg/dns"
)

// key is a TSIG key. It implements dns.TsigProvider, because the library's own lacks HMAC-MD5, which most K* files have.
type key struct {
	name      string // fully qualified
	algorithm *algorithm
	secret    string
}

type algorithm struct {
	name   string // in named.conf
	number string // in K* files
	wire   string
	hash   func() hash.Hash
}

var algorithms = []*algorithm{
	{"hmac-md5", "157", "hmac-md5.sig-alg.reg.int.", md5.New},
	{"hmac-sha1", "161", dns.HmacSHA1, sha1.New},
	{"hmac-sha224", "162", dns.HmacSHA224, sha256.New224},
	{"hmac-sha256", "163", dns.HmacSHA256, sha256.New},
	{"hmac-sha384", "164", dns.HmacSHA384, sha512.New384},
	{"hmac-sha512", "165", dns.HmacSHA512, sha512.New},
}

// Generate implements dns.TsigProvider.
func (k key) Generate(msg []byte, _ *dns.TSIG) ([]byte, error) {
	mac := hmac.New(k.algorithm.hash, []byte(k.secret))
	mac.Write(msg)
	return mac.Sum(nil), nil
}

// Verify implements dns.TsigProvider.
func (k key) Verify(msg []byte, t *dns.TSIG) error {
	want, _ := k.Generate(msg, t)
	if got, err := hex.DecodeString(t.MAC); err != nil || !hmac.Equal(got, want) {
		return dns.ErrSig
	}
	return nil
}

const maxKeyFile = 64 << 10

// CheckKeyFile reports why a key file is unusable, and whether every user may read it.
func CheckKeyFile(path string) (public bool, err error) {
	if _, err := readKey(path); err != nil {
		return false, err
	}
	info, err := os.Stat(path)
	return err == nil && info.Mode().Perm()&0o004 != 0, nil
}

// readKey reads a key file. Its errors never quote the file: in a malformed one, any word may be the secret.
func readKey(path string) (key, error) {
	text, err := readRegular(path)
	if err != nil {
		if e, ok := errors.AsType[*fs.PathError](err); ok {
			err = e.Err
		}
		return key{}, fmt.Errorf("cannot read the key file %s: %w; copy the TSIG key there, or correct key-file", path, err)
	}
	k, err := parseKey(filepath.Base(path), text)
	if err != nil {
		return key{}, fmt.Errorf("the key file %s %w; use the output of tsig-keygen", path, err)
	}
	return k, nil
}

func readRegular(path string) (string, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a FIFO must not block
	if err != nil {
		return "", err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil {
		return "", err
	} else if !info.Mode().IsRegular() || info.Size() > maxKeyFile {
		return "", errors.New("not a regular file of at most 64 KiB")
	}
	text, err := io.ReadAll(io.LimitReader(f, maxKeyFile))
	return string(text), err
}

var (
	// The pair of files that dnssec-keygen writes. The private one has the key's name only in its own name.
	privateName = regexp.MustCompile(`^K(.+)\+\d+\+\d+\.private$`)
	privateFile = regexp.MustCompile(`(?ms)^Algorithm: *(\d+).*^Key: *(\S+)`)
	publicFile  = regexp.MustCompile(`(?m)^([^;\s]+)\s+(?:\d+\s+)?IN\s+KEY\s+\d+\s+\d+\s+(\d+)\s+(.+)$`)
	// oneLine is the argument of nsupdate -y, which is also Knot's key file.
	oneLine = regexp.MustCompile(`^\s*([\w-]+):([^:\s]+):(\S+)\s*$`)
	// keymgrOutput begins with the same in a comment, followed by Knot's configuration.
	keymgrOutput = regexp.MustCompile(`^# ([\w-]+):([^:\s]+):(\S+)\s+key:\s`)
	// token is a comment, a string, a delimiter or a word of named.conf.
	token = regexp.MustCompile(`(?s)#[^\n]*|//[^\n]*|/\*.*?\*/|"[^"]*"|[{};]|[^\s{};"#]+`)
)

func parseKey(fileName, text string) (key, error) {
	text = strings.TrimPrefix(text, "\ufeff")
	if m := privateFile.FindStringSubmatch(text); m != nil {
		name := privateName.FindStringSubmatch(fileName)
		if name == nil {
			return key{}, errors.New("lacks the key's name, since it is no longer called KNAME+ALGORITHM+ID.private")
		}
		return newKey(name[1], m[1], m[2])
	}
	if m := publicFile.FindStringSubmatch(text); m != nil {
		return newKey(m[1], m[2], m[3])
	}
	for _, format := range []*regexp.Regexp{oneLine, keymgrOutput} {
		if m := format.FindStringSubmatch(text); m != nil {
			return newKey(m[2], m[1], m[3])
		}
	}
	return parseKeyStatement(text)
}

// parseKeyStatement finds `key NAME { algorithm A; secret S; };` among the statements of named.conf.
func parseKeyStatement(text string) (key, error) {
	var words []string
	for _, t := range token.FindAllString(text, -1) {
		if !strings.HasPrefix(t, "#") && !strings.HasPrefix(t, "//") && !strings.HasPrefix(t, "/*") {
			words = append(words, strings.Trim(t, `"`))
		}
	}
	var names []string
	values := map[string]string{}
	for i := 0; i+2 < len(words); i++ {
		if !strings.EqualFold(words[i], "key") || words[i+2] != "{" {
			continue
		}
		names = append(names, words[i+1])
		for i += 3; i+1 < len(words) && words[i] != "}"; i++ {
			values[strings.ToLower(words[i])] = words[i+1]
		}
	}
	switch len(names) {
	case 0:
		return key{}, errors.New("has no key statement")
	case 1:
		return newKey(names[0], values["algorithm"], values["secret"])
	}
	return key{}, fmt.Errorf("has %d keys instead of one", len(names))
}

func newKey(name, algorithm, secret string) (key, error) {
	k := key{name: dns.CanonicalName(name)}
	if _, ok := dns.IsDomainName(name); !ok {
		return key{}, errors.New("has an invalid key name")
	}
	for _, a := range algorithms {
		if strings.EqualFold(algorithm, a.name) || algorithm == a.number || dns.CanonicalName(algorithm) == a.wire {
			k.algorithm = a
		}
	}
	if k.algorithm == nil {
		return key{}, errors.New("names no supported algorithm, such as hmac-sha256")
	}
	raw, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(secret), ""))
	if err != nil || len(raw) == 0 {
		return key{}, errors.New("has no secret in base64")
	}
	k.secret = string(raw)
	return k, nil
}
