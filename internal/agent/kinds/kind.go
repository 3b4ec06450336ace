package kinds

import (
	"context"
	"slices"
	"strings"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/agent/systemd"
	"srr/internal/mirror/server"
	"srr/internal/service"
)

// Kind is one kind of agent. What may be nil or zero says so.
type Kind struct {
	// Key is that of the configuration, and the name of the kind.
	Key string
	// Value is where its value is among the keys: a text, a list (a program and its arguments), or
	// a struct, which is written as a mapping and has a String that is the same on every node,
	// and a Short if that may hold a password.
	Value func(*Keys) any
	// Refuse says what is wrong with a value whose form is right, and how to mend it. Of a text,
	// "not a unit name" stands for "… is not a unit name". nil: nothing ever is.
	Refuse func(*Keys) (what, hint string)

	// Implemented are the primitives that it carries out; the others count as done.
	Implemented []service.Primitive
	// Selectable: the key primitives may leave some of them out.
	Selectable bool
	// Scripts: somebody has written the primitives for this service. They may leave a pid-file;
	// and that no process is left does not prove that the service has stopped.
	Scripts bool
	// PIDFile: it may have one although it has no Scripts.
	PIDFile bool
	// Parameters: it takes that key. In a form they follow its value, as NAME=VALUE.
	Parameters bool
	// Groups: srrd starts its processes, in control groups of the service.
	Groups bool
	// Engine: somebody else runs it, and may not answer. Unless the operator says otherwise, other
	// nodes wait for the verified stop, and a check that cannot be carried out never counts as down.
	Engine bool

	// Validate reports what would keep the agent from working, without changing anything.
	Validate func(context.Context, *Spec) error
	// Timeouts are what the service says itself. nil: nothing.
	Timeouts func(context.Context, *Spec) (Timeouts, error)
	// Advice is what Look has found out about keys that were left out. It does not wait. nil: nothing.
	Advice func(*Spec) agent.Advice
	// Open makes the agent. It must not wait for a disk, nor for the service.
	Open func(*Host, *Spec) (agent.Agent, error)

	Form Form
}

// Timeouts is how long each primitive may take; 0: nobody has said anything.
type Timeouts = [service.NumPrimitives]time.Duration

// HasForm reports whether srrd init and the console ask for agents of the kind.
func HasForm(k *Kind) bool { return k.Form.Order > 0 }

// Form is how srrd init and the console ask for an agent; the zero value: they do not, since it
// takes more than one text. In texts NAME stands for the service.
type Form struct {
	Order       int    // among the kinds that the console offers: the most usual is 1
	Title, Note string // what it is
	Field       string // the label of its value in the console
	Question    string // the same in srrd init
	Example     string // of a value
	Propose     bool   // the example is likely to be right
	// Within is, of a mapping, the key that is asked for. It is the first field of the struct.
	Within string
	// Skeleton is the file to begin with, which srrd init writes; nil: there is none.
	Skeleton func(service string) string
	// Next is what is left to do on the host; VALUE is what was answered. Empty: nothing.
	Next string
}

// Host is what srrd lends to agents.
type Host struct {
	Processes *process.Host
	Systemd   func() (*systemd.Bus, error) // connects with the first call
	Fence     systemd.Fence
	Mirrors   *server.Client
	Cluster   agent.Cluster
	StateDir  string // for what must outlive a boot
}

// Of finds a kind by its key; nil if there is none, which is also what a service without an agent has.
func Of(key string) *Kind {
	for _, k := range All {
		if k.Key == key {
			return k
		}
	}
	return nil
}

// List names the kinds that are asked for (all if which is nil), and then more, as in "make, exec and unit".
func List(conjunction string, which func(*Kind) bool, more ...string) string {
	var names []string
	for _, k := range All {
		if which == nil || which(k) {
			names = append(names, k.Key)
		}
	}
	names = slices.Concat(names, more)
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " " + conjunction + " " + names[last]
}
