package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"
)

// errTooLarge means that a file exceeds the limit of readText.
var errTooLarge = errors.New("too large")

// readText reads a file, or standard input for "-", that is sent to srrd. It must be UTF-8, because JSON would silently
// replace other bytes.
func (a *app) readText(path string, limit int64) (string, error) {
	name, in := "standard input", a.In
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return "", err
		}
		defer f.Close()
		name, in = path, f
	}
	b, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return "", err
	}
	if int64(len(b)) > limit {
		return "", fmt.Errorf("%s is %w: the limit is %d bytes", name, errTooLarge, limit)
	}
	text, number := string(b), 0
	for line := range strings.Lines(text) {
		number++
		if !utf8.ValidString(line) {
			return "", fmt.Errorf("%s, line %d: the text is not UTF-8; save it as UTF-8", name, number)
		}
	}
	return text, nil
}
