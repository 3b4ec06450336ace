package backend

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/identity"
)

// Router runs commands on the routing daemons of this host.
type Router interface {
	// Show runs one command in enable mode; daemon is zebra, ospfd or bfdd.
	Show(ctx context.Context, daemon, command string) ([]byte, error)
	// Configure runs the lines in one configuration session and stops at the first
	// that is refused. No file changes.
	Configure(ctx context.Context, daemon string, lines ...string) error
}

// Daemons are the routing daemons that can be asked.
var Daemons = []string{"ospfd", "zebra", "bfdd"}

// Show is a request to run a show command.
type Show struct {
	Daemon  string `json:"daemon"`
	Command string `json:"command"`
}

// Shown is the output of a show command, possibly truncated.
type Shown struct {
	Output []byte `json:"output"`
	Cut    bool   `json:"cut,omitempty"`
}

const (
	maxCommand = 200
	maxOutput  = 512 << 10
)

func (s *Server) show(r *http.Request) (any, error) {
	var q Show
	if err := apiserver.ReadJSON(maxLogIn, nil, r, &q); err != nil {
		return nil, err
	}
	out, err := s.run(r.Context(), &q)
	result := fmt.Sprintf("accepted: it printed %d bytes", len(out))
	if err != nil {
		result = "refused: " + err.Error()
		err = &api.Refusal{Rule: "routing", Text: err.Error()}
	}
	s.opt.API.Record(r.Context(), apiserver.AuditEntry{What: "routing " + api.Truncate(q.Daemon, 16) + ": " + api.Truncate(q.Command, maxCommand), Result: api.Truncate(result, 300)})
	return Shown{out[:min(len(out), maxOutput)], len(out) > maxOutput}, err
}

var (
	errNoRouter = errors.New("this node has no routing daemons that srrd can query")
	errNoDaemon = errors.New("there is no such daemon")
)

func (s *Server) run(ctx context.Context, q *Show) ([]byte, error) {
	if s.opt.Router == nil {
		return nil, errNoRouter
	}
	if !slices.Contains(Daemons, q.Daemon) {
		return nil, errNoDaemon
	}
	if err := checkShow(q.Command, requesterOf(ctx).Role); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, slowRequestTimeout)
	defer cancel()
	return s.opt.Router.Show(ctx, q.Daemon, q.Command)
}

// operatorsShow are the words after `show` whose output holds no password or key, in any release of FRR. They must be
// spelled out: the daemons accept abbreviations, and other words print the configuration (running-config, yang).
var operatorsShow = []string{
	"access-list", "bfd", "debugging", "event", "interface", "ip", "ipv6", "memory", "modules", "mpls", "nexthop-group",
	"prefix-list", "pseudowire", "route-map", "router-id", "thread", "version", "vrf", "work-queues", "zebra",
}

// checkShow accepts only a single show command. It goes to the daemon's socket verbatim, without a shell; a pipe would
// start a second program in the daemon.
func checkShow(command string, role identity.Role) error {
	if err := checkLine(command); err != nil {
		return err
	}
	words := strings.Fields(command)
	switch {
	case strings.ContainsAny(command, "|>;"):
		return errors.New("pipes are not supported: run the command, and search its output")
	case len(words) < 2 || words[0] != "show":
		return errors.New("only show commands are allowed")
	}
	if role < identity.Administrator && !slices.Contains(operatorsShow, words[1]) {
		return errors.New("this command may print passwords, so it is restricted to administrators; operators may show: " + strings.Join(operatorsShow, ", "))
	}
	return nil
}

// checkLine accepts only one short line of printable ASCII.
func checkLine(line string) error {
	switch {
	case len(line) > maxCommand:
		return errors.New("the command is too long")
	case strings.ContainsFunc(line, func(r rune) bool { return r > unicode.MaxASCII || !unicode.IsPrint(r) }):
		return errors.New("a command must be one line of plain characters")
	}
	return nil
}

// Setting is one configuration line for a daemon. Place is its configuration context.
type Setting struct {
	Daemon string `json:"daemon"`
	Place  string `json:"place"`
	Line   string `json:"line"`
}

// Anywhere is the context of a top-level line.
const Anywhere = "top level"

// Places lists the configuration contexts. The command that enters one is sent before the line.
func Places() []string {
	out := []string{Anywhere, "router ospf", "bfd"}
	all, err := net.Interfaces()
	if err != nil {
		return out // still useful without the interfaces
	}
	for i := range all {
		if name := all[i].Name; checkLine(name) == nil && !strings.ContainsAny(name, " |>;") {
			out = append(out, "interface "+name)
		}
	}
	return out
}

// set applies a line to a daemon's running configuration. No file changes.
func (s *Server) set(r *http.Request) (any, error) {
	var q Setting
	if err := apiserver.ReadJSON(maxLogIn, nil, r, &q); err != nil {
		return nil, err
	}
	err := s.configure(r.Context(), &q)
	shown, result := redactSecrets(q.Line), "accepted"
	if err != nil {
		result = "refused"
		if shown == q.Line {
			result += ": " + err.Error()
		}
		err = &api.Refusal{Rule: "routing", Text: err.Error()}
	}
	what := "configure " + api.Truncate(q.Daemon, 16) + ", " + api.Truncate(q.Place, 32) + ": " + api.Truncate(shown, maxCommand)
	s.opt.API.Record(r.Context(), apiserver.AuditEntry{What: what, Result: api.Truncate(result, 300)})
	return struct{}{}, err
}

func (s *Server) configure(ctx context.Context, q *Setting) error {
	switch {
	case s.opt.Router == nil:
		return errNoRouter
	case !slices.Contains(Daemons, q.Daemon):
		return errNoDaemon
	case !slices.Contains(Places(), q.Place):
		return errors.New("there is no such section in the configuration")
	}
	if err := checkSetting(q.Line); err != nil {
		return err
	}
	lines := []string{q.Line}
	if q.Place != Anywhere {
		lines = []string{q.Place, q.Line}
	}
	ctx, cancel := context.WithTimeout(ctx, slowRequestTimeout)
	defer cancel()
	return s.opt.Router.Configure(ctx, q.Daemon, lines...)
}

// escapeCommands are the commands that leave the configuration context or run something else. The daemons accept
// abbreviations.
var escapeCommands = []string{"do", "end", "exit", "quit", "configure", "write", "copy"}

// checkSetting accepts only a single configuration line.
func checkSetting(line string) error {
	if err := checkLine(line); err != nil {
		return err
	}
	words := strings.Fields(strings.ToLower(line))
	switch {
	case len(words) == 0:
		return errors.New("the line is empty")
	case strings.ContainsAny(line, "|;"):
		return errors.New("that is more than one command")
	}
	for _, l := range escapeCommands {
		if strings.HasPrefix(l, words[0]) || strings.HasPrefix(words[0], l+"-") {
			return errors.New("that is not a line of the configuration")
		}
	}
	return nil
}

// keyWords precede keys and passwords.
var keyWords = []string{"authentication-key", "message-digest-key", "key", "key-string", "md5", "password", "secret"}

// redactSecrets removes keys and passwords from a line, for the audit trail. Abbreviated keywords match, as in the daemons.
func redactSecrets(line string) string {
	words := strings.Fields(line)
	for i, w := range words[:max(len(words)-1, 0)] {
		w = strings.ToLower(w)
		if slices.ContainsFunc(keyWords, func(k string) bool { return strings.HasPrefix(k, w) || strings.Contains(w, k) }) {
			return strings.Join(words[:i+1], " ") + " …"
		}
	}
	return line
}
