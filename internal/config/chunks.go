package config

import (
	"slices"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// chunkSize is how many entries of a section are parsed at a time.
const chunkSize = 500

// parseTokens is parser.Parse for files of any size. The library's time is quadratic in the entries of a mapping
// (goccy/go-yaml#889), so a long section, such as services, is parsed in chunks, each under the key of the section, and
// reassembled.
func parseTokens(tokens token.Tokens, size int) (*ast.File, error) {
	var whole *ast.File
	for _, chunk := range splitChunks(tokens, size) {
		f, err := parser.Parse(chunk, 0, parser.AllowDuplicateMapKey())
		if err != nil {
			return nil, err
		}
		if whole == nil {
			whole = f
		} else if !join(whole, f) {
			return parser.Parse(tokens, 0, parser.AllowDuplicateMapKey())
		}
	}
	return whole, nil
}

// splitChunks splits between the entries of sections: block-style keys directly below the top-level keys. An entry that
// it does not recognize is not split off, which only costs time.
func splitChunks(tokens token.Tokens, size int) (all []token.Tokens) {
	tokens = slices.DeleteFunc(slices.Clone(tokens), func(t *token.Token) bool { return t.Type == token.CommentType })
	var section, chunk token.Tokens // the key and its colon; the current chunk
	column, entries, flow := 0, 0, 0
	for i, t := range tokens {
		switch t.Type {
		case token.MappingStartType, token.SequenceStartType:
			flow++
		case token.MappingEndType, token.SequenceEndType:
			flow--
		}
		if flow == 0 && i+1 < len(tokens) && tokens[i+1].Type == token.MappingValueType { // a key
			if t.Position.Column == 1 {
				section, column, entries = tokens[i:i+2], 0, 0
			} else if section != nil && tokens[i-1] == section[1] {
				column = t.Position.Column
			}
			if t.Position.Column == column {
				entries++
			}
			if entries > size {
				all, chunk, entries = append(all, chunk), slices.Clone(section), 1
			}
		}
		chunk = append(chunk, t)
	}
	return append(all, chunk)
}

// join appends a chunk that continues the last section of the file, and reports whether they fit.
func join(whole, chunk *ast.File) bool {
	to, from := mappingOf(whole), mappingOf(chunk)
	if to == nil || from == nil {
		return false
	}
	last, is := to.Values[len(to.Values)-1].Value.(*ast.MappingNode)
	more, too := from.Values[0].Value.(*ast.MappingNode)
	if !is || !too {
		return false
	}
	last.Values = append(last.Values, more.Values...)
	to.Values = append(to.Values, from.Values[1:]...)
	return true
}

func mappingOf(f *ast.File) *ast.MappingNode {
	if len(f.Docs) != 1 {
		return nil
	}
	m, _ := f.Docs[0].Body.(*ast.MappingNode)
	return m
}
