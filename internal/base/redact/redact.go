// Package redact removes possible secrets from configuration that is shown to other users.
package redact

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
)

// File returns a configuration file without possible secrets: arguments of command lines, values of parameters, options
// of containers, and all of a URL but its host. Comments are removed, too. The file need not be a valid configuration.
func File(text []byte) ([]byte, error) {
	if !utf8.Valid(text) {
		return nil, errors.New("it is not UTF-8, so it is left out")
	}
	var all any
	if err := yaml.UnmarshalWithOptions(text, &all, yaml.UseOrderedMap()); err != nil {
		return nil, fmt.Errorf("it cannot be read, so it is left out: %s", yaml.FormatError(err, false, false))
	}
	return yaml.Marshal(redactValue("", all))
}

// redactValue returns the value of a key without secrets.
func redactValue(key string, value any) any {
	if key == "password" || key == "token" || key == "secret" || key == "key" { // srrd reads these only from files, but users try anyway
		return "left out"
	}
	if text, ok := value.(string); ok && HasKey(text) {
		return "left out " + Sum(text)
	}
	if strings.HasPrefix(key, "param") { // parameters, or params as crm has it
		return withoutValues(value)
	}
	if key == "options" { // of a container: unlike in a command, the first item may be secret too
		return "left out " + Sum(fmt.Sprint(value))
	}
	switch v := value.(type) {
	case yaml.MapSlice:
		for i := range v {
			v[i].Value = redactValue(fmt.Sprint(v[i].Key), v[i].Value)
		}
	case []any:
		for i := range v {
			v[i] = redactValue(key, v[i])
		}
		command := key == "run" || key == "command" || key == "publish"
		if len(v) > 1 && (command || strings.HasPrefix(fmt.Sprint(v[0]), "/")) {
			return []any{v[0], "with arguments " + Sum(fmt.Sprint(v[1:]...))}
		}
	case string:
		return redactString(key, v)
	}
	return value
}

// pastedKey matches 128 bits or more in padded base64, and the secret of a key statement of named.conf.
var pastedKey = regexp.MustCompile(`[A-Za-z0-9+/]{22,}==?($|[^A-Za-z0-9/])|\bsecret:?\s+"?[A-Za-z0-9+/]{16}`)

// HasKey reports whether a text seems to contain a TSIG key, which belongs in a file of its own.
func HasKey(text string) bool { return pastedKey.MatchString(text) }

// withoutValues keeps the names of the parameters of an agent.
func withoutValues(parameters any) any {
	pairs, ok := parameters.(yaml.MapSlice)
	if !ok {
		return "left out"
	}
	for i, p := range pairs {
		if p.Value == nil { // {password=x} is a key
			pairs[i].Key = "left out " + Sum(fmt.Sprint(p.Key))
			continue
		}
		pairs[i].Value = "left out " + Sum(fmt.Sprint(p.Value))
	}
	return pairs
}

// redactString keeps only the first word of a text, which may be a command line, and only the host of a URL.
func redactString(key, text string) string {
	if word, _, more := strings.Cut(text, " "); more && !strings.Contains(word, "://") {
		return redactString(key, word) + " and more " + Sum(text)
	}
	scheme, rest, is := strings.Cut(text, "://")
	switch {
	case is:
		scheme += "://"
	case key == "url" || key == "http" || key == "webhook":
		scheme, rest = "", text
	default:
		return text
	}
	host := rest[:strings.IndexAny(rest+"/", "/?# ")]
	if !strings.Contains(host, "@") && strings.TrimSuffix(rest, "/") == host {
		return text
	}
	return scheme + host[strings.LastIndex(host, "@")+1:] + "/ and more " + Sum(text)
}

// sumKey is private to this process, so that a sum cannot be used to guess passwords.
var sumKey = []byte(rand.Text())

// Sum returns a short keyed hash that distinguishes secrets without revealing them. Only sums from the same process are
// comparable.
func Sum(text string) string {
	mac := hmac.New(sha256.New, sumKey)
	mac.Write([]byte(text))
	return fmt.Sprintf("%.4x", mac.Sum(nil))
}
