package keepalived

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"srr/internal/config/sketch"
)

const (
	installed = "/etc/srr/"
	scripts   = "scripts/"
)

// script is a service's shell script for cases that srr.yaml cannot express: several checks in one, an inverted check,
// and arguments that it does not accept. Its first argument selects a branch.
type script struct {
	service  string
	from     string
	branches []string
}

func (s *script) path() string { return installed + scripts + s.service }

// add returns the command that runs the lines.
func (s *script) add(name string, lines ...string) []string {
	s.branches = append(s.branches, fmt.Sprintf("%s)\n\t%s\n\t;;\n", name, strings.Join(lines, "\n\t")))
	return []string{s.path(), name}
}

// call returns a command that srr.yaml accepts, and that passes further arguments on.
func (s *script) call(c *command) []string {
	if argv := c.argv(); fitsYAML(argv) {
		return argv
	}
	return s.add("command-"+strconv.Itoa(len(s.branches)+1), "shift", "exec "+shell(c.argv()...)+` "$@"`)
}

// check returns a command that succeeds while all tracks are healthy.
func (s *script) check(tracks []track) []string {
	if t := tracks[0]; len(tracks) == 1 && !t.reverse && fitsYAML(t.probe.command.argv()) {
		return t.probe.command.argv()
	}
	var lines []string
	for _, t := range tracks {
		failed := "||"
		if t.reverse {
			failed = "&&"
		}
		lines = append(lines, fmt.Sprintf("%s %s { echo %s >&2; exit 1; }", shell(t.probe.command.argv()...), failed, shell(t.probe.label+" says down")))
	}
	return s.add("check", append(lines, "exit 0")...)
}

// files is empty if no branch is needed.
func (s *script) files() []File {
	if len(s.branches) == 0 {
		return nil
	}
	text := fmt.Sprintf("#!/bin/sh\n# Imported from %s. srrd calls it for service %s.\ncase \"$1\" in\n%sesac\n", clip(s.from), s.service, strings.Join(s.branches, ""))
	return []File{{Name: scripts + s.service, Text: text, Program: true}}
}

// fitsYAML reports whether a command can be written in the configuration, which accepts no empty word, control
// character or very long line, and expands its own placeholders.
func fitsYAML(argv []string) bool {
	return len(sketch.List(argv)) < 2000 && !slices.ContainsFunc(argv, func(word string) bool {
		return word == "" || word == "{state}" || word == "{preference}" || !fitsLine(word)
	})
}

func fitsLine(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) })
}

var harmless = regexp.MustCompile(`^[\w./:@,+=-]+$`)

// shell quotes words so that a shell passes on exactly these.
func shell(words ...string) string {
	quoted := slices.Clone(words)
	for i, w := range words {
		if !harmless.MatchString(w) {
			quoted[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}
