package apiserver

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"srr/internal/api"
)

// Caller identifies the client of a request.
type Caller struct {
	Name     string // as records and the audit trail show it
	From     string // address and port, or "socket"
	Via      string // authentication method: "certificate 4f2a", "socket", …
	Priority Priority
	Node     string // node that vouches for the name; "": authenticated here

	// isRelayed: the caller has opened the control socket of the server Node.
	isRelayed bool
}

// fromSocket is the origin of the callers on the control socket.
const fromSocket = "socket"

type callerKey struct{}

// WithCaller attaches the caller to a request's context. A server on another transport calls it after authenticating
// the user.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

func callerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	c.Name = cmp.Or(c.Name, "unknown")
	return c
}

// mayActOnBehalf holds for those who can open a control socket, which only the owner of a daemon can.
func (c Caller) mayActOnBehalf() bool { return c.From == fromSocket || c.isRelayed }

// maxAuthor is the longest author that fits in a record (medium.Intent), in bytes.
const maxAuthor = 32

// author returns the name to store in a record, including onBehalf if that is permitted; at most maxAuthor bytes.
func (c Caller) author(onBehalf string) string {
	name := c.Name
	if c.mayActOnBehalf() && onBehalf != "" && onBehalf != name && api.Printable(onBehalf) {
		name = onBehalf + " as " + name
	}
	return api.Truncate(name, maxAuthor)
}

// AuditEntry is one line of the audit trail: a requested change and its result.
type AuditEntry struct {
	Caller  Caller
	What    string // as srrctl arguments: "move shop n2"
	Service string // the affected service, if any
	Result  string // "accepted: …", "refused: …", "failed: …"
}

// accepted is the prefix of a successful result.
const accepted = "accepted: "

// Accepted reports whether the change was neither refused nor failed.
func (d *AuditEntry) Accepted() bool { return strings.HasPrefix(d.Result, accepted) }

// String formats the entry as one line. The format is stored, and compat.ParseCommand reads it.
func (d *AuditEntry) String() string {
	return fmt.Sprintf("%s (%s) from %s: %s: %s", d.Caller.Name, d.Caller.Via, d.Caller.From, d.What, d.Result)
}
