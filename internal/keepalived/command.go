package keepalived

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// command is a script of keepalived.
type command struct {
	Place
	main  string // It is the keepalived.conf of its node, and empty for a command that the import has made.
	words []string
	user  []string // It has the user and perhaps the group, or nothing for the default.
}

var (
	redirection = regexp.MustCompile(`^</[\w./:-]+$`)
	programName = regexp.MustCompile(`^\w[\w.+-]*$`)
	userName    = regexp.MustCompile(`^\w[\w.@$-]*$`)
	operator    = regexp.MustCompile(`^(\|\|?|&&?|;|[12&]?>.*|<.*)$`)
)

// command splits twice, as keepalived does: the statement into the keyword, the script
// and what follows, and then the script into its words. It returns nil for a script that
// cannot be taken over, and says why.
func (n *node) command(s *Statement) (c *command, rest []string) {
	outer, err := arguments(s.Text)
	var w []string
	if err == nil && len(outer) > 1 {
		w, err = arguments(outer[1])
	}
	switch {
	case err != nil:
		n.add(Ignored, s.Place, "%s never ran: %v", s.keyword(), err)
	case len(w) == 0:
		n.add(Ignored, s.Place, "%s names no program", s.keyword())
	case holdsPassword(w):
		n.add(LeftOut, s.Place, "%s seems to contain a password, which is not copied: put the command into a script that only its user can read, name that script here, and import again", s.keyword())
	case len(w) == 1 && redirection.MatchString(w[0]):
		// keepalived gives this one form to a shell, and /dev/tcp exists in bash only.
		return &command{Place: s.Place, words: []string{"/bin/bash", "-c", w[0]}}, outer[2:]
	case !path.IsAbs(w[0]) && !programName.MatchString(w[0]):
		n.add(LeftOut, s.Place, "%s begins neither with an absolute path nor with the name of a program", s.keyword())
	default:
		n.warnCommand(s, w)
		if path.IsAbs(w[0]) {
			w[0] = path.Clean(w[0])
		}
		return &command{Place: s.Place, main: n.file, words: w}, outer[2:]
	}
	return nil, nil
}

// warnCommand says what is taken over as it is, and probably does not do what it is meant to.
func (n *node) warnCommand(s *Statement, w []string) {
	if slices.ContainsFunc(w, operator.MatchString) && !slices.Contains(w, "-c") {
		n.add(Changed, s.Place, "%s: as in keepalived 2, the command runs without a shell, so |, && and > are plain arguments: put it into a script if it needs a shell", s.keyword())
	}
	line := strings.Join(w, " ")
	if strings.Contains(line, "{{") || strings.Contains(line, "${") {
		n.add(Changed, s.Place, "%s: what looks like a placeholder of a template is kept as text", s.keyword())
	}
	if namesKeepalived(strings.Join(w[1:], " ")) || path.Base(w[0]) == "keepalived" {
		n.add(Changed, s.Place, "%s names keepalived, which no longer runs: stopping it moves no address, and testing for it always fails", s.keyword())
	}
}

// passwords are the usual ways to put one on a command line. No list can have them all.
var passwords = regexp.MustCompile(`(?i:(pass(word|wd)?|pwd|secret|token|api[_-]?key)=\S` +
	`|\s--?[a-z-]*(pass(word|wd)?|secret|token)\s+\S` +
	`|://[^/\s:]*:[^/\s]+@` +
	`|authorization:|-(token|key):)` +
	`|\b(mysql|mariadb)\w*\s(.*\s)?-p\S` +
	`|\b(redis|valkey)-cli\s(.*\s)?-a\s` +
	`|\bcurl\s(.*\s)?(-[a-zA-Z]*u|--user)\s*[^\s:]*:` +
	`|\b(sshpass|mongo|mongosh)\s(.*\s)?-p` +
	`|\bipmitool\s(.*\s)?-P|\bldap\w+\s(.*\s)?-w`)

func holdsPassword(words []string) bool { return passwords.MatchString(strings.Join(words, " ")) }

// runAs decides on the user, and reports whether the command can be kept.
func (n *node) runAs(c *command, user []string) bool {
	if c.user = user; len(user) == 0 {
		c.user = n.user
	}
	if len(c.user) > 2 {
		n.add(Ignored, c.Place, "the text after the script's user and group is ignored")
		c.user = c.user[:2]
	}
	if slices.ContainsFunc(c.user, func(name string) bool { return !userName.MatchString(name) }) {
		n.add(Ignored, c.Place, "the script never ran: its user or group is not a valid name (arguments must be inside the same quotes as the program)")
		return false
	}
	return true
}

func (c *command) changesUser() bool {
	return slices.ContainsFunc(c.user, func(name string) bool { return name != "root" })
}

// argv is what srrd has to run, as root and without a search in PATH.
func (c *command) argv() []string {
	switch {
	case c.changesUser():
		// chroot only changes the user here. runuser would open a PAM session, and log two lines for each check.
		return slices.Concat([]string{"/usr/bin/env", "-u", "HOME", "chroot", "--userspec=" + strings.Join(c.user, ":"), "/"}, c.words)
	case !path.IsAbs(c.words[0]):
		// The import may run on another host than the command, so it cannot look for it.
		return slices.Concat([]string{"/usr/bin/env"}, c.words)
	}
	return c.words
}
