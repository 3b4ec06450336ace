package api

import (
	"fmt"
	"strings"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/service"
)

// Verb is what an operator can ask for.
type Verb string

// The verbs. In brackets: the fields of Command that each one takes.
const (
	Activate       Verb = "activate"        // [Service] offer it on this node
	Deactivate     Verb = "deactivate"      // [Service] take it out of the cluster on this node
	Enable         Verb = "enable"          // [Service] disabled -> inactive
	Disable        Verb = "disable"         // [Service] inactive -> disabled
	Start          Verb = "start"           // [Unit] after a stop as Run, otherwise move to this node
	Move           Verb = "move"            // [Unit, Node, Until]
	Unmove         Verb = "unmove"          // [Unit] forget the move
	Stop           Verb = "stop"            // [Unit] everywhere, until run
	Run            Verb = "run"             // [Unit] undo stop
	Restart        Verb = "restart"         // [Service] in place
	Reload         Verb = "reload"          // [Service] its primitive
	CheckNow       Verb = "check"           // [Service] now
	Clear          Verb = "clear"           // [Service] failure and hold-off on this node
	ConfirmStopped Verb = "confirm-stopped" // [Service, Node, Confirmed]
	Forget         Verb = "forget"          // [Node] stop expecting a retired node, on this node
	Drain          Verb = "drain"           // [StopRest] give all services away
	Undrain        Verb = "undrain"
	Maintenance    Verb = "maintenance"   // [On] touch nothing on this node
	ReloadConfig   Verb = "reload-config" // [Pending]
	Detach         Verb = "detach"        // exit, services go on
	Shutdown       Verb = "shutdown"      // hand services over, then exit
)

// Request is a command as it comes over the wire: names as the operator typed
// them.
type Request struct {
	Verb    Verb   `json:"verb"`
	Service string `json:"service,omitempty"`
	// Unit is the name of a service (meaning its unit) or of a group;
	// "group/NAME" and "service/NAME" where both exist.
	Unit      string    `json:"unit,omitempty"`
	Node      string    `json:"node,omitempty"`   // router ID or name
	Until     time.Time `json:"until,omitzero"`   // of move and start; zero: the usual 8 h
	Reason    string    `json:"reason,omitempty"` // at most 64 bytes
	StopRest  bool      `json:"stop_rest,omitempty"`
	On        bool      `json:"on,omitempty"`
	Pending   bool      `json:"pending,omitempty"`
	Confirmed bool      `json:"confirmed,omitempty"`
	// OnBehalf is who asked the local user, for example SUDO_USER. It is only
	// recorded, and grants nothing.
	OnBehalf string `json:"on_behalf,omitempty"`
}

// Command is a request whose names are resolved and whose form is valid: what
// the verb needs is there, and nothing else is.
type Command struct {
	Verb     Verb
	Service  string       // exists in the snapshot
	Unit     service.Unit // exists in the snapshot
	Node     routerid.ID  // exists in the snapshot
	Until    time.Time    // in the future, whole seconds; zero: the usual 8 h
	Reason   string       // at most 64 bytes, printable
	StopRest bool         // drain: stop what nobody else can run
	On       bool         // maintenance
	Pending  bool         // reload-config: defer what needs an inactive service
	// Confirmed: the operator has read the risk. A command that needs it and
	// lacks it is answered with a Refusal whose NeedsYes is set.
	Confirmed bool
	Author    string // from the socket's peer credentials, at most 32 bytes
}

// Reply is the answer to a command that was accepted.
type Reply struct {
	Text     string   `json:"text"` // one line: what is being done
	Warnings []string `json:"warnings,omitempty"`
	// Changes are those of Warnings that only say what a new configuration has changed.
	Changes []string `json:"changes,omitempty"`
	// Sequence of the snapshot after which the effect is to be seen; 0: unknown.
	Sequence uint64 `json:"sequence,omitempty"`
	// Pending: a growth of a mirror has begun and is not complete. Text says what is left.
	Pending bool `json:"pending,omitempty"`
}

// Refusal is the answer to a command that a rule forbids. It is an error of
// the operator's plan, not of the daemon: errors.As finds it on both sides.
type Refusal struct {
	Rule   string   `json:"rule"` // stable word: "held-off", "drained", "last-node", …
	Text   string   `json:"text"` // why, in one line
	List   []string `json:"list,omitempty"`
	Advice string   `json:"advice,omitempty"` // the way out
	// NeedsYes: the same command is accepted with Confirmed. Text says what it risks.
	NeedsYes bool `json:"needs_yes,omitempty"`
	// Phrase has to be typed back instead of a yes, because it says what nobody can take back.
	Phrase string `json:"phrase,omitempty"`
}

func (r *Refusal) Error() string { return "refused: " + r.Text }

// DeactivationWait limits how long a configuration change waits for a service that is being deactivated.
// It is well below the timeout of an API response.
const DeactivationWait = 20 * time.Second

// CommandLine is the request as one would type it.
func (r *Request) CommandLine() string {
	w := []string{string(r.Verb)}
	args := []string{r.Service, r.Unit, r.Node}
	if r.Verb == ConfirmStopped {
		args = []string{r.Node, r.Service}
	}
	for _, s := range args {
		if s != "" {
			w = append(w, s)
		}
	}
	flags := []struct {
		given bool
		text  string
	}{
		{r.Verb == Maintenance && r.On, "on"},
		{r.Verb == Maintenance && !r.On, "off"},
		{r.StopRest, "--stop"},
		{r.Pending, "--pending"},
		{r.Confirmed, "--yes"},
		{!r.Until.IsZero(), "--until " + r.Until.Format(time.RFC3339)},
		{r.Reason != "", fmt.Sprintf("--reason %q", r.Reason)},
	}
	for _, f := range flags {
		if f.given {
			w = append(w, f.text)
		}
	}
	return strings.Join(w, " ")
}

// MaxAuditText bounds each text of a deed, in bytes.
const MaxAuditText = 300

// MaxReason is what fits in a record (discovery.Intent).
const MaxReason = 64
