package compat

import "regexp"

// Command is the detail of an api.EventCommand, which all versions store as one line.
type Command struct {
	User        string
	ForwardedTo string // the node to which a console has passed it
	Line        string // the arguments of srrctl
	Error       string // the kind of an api.Error; "": it was accepted
	Response    string
}

const outcome = `: (?:accepted|(invalid|not found|refused|failed|busy|forbidden|unreachable)): `

var (
	commandDetail = regexp.MustCompile(`^(.+?) \(.*?\) from \S*: (?:on ([^\s:]+): )?(.+?)` + outcome + `(?s:(.*))$`)
	anyOutcome    = regexp.MustCompile(outcome)
)

// ParseCommand returns false for an unknown format, and if an argument or the response looks like a second outcome.
func ParseCommand(detail string) (Command, bool) {
	m := commandDetail.FindStringSubmatch(detail)
	if m == nil || anyOutcome.MatchString(": "+m[5]) {
		return Command{}, false
	}
	return Command{User: m[1], ForwardedTo: m[2], Line: m[3], Error: m[4], Response: m[5]}, true
}
