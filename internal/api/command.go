package api

import (
	"fmt"
	"strings"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/service"
)

// Verb names an operator command.
type Verb string

// The verbs. In brackets: the fields of Command that each one takes.
const (
	Activate       Verb = "activate"        // [Service] make this node a candidate
	Deactivate     Verb = "deactivate"      // [Service] withdraw this node as a candidate
	Enable         Verb = "enable"          // [Service] disabled -> inactive
	Disable        Verb = "disable"         // [Service] inactive -> disabled
	Start          Verb = "start"           // [Unit] after a stop as Run, otherwise move to this node
	Move           Verb = "move"            // [Unit, Node, Until]
	Unmove         Verb = "unmove"          // [Unit] cancel the move
	Stop           Verb = "stop"            // [Unit, Member] everywhere, until run
	Run            Verb = "run"             // [Unit] undo stop, also that of a member
	Restart        Verb = "restart"         // [Service] in place
	Reload         Verb = "reload"          // [Service] run its reload primitive
	CheckNow       Verb = "check"           // [Service] now
	Clear          Verb = "clear"           // [Service] failure and hold-off on this node
	ConfirmStopped Verb = "confirm-stopped" // [Service, Node, Confirmed]
	Forget         Verb = "forget"          // [Node] stop expecting a retired node, on this node
	Drain          Verb = "drain"           // [StopRest] move all services away
	Undrain        Verb = "undrain"
	Maintenance    Verb = "maintenance"   // [On] start and stop nothing on this node
	ReloadConfig   Verb = "reload-config" // [Pending]
	Detach         Verb = "detach"        // exit and leave the services running
	Shutdown       Verb = "shutdown"      // hand services over, then exit
)

// Request is a command on the wire, with names as the operator typed them.
type Request struct {
	Verb    Verb   `json:"verb"`
	Service string `json:"service,omitempty"`
	// Unit is the name of a service (meaning its unit) or of a group;
	// "group/NAME" and "service/NAME" where both exist.
	Unit      string    `json:"unit,omitempty"`
	Node      string    `json:"node,omitempty"`   // router ID or name
	Until     time.Time `json:"until,omitzero"`   // expiry of move and start; zero: the default of 8 h
	Reason    string    `json:"reason,omitempty"` // at most 64 bytes
	StopRest  bool      `json:"stop_rest,omitempty"`
	Member    bool      `json:"member,omitempty"`  // stop: only the service named by Unit and its dependents
	OrBack    bool      `json:"or_back,omitempty"` // move: the service returns if clients do not reach it on Node
	On        bool      `json:"on,omitempty"`
	Pending   bool      `json:"pending,omitempty"`
	Confirmed bool      `json:"confirmed,omitempty"`
	// ForReboot makes drain request a reboot of this node, or of the witness Node. The node is drained only if the reply is
	// not Deferred. With undrain, it only withdraws that request.
	ForReboot bool `json:"for_reboot,omitempty"`
	// OnBehalf names the user behind the local account, for example SUDO_USER. It is only recorded and grants nothing.
	OnBehalf string `json:"on_behalf,omitempty"`
}

// Command is a validated request with resolved names. It has exactly the fields that its verb takes.
type Command struct {
	Verb     Verb
	Service  string       // exists in the snapshot
	Unit     service.Unit // exists in the snapshot
	Node     routerid.ID  // exists in the snapshot
	Until    time.Time    // in the future, whole seconds; zero: the default of 8 h
	Reason   string       // at most 64 bytes, printable
	StopRest bool         // drain: stop the services that no other node can run
	// Unproven replaces Node in a confirm-stopped, if only the voters know the node by that name.
	Unproven string
	Departure
	// Named is the member of a group by whose name Unit was given, or "".
	Named   string
	Member  bool // stop: only Named and its dependents
	OrBack  bool // move: it is a trial
	On      bool // maintenance
	Pending bool // reload-config: defer changes that need an inactive service
	// Confirmed: the operator has acknowledged the risk. A command that lacks a required confirmation gets a Refusal
	// with NeedsYes set.
	Confirmed bool
	Author    string // from the socket's peer credentials, at most 32 bytes
}

// Departure qualifies a drain or an undrain.
type Departure struct {
	ForReboot  bool
	Witness    string // the command concerns this host instead of the node
	ForRemoval bool   // the node leaves the cluster
}

// Reply is the response to an accepted command.
type Reply struct {
	Text     string   `json:"text"` // one line that describes the effect
	Warnings []string `json:"warnings,omitempty"`
	// Changes are the entries of Warnings that merely describe a configuration change.
	Changes []string `json:"changes,omitempty"`
	// Sequence is that of the snapshot after which the effect is visible; 0: unknown.
	Sequence uint64 `json:"sequence,omitempty"`
	// Pending: a mirror has begun to grow and is not finished. Text lists the remaining steps.
	Pending bool `json:"pending,omitempty"`
	// Deferred: a shutdown or a drain for a reboot has to wait. The snapshot's Shutdown or Reboots show the outcome.
	Deferred bool `json:"deferred,omitempty"`
	// Token admits the follower of a mirror. It is a secret, and neither logged nor shown again.
	Token string `json:"token,omitempty"`
	// Fill is the result of the first step of filling a mirror.
	Fill *FillPlan `json:"fill,omitempty"`
}

// Refusal is the response to a command that a rule forbids. It is not a failure of the daemon. errors.As finds it in
// both client and server.
type Refusal struct {
	Rule   string   `json:"rule"` // stable identifier: "held-off", "drained", "last-node", …
	Text   string   `json:"text"` // the reason, in one line
	List   []string `json:"list,omitempty"`
	Advice string   `json:"advice,omitempty"` // the remedy
	// NeedsYes: the same command is accepted with Confirmed. Text describes the risk.
	NeedsYes bool `json:"needs_yes,omitempty"`
	// Phrase must be typed instead of "yes" to confirm an irreversible command.
	Phrase string `json:"phrase,omitempty"`
	// Down are unreachable servers. The same change is accepted if the operator declares them to be powered off.
	Down []string `json:"down,omitempty"`
	// NeedsOverwrite: a device has data on it, which the same mirror change erases with Overwrite.
	NeedsOverwrite bool `json:"needs_overwrite,omitempty"`
	// Transient: the voters or a mirror process may only be starting, or a stop is in progress, so the same command may succeed shortly.
	Transient bool `json:"transient,omitempty"`
}

func (r *Refusal) Error() string { return "refused: " + r.Text }

// DeactivationWait limits how long a configuration change waits for a service that is being deactivated.
// It is well below the timeout of an API response.
const DeactivationWait = 20 * time.Second

// CommandLine returns the request as srrctl arguments.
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
		{r.ForReboot, "--for-reboot"},
		{r.Member, "--member"},
		{r.OrBack, "--or-back"},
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

// MaxAuditText bounds each text of an audit entry, in bytes.
const MaxAuditText = 300

// MaxReason is the longest reason that fits in a record (medium.Intent), in bytes.
const MaxReason = 64
