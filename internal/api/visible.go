package api

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Visible makes untrusted text safe to display. Everything unprintable (C0 and C1 controls, formatting characters such
// as direction overrides, invalid UTF-8) is escaped as \xNN or \uNNNN.
func Visible(s string) string { return escapeExcept(s, "") }

// VisibleLines is Visible for multi-line text: line feeds and tabs are kept, and CR LF becomes LF.
func VisibleLines(s string) string {
	return escapeExcept(strings.ReplaceAll(s, "\r\n", "\n"), "\n\t")
}

func escapeExcept(s, keep string) string {
	clean := func(r rune) bool { return r != utf8.RuneError && (unicode.IsPrint(r) || strings.ContainsRune(keep, r)) }
	if !strings.ContainsFunc(s, func(r rune) bool { return !clean(r) }) {
		return s
	}
	var b strings.Builder
	for len(s) > 0 {
		r, n := utf8.DecodeRuneInString(s)
		switch {
		case r == utf8.RuneError && n == 1:
			fmt.Fprintf(&b, `\x%02x`, s[0])
		case clean(r) || r == utf8.RuneError:
			b.WriteRune(r)
		case r < 0x100:
			fmt.Fprintf(&b, `\x%02x`, r)
		case r < 0x10000:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			fmt.Fprintf(&b, `\U%08x`, r)
		}
		s = s[n:]
	}
	return b.String()
}

// Truncate shortens s to at most n bytes at the start of a rune.
func Truncate(s string, n int) string {
	if len(s) <= n {
		return s
	}
	for n > 0 && s[n]&0xc0 == 0x80 {
		n--
	}
	return s[:n]
}

// Printable reports whether s is valid UTF-8 without control or formatting
// characters.
func Printable(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
}
