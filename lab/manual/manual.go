// Package manual extracts from a tutorial what its reader types, so that a test can do the same.
//
// It reads the visible text, which therefore cannot differ from what is tested. The last sentence
// of a paragraph is a step if it has one of these forms:
//
//	On a and b:                                  a block of commands follows
//	On a, any words:                             the same
//	On a, write `/file`:                         a block with the content follows
//	On a, append to `/file`:                     the same
//	On a, wait until `command` prints `text`.
//	On a, wait until `command` no longer prints `text`.
//
// A fenced block without such a sentence is an error, unless its language is "text": sample output.
package manual

import (
	"fmt"
	"os"
	"regexp"
	"strings"
)

// Action is what a step does.
type Action uint8

// The actions.
const (
	Run      Action = iota // Text is a shell script
	Write                  // Text replaces File
	Append                 // Text is added to File
	Wait                   // Text is a command, repeated until its output contains Until
	WaitGone               // the same, until its output lacks Until
)

// Step is one instruction of a page.
type Step struct {
	Place  string // file and line
	Hosts  []string
	Action Action
	Text   string
	File   string
	Until  string
}

// Section is the steps below one heading.
type Section struct {
	Title string
	Steps []Step
}

const onHosts = `(?:^|\. )On (\w+(?:(?:, \w+)* and \w+)?)`

var (
	// A heading, a fenced block, or a paragraph.
	element = regexp.MustCompile("(?m)^#+ (.*)$|^```(.*)\n((?s:.*?))^```$|(?:^(?:[^#`\n]|`[^`]).*\n?)+")
	intro   = regexp.MustCompile(onHosts + "(?:, (write|append to) `(/[^`]+)`|, [^.]+)?:$")
	wait    = regexp.MustCompile(onHosts + ", wait until `([^`]+)` (no longer )?prints `([^`]+)`\\.$")
	between = regexp.MustCompile(`, | and `)
)

// Read returns the sections of a page that have steps, in their order.
func Read(file string) ([]Section, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read tutorial: %w", err)
	}
	return Parse(file, string(text))
}

// Parse is Read for a text; name is for the places of steps and errors.
func Parse(name, text string) (sections []Section, _ error) {
	var title, paragraph string
	add := func(s Step) {
		if len(sections) == 0 || sections[len(sections)-1].Title != title {
			sections = append(sections, Section{Title: title})
		}
		last := &sections[len(sections)-1]
		last.Steps = append(last.Steps, s)
	}
	for _, at := range element.FindAllStringSubmatchIndex(text, -1) {
		place := fmt.Sprintf("%s:%d", name, 1+strings.Count(text[:at[0]], "\n"))
		before := paragraph
		paragraph = ""
		switch {
		case at[2] >= 0:
			title = text[at[2]:at[3]]
		case at[4] < 0:
			paragraph = strings.Join(strings.Fields(text[at[0]:at[1]]), " ")
			if m := wait.FindStringSubmatch(paragraph); m != nil {
				action := map[string]Action{"": Wait, "no longer ": WaitGone}[m[3]]
				add(Step{Place: place, Hosts: between.Split(m[1], -1), Action: action, Text: m[2], Until: m[4]})
			} else if strings.Contains(paragraph, "wait until `") {
				return nil, fmt.Errorf("%s: end the paragraph with \"On HOST, wait until `COMMAND` prints `TEXT`.\"", place)
			}
		case text[at[4]:at[5]] != "text":
			m := intro.FindStringSubmatch(before)
			if m == nil {
				return nil, fmt.Errorf(`%s: the block names no host: end the paragraph before it with "On HOST:"`, place)
			}
			action := map[string]Action{"": Run, "write": Write, "append to": Append}[m[2]]
			add(Step{Place: place, Hosts: between.Split(m[1], -1), Action: action, Text: text[at[6]:at[7]], File: m[3]})
		}
	}
	return sections, nil
}
