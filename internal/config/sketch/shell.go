package sketch

import (
	"errors"
	"regexp"
	"strings"
	"unicode"
)

// SplitCommand splits a command as a shell does: at white space outside of quotes. Nothing is expanded, and shell
// operators are ordinary words, since no shell will run the command.
func SplitCommand(command string) ([]string, error) {
	var out []string
	var word strings.Builder
	var quote rune // the open one; 0: none
	begun, escaped := false, false
	for _, r := range command {
		switch {
		case escaped:
			if quote == '"' && !strings.ContainsRune("\"\\$`", r) {
				word.WriteByte('\\')
			}
			word.WriteRune(r)
			escaped = false
		case r == '\\' && quote != '\'':
			begun, escaped = true, true
		case r == quote:
			quote = 0
		case quote == 0 && (r == '\'' || r == '"'):
			begun, quote = true, r
		case quote == 0 && unicode.IsSpace(r):
			if begun {
				out = append(out, word.String())
			}
			word.Reset()
			begun = false
		default:
			begun = true
			word.WriteRune(r)
		}
	}
	switch {
	case quote != 0:
		return nil, errors.New("the quote " + string(quote) + " is not closed")
	case escaped:
		return nil, errors.New(`nothing follows the last \`)
	case begun:
		out = append(out, word.String())
	}
	return out, nil
}

// ShellQuote quotes a word for a shell, if necessary.
func ShellQuote(word string) string {
	if shellWord.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// shellWord matches words that need no quotes.
var shellWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)
