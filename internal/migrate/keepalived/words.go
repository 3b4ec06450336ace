package keepalived

import (
	"errors"
	"strconv"
	"strings"
)

// The rules of this file are those of keepalived 2.2, which are not those of a shell.

const space = " \t\f\n\r\v"

// uncomment removes what follows # or ! outside of double quotes. Single quotes do not
// protect them, a backslash does. A backslash at the very end stays, also behind a
// comment, because it continues a definition.
func uncomment(line string) string {
	var out []byte
	quoted, comment, goesOn := false, false, false
	for i := 0; i < len(line); i++ {
		c := line[i]
		switch {
		case c == '\\' && i+1 == len(line):
			goesOn = true
		case comment:
		case c == '\\':
			i++
			if quoted || line[i] != '#' && line[i] != '!' {
				out = append(out, c)
			}
			out = append(out, line[i])
		case !quoted && (c == '#' || c == '!'):
			comment = true
		default:
			quoted = quoted != (c == '"')
			out = append(out, c)
		}
	}
	text := strings.Trim(string(out), space)
	if goesOn {
		text += `\`
	}
	return text
}

// cutBrace returns the first piece of a line: a brace, or all before the first brace
// that is outside of double quotes.
func cutBrace(line string) (piece, rest string) {
	end, quoted := len(line), false
	for i := range len(line) {
		quoted = quoted != (line[i] == '"')
		if !quoted && (line[i] == '{' || line[i] == '}') {
			end = max(i, 1)
			break
		}
	}
	return strings.TrimRight(line[:end], space), strings.TrimLeft(line[end:], space)
}

// words splits an ordinary statement, in which only double quotes have a meaning.
func words(text string) (all []string) {
	for i, part := range strings.Split(text, `"`) {
		if i%2 == 1 {
			all = append(all, part)
			continue
		}
		all = append(all, strings.FieldsFunc(part, func(r rune) bool { return strings.ContainsRune(space, r) })...)
	}
	return all
}

// arguments splits a statement that holds a command, and then the command itself.
// Unlike in a shell, a backslash escapes within single quotes as well, and nothing
// is expanded.
func arguments(text string) (all []string, err error) {
	for {
		text = strings.TrimLeft(text, space)
		if text == "" {
			return all, nil
		}
		var word string
		if word, text, err = argument(text); err != nil {
			return nil, err
		}
		word, _, _ = strings.Cut(word, "\x00") // A C string ends there.
		all = append(all, word)
	}
}

func argument(text string) (word, rest string, err error) {
	var out []byte
	var quote byte
	plain := false // keepalived misses an open quote if the text ends with it or with an escape.
	for text != "" && (quote != 0 || strings.IndexByte(space, text[0]) < 0) {
		c := text[0]
		text, plain = text[1:], false
		switch {
		case c == '\\' && text == "":
			return "", "", errors.New("it ends with a backslash")
		case c == '\\':
			c, text = unescape(text)
			out = append(out, c)
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		default:
			out, plain = append(out, c), true
		}
	}
	if quote != 0 && plain {
		return "", "", errors.New("a quote is not closed")
	}
	return string(out), text, nil
}

// unescape reads what follows a backslash.
func unescape(text string) (c byte, rest string) {
	const hex, octal = "0123456789abcdefABCDEF", "01234567"
	digits := func(s, set string) int { return len(s) - len(strings.TrimLeft(s, set)) }
	if n := digits(text[1:], hex); text[0] == 'x' && n > 0 {
		v, _ := strconv.ParseUint(text[max(1, n-1):n+1], 16, 8) // All are read, the last two count.
		return byte(v), text[n+1:]
	}
	if n := min(3, digits(text, octal)); n > 0 {
		v, _ := strconv.ParseUint(text[:n], 8, 16)
		return byte(v), text[n:]
	}
	if text[0] == 'c' && len(text) > 1 {
		return text[1] & 0x1f, text[2:]
	}
	if i := strings.IndexByte("abEfnrtv", text[0]); i >= 0 {
		return "\a\b\x1b\f\n\r\t\v"[i], text[1:]
	}
	return text[0], text[1:]
}
