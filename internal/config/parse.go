package config

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// maxNesting bounds the recursion of the library's parser; the deepest path of a valid file has 6 levels.
const maxNesting = 64

// maxLine bounds the length of a line, and with it how deep block style can
// nest.
const maxLine = 4096

// parse returns the body of the only document in text; nil for an empty one. The library has panicked on unusual input
// before, so a panic is reported as a problem of the file.
func parse(file, text string) (body ast.Node, problem *Problem) {
	defer func() {
		if r := recover(); r != nil {
			body, problem = nil, &Problem{
				Position: Position{File: file},
				Message:  fmt.Sprintf("the YAML parser gave up: %.100v", r),
			}
		}
	}()
	if problem := refuseText(file, text); problem != nil {
		return nil, problem
	}
	tokens := lexer.Tokenize(text)
	if problem := refuseNesting(file, tokens); problem != nil {
		return nil, problem
	}
	f, err := parseTokens(tokens, chunkSize)
	if err != nil {
		return nil, syntaxProblem(file, err)
	}
	for _, doc := range f.Docs {
		switch {
		case doc.Body == nil || doc.Body.Type() == ast.DirectiveType:
		case body != nil:
			p := Position{File: file}
			if doc.Start != nil {
				p.Line, p.Column = doc.Start.Position.Line, doc.Start.Position.Column
			}
			return nil, &Problem{Position: p, Message: "a second document begins", Hint: "one document per file"}
		default:
			body = doc.Body
		}
	}
	return body, nil
}

// decodeText strips the byte-order mark. If it is that of UTF-16, as saved by Windows editors, the text is converted.
func decodeText(text string) string {
	var order binary.ByteOrder
	switch {
	case strings.HasPrefix(text, "\xff\xfe"):
		order = binary.LittleEndian
	case strings.HasPrefix(text, "\xfe\xff"):
		order = binary.BigEndian
	default:
		return strings.TrimPrefix(text, "\ufeff")
	}
	if len(text)%2 != 0 {
		return text // truncated; not valid UTF-8 either
	}
	units := make([]uint16, len(text)/2-1)
	for i := range units {
		units[i] = order.Uint16([]byte(text[2*i+2 : 2*i+4]))
	}
	return string(utf16.Decode(units))
}

func refuseText(file, text string) *Problem {
	line := 0
	for s := range strings.Lines(text) {
		line++
		at := Position{File: file, Line: line, Column: 1}
		switch {
		case len(s) > maxLine:
			return &Problem{Position: at, Message: fmt.Sprintf("the line is longer than %d bytes", maxLine)}
		case !utf8.ValidString(s):
			return &Problem{Position: at, Message: "the line is not UTF-8", Hint: "save the file as UTF-8"}
		case strings.ContainsFunc(s, func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }):
			return &Problem{Position: at, Message: "the line holds a control character"}
		}
	}
	return nil
}

func refuseNesting(file string, tokens token.Tokens) *Problem {
	var brackets []int // for each open one, the number of columns outside it
	columns := []int{}
	for _, t := range tokens {
		switch t.Type {
		case token.MappingStartType, token.SequenceStartType:
			brackets = append(brackets, len(columns))
		case token.MappingEndType, token.SequenceEndType, token.CollectEntryType:
			if len(brackets) == 0 {
				continue
			}
			last := len(brackets) - 1
			columns = columns[:min(len(columns), brackets[last])] // an entry ends with all that is nested in it
			if t.Type != token.CollectEntryType {
				brackets = brackets[:last]
			}
		case token.SequenceEntryType, token.MappingKeyType, token.MappingValueType:
			columns = nest(columns, t.Position.Column)
		}
		if len(brackets)+len(columns) > maxNesting {
			return &Problem{
				Position: Position{File: file, Line: t.Position.Line, Column: t.Position.Column},
				Message:  fmt.Sprintf("nested more than %d levels deep", maxNesting),
			}
		}
	}
	return nil
}

// nest keeps the columns at which open block collections may have begun.
func nest(columns []int, column int) []int {
	for len(columns) > 0 && columns[len(columns)-1] >= column {
		columns = columns[:len(columns)-1]
	}
	return append(columns, column)
}

func syntaxProblem(file string, err error) *Problem {
	p := &Problem{Position: Position{File: file}, Message: "not YAML: " + strings.SplitN(err.Error(), "\n", 2)[0]}
	var ye yaml.Error
	if !errors.As(err, &ye) {
		return p
	}
	p.Message = "not YAML: " + ye.GetMessage()
	if t := ye.GetToken(); t != nil && t.Position != nil {
		p.Line, p.Column = t.Position.Line, t.Position.Column
	}
	if strings.Contains(p.Message, "\t") {
		p.Message, p.Hint = "not YAML: a tab", "indent with spaces"
		return p
	}
	for t := ye.GetToken(); t != nil && t.Position != nil && t.Position.Line == p.Line; t = t.Next {
		if t.Type == token.TagType || t.PreviousType() == token.TagType { // as in files: [/etc/a, !/etc/a/b]
			p.Hint = "put quotes around a value that begins with !"
			return p
		}
	}
	for _, slip := range syntaxHints {
		if strings.Contains(p.Message, slip.words) {
			p.Hint = slip.hint
			break
		}
	}
	return p
}

// syntaxHints maps cryptic parser messages to hints.
var syntaxHints = []struct{ words, hint string }{
	{"'}'", bracketHint},
	{"']'", bracketHint},
	{"invalid key for this map", bracketHint},
	{"unexpected key name", "write a colon and a plain space between key and value"},
	{"not allowed in this context", "let the keys of one level begin in the same column"},
}

const bracketHint = `close each bracket, and put quotes around a string with one, as in "http://{address}/"`
