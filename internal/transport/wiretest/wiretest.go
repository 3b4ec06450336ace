// Package wiretest reads golden messages: the bytes that a released version sends.
package wiretest

import (
	"encoding/hex"
	"os"
	"strings"
	"testing"
)

// Released returns the messages in testdata/1593725.hex, by name. Each line has a name, a colon and the bytes
// in hexadecimal. The encoders of that commit wrote the file, so it is never regenerated.
func Released(t testing.TB) map[string][]byte {
	t.Helper()
	text, err := os.ReadFile("testdata/1593725.hex")
	if err != nil {
		t.Fatal(err)
	}
	messages := map[string][]byte{}
	for line := range strings.Lines(string(text)) {
		name, digits, _ := strings.Cut(strings.TrimSpace(line), ": ")
		messages[name], err = hex.DecodeString(digits)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	return messages
}
