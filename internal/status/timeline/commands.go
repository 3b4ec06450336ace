package timeline

import (
	"cmp"
	"fmt"
	"strings"

	"srr/internal/api"
	"srr/internal/base/compat"
)

// phrase words a command. In its object, $1 and $2 are the arguments, and $node is the node that has received it.
type phrase struct{ verb, past, object string }

// phrases has the commands by their words, with a placeholder for each argument. Others are quoted.
var phrases = map[string]phrase{
	"activate $1":           {"activate", "activated", "$1 on $node"},
	"check $1":              {"check", "checked", "$1 on $node"},
	"clear $1":              {"clear", "cleared", "the failures of $1 on $node"},
	"confirm-stopped $1 $2": {"confirm", "confirmed", "that $2 is stopped on $1"},
	"deactivate $1":         {"deactivate", "deactivated", "$1 on $node"},
	"detach":                {"detach", "detached", "srrd on $node"},
	"disable $1":            {"disable", "disabled", "$1 on $node"},
	"drain":                 {"drain", "drained", "$node"},
	"drain $1":              {"drain", "drained", "$1"},
	"enable $1":             {"enable", "enabled", "$1 on $node"},
	"forget $1":             {"make", "made", "$node forget $1"},
	"log $1":                {"log", "logged", "$1 on $node"},
	"maintenance $1":        {"turn", "turned", "maintenance mode $1 for $node"},
	"move $1 $2":            {"move", "moved", "$1 to $2"},
	"reload $1":             {"reload", "reloaded", "$1 on $node"},
	"reload-config":         {"reload", "reloaded", "the configuration of $node"},
	"restart $1":            {"restart", "restarted", "$1 on $node"},
	"run $1":                {"start", "started", "$1"},
	"shutdown":              {"shut", "shut", "down srrd on $node"},
	"start $1":              {"start", "started", "$1"},
	"stop $1":               {"stop", "stopped", "$1"},
	"undrain":               {"undrain", "undrained", "$node"},
	"undrain $1":            {"undrain", "undrained", "$1"},
	"unmove $1":             {"cancel", "canceled", "the move of $1"},
}

// commandEntry returns the entry for an event of the audit trail.
func commandEntry(e *api.Event) Entry {
	return Entry{
		Kind: api.EventCommand, Began: e.Time, Ended: e.Time, From: e.Node, Cause: commandText(e),
		Services: strings.Fields(e.Service),
	}
}

// isOneRebootRequest reports whether two entries stem from one drain --for-reboot, which srrctl repeats when it is granted.
func isOneRebootRequest(a, b Entry) bool {
	isRequest := a.Kind == api.EventCommand && strings.Contains(a.Cause, "--for-reboot")
	return isRequest && a.From == b.From && a.Cause == b.Cause && a.Began.Sub(b.Began).Abs() <= sameIncident
}

// commandText says who did what, as in "root drained n1". The event itself also has the user's address and credential.
func commandText(e *api.Event) string {
	c, ok := compat.ParseCommand(e.Detail)
	if !ok {
		return e.Detail
	}
	p, isQuoted := phraseOf(c.Line, cmp.Or(c.ForwardedTo, e.Node))
	if c.ForwardedTo != "" {
		p.object += " through the console of " + e.Node
	}
	switch {
	case c.Error != "":
		return fmt.Sprintf("%s tried to %s %s; %s: %s", c.User, p.verb, p.object, c.Error, c.Response)
	case isQuoted && c.Response != "":
		return fmt.Sprintf("%s %s %s: %s", c.User, p.past, p.object, c.Response)
	}
	return c.User + " " + p.past + " " + p.object
}

// phraseOf returns the phrase for a command line, with its object filled in.
func phraseOf(line, node string) (p phrase, isQuoted bool) {
	command, options, hasOptions := strings.Cut(line, " --")
	pattern, arguments, _ := strings.Cut(command, " ")
	values := []string{"$node", node}
	for i, argument := range strings.Fields(arguments) {
		placeholder := fmt.Sprint("$", i+1)
		pattern += " " + placeholder
		values = append(values, placeholder, argument)
	}
	p, isKnown := phrases[pattern]
	if !isKnown {
		return phrase{"run", "ran", `"` + line + `" on ` + node}, true
	}
	if p.verb == "undrain" && options == "for-reboot" { // The node stays drained.
		return phrase{"withdraw", "withdrew", "the request to reboot " + cmp.Or(arguments, node)}, false
	}
	p.object = strings.NewReplacer(values...).Replace(p.object)
	if hasOptions {
		p.object += " (--" + options + ")"
	}
	if strings.Contains(line, " --for-reboot") { // The host may have to wait for its turn.
		p.past = "asked to " + p.verb
	}
	return p, false
}
