package apiserver

import (
	"net/http"
	"sync"

	"srr/internal/api"
	"srr/internal/identity"
)

// Route is one path of the API, with its access rules and its description for OpenAPI.
type Route struct {
	Pattern string // method and path, as http.ServeMux takes it
	Handle  http.HandlerFunc

	// The rules of the console. The control socket admits only its owner, who may do everything.
	Role             identity.Role // the minimum
	NeedsEdit        bool          // console.edit must be set
	NeedsCertificate bool          // a session from a login token does not suffice
	MaxBody          int64         // in bytes; 0: the console's default

	Summary string
	Query   []Parameter
	// Body, Response and Stream are values of the types of the request, the response, and each message of a stream.
	Body, Response, Stream any
}

// Parameter is a parameter in the query of a route.
type Parameter struct {
	Name, Description string
	Required          bool
}

const aRevision = "The number of a revision, or at least four digits of its ID."

var (
	ofService = Parameter{"service", "Name of the service.", true}
	eventsBy  = []Parameter{
		{"after", "Only events with a higher sequence number.", false},
		{"since", "Only at or after this time (RFC 3339).", false},
		{"node", "Router ID or name.", false},
		{"service", "Name of a service.", false},
		{"limit", "Maximum number of past events; the newest are returned.", false},
		{"follow", "true: keep streaming new events.", false},
		{"summary", "true: only failovers, moves, outages, completed starts and commands.", false},
	}
	diffBy = []Parameter{
		{"from", aRevision + " Default: the latest.", false},
		{"to", "The revision to compare it with. Default: the changes that from has made.", false},
	}
	lsdbBy = []Parameter{
		{"type", "Name of the type, or its number.", false},
		{"area", "Area, such as 0.0.0.0.", false},
		{"id", "Link-state ID, or a prefix of it that ends in a dot.", false},
		{"advertiser", "Router ID.", false},
		{"raw", "true: with the raw bytes.", false},
	}
)

// Routes returns all routes. A transport that serves them must authenticate and authorize the caller, and attach it
// with WithCaller.
func (s *Server) Routes() []Route {
	return []Route{
		{
			Pattern: "GET /v1/snapshot", Role: identity.Viewer, Handle: s.snapshot,
			Summary:  "The whole cluster as this node sees it",
			Response: api.Snapshot{},
		},
		{
			Pattern: "GET /v1/watch", Role: identity.Viewer, Handle: s.watchSnapshots,
			Summary: "The cluster status, streamed now and on every change",
			Stream:  api.Snapshot{},
		},
		{
			Pattern: "GET /v1/events", Role: identity.Viewer, Handle: s.events,
			Summary: "The events of this node, oldest first",
			Query:   eventsBy, Stream: api.Event{},
		},
		{
			Pattern: "GET /v1/past", Role: identity.Viewer, Handle: s.inspect(s.past),
			Summary: "The state at a past time, according to the journal of this node",
			Query:   []Parameter{{"at", "The time (RFC 3339).", true}}, Response: api.Past{},
		},
		{
			Pattern: "GET /v1/availability", Role: identity.Viewer, Handle: s.served,
			Summary:  "Availability of each service over 30 and 365 days, as observed by this node",
			Response: []api.Served{},
		},
		{
			Pattern: "GET /v1/periods", Role: identity.Viewer, Handle: s.periods,
			Summary: "Which node served a service, and its outages, as observed by this node; oldest first",
			Query:   []Parameter{{"service", "Name of a service.", true}}, Response: []api.Period{},
		},
		{
			Pattern: "GET /v1/about", Role: identity.Viewer, Handle: s.inspect(s.about),
			Summary:  "Versions, certificates and timers of this node",
			Response: api.About{},
		},
		{
			Pattern: "GET /v1/checks", Role: identity.Viewer, Handle: s.inspect(s.checks),
			Summary: "Recent health check results of a service on this node, newest first",
			Query:   []Parameter{ofService}, Response: []api.CheckRun{},
		},
		{
			Pattern: "GET /v1/explain", Role: identity.Viewer, Handle: s.explain,
			Summary: "Explain the placement of a service or group",
			Query:   []Parameter{{"unit", "Name of a service or group.", true}}, Response: api.Explain{},
		},
		changeRoute(s, s.do, identity.Operator, "Give a command"),
		{
			Pattern: "GET /v1/lsdb", Role: identity.Viewer, Handle: s.inspect(s.lsdb),
			Summary: "The link-state database of ospfd on this host, decoded",
			Query:   lsdbBy, Response: []api.LSA{},
		},
		{
			Pattern: "GET /v1/doctor", Role: identity.Viewer, Handle: s.inspect(s.doctor),
			Summary:  "Diagnose faults and slow settings in ospfd, zebra, BFD and the host",
			Response: []api.Check{},
		},
		{
			Pattern: "GET /v1/outputs", Role: identity.Viewer, Handle: s.inspect(s.outputs),
			Summary: "Output of the actions of a service on this node, newest first",
			Query:   []Parameter{ofService, {"primitive", "Only the output of this action.", false}}, Response: []api.Output{},
		},
		{
			Pattern: "GET /v1/status", Role: identity.Viewer, Handle: s.inspect(s.status),
			Summary: "Run the status action of a service on this node",
			Query:   []Parameter{ofService}, Response: api.Output{},
		},
		{
			Pattern: "POST /v1/what-if", Role: identity.Operator, Handle: s.whatIf, // each occupies a CPU for a while
			Summary: "Simulate a failure or command from the live state; one request at a time, 30 s at most",
			Body:    api.WhatIfQuery{}, Response: api.WhatIf{},
		},
		{
			Pattern: "GET /v1/survives", Role: identity.Operator, Handle: s.survives,
			Summary:  "Find the single failures that the cluster would not survive",
			Response: api.Survives{},
		},
		{
			Pattern: "GET /v1/quorum", Role: identity.Viewer, Handle: s.quorum,
			Summary:  "The voters, and the holders of the leases of strict services",
			Response: api.Quorum{},
		},
		changeRoute(s, s.changeVoters, identity.Administrator, "Change the voters; responds when the change has completed or failed, after 40 s at most"),
		changeRoute(s, s.fence, identity.Administrator, "Power another node off or on through its fence device"),
		changeRoute(s, s.changeMirror, identity.Administrator, "Create a mirrored disk, or repair it after replicas were lost"),
		{
			Pattern: "GET /v1/logins", Role: identity.Administrator, Handle: s.logins,
			Summary:  "Unused login tokens, and sessions of users without a certificate",
			Response: []api.Login{},
		},
		{
			Pattern: "POST /v1/logins", Role: identity.Administrator, NeedsCertificate: true, Handle: s.grant,
			Summary: "Create a single-use token to log in to the console of this node; refused to users who logged in with a token",
			Body:    api.LoginRequest{}, Response: api.LoginToken{},
		},
		{
			Pattern: "POST /v1/end-logins", Role: identity.Administrator, Handle: s.endLogins,
			Summary: "Revoke all tokens and sessions of a user",
			Body:    api.LoginEnd{}, Response: api.Reply{},
		},
		{
			Pattern: "POST /v1/drafts", Role: identity.Administrator, Handle: s.Limit(s.drafts, s.check),
			Summary: "Validate a text as conf.d/NAME.yaml of this node and show what it would change; nothing is changed",
			Body:    api.File{}, Response: api.Draft{},
		},
		{
			Pattern: "POST /v1/services", Role: identity.Administrator, Handle: s.Limit(s.drafts, s.save),
			Summary: "Save a text as conf.d/NAME.yaml of this node, and apply it",
			Body:    api.File{}, Response: api.Reply{},
		},
		{
			Pattern: "GET /v1/shared/history", Role: identity.Administrator, NeedsEdit: true, Handle: s.sharedRoute(s.sharedHistory, "limit"),
			Summary: "The revisions of the shared configuration, newest first",
			Query:   []Parameter{{"limit", "Maximum number of revisions.", false}}, Response: []api.Revision{},
		},
		{
			Pattern: "GET /v1/shared/documents", Role: identity.Administrator, NeedsEdit: true, Handle: s.sharedRoute(s.sharedDocuments, "revision"),
			Summary: "The shared definitions after a revision",
			Query:   []Parameter{{"revision", aRevision + " Default: the latest.", false}}, Response: api.Documents{},
		},
		{
			Pattern: "GET /v1/shared/diff", Role: identity.Administrator, NeedsEdit: true, Handle: s.sharedRoute(s.sharedDiff, "from", "to"),
			Summary: "Compare two revisions of the shared configuration",
			Query:   diffBy, Response: []api.DocumentDiff{},
		},
		{
			Pattern: "GET /v1/shared/backup", Role: identity.Administrator, NeedsEdit: true, Handle: s.sharedRoute(s.backup),
			Summary:  "A backup of the cluster; it contains secrets",
			Response: api.Backup{},
		},
		{
			Pattern: "POST /v1/shared/change", Role: identity.Administrator, NeedsEdit: true, MaxBody: maxSharedChange, Handle: s.sharedRoute(s.changeShared),
			Summary: "Change the definitions, members or CA of a shared cluster; responds within 50 s",
			Body:    api.SharedChange{}, Response: api.SharedResult{},
		},
	}
}

// Described returns all routes by pattern, without their handlers. The caller must not modify the result.
var Described = sync.OnceValue(func() map[string]Route {
	routes := map[string]Route{}
	for _, r := range new(Server).Routes() {
		r.Handle = nil
		routes[r.Pattern] = r
	}
	return routes
})

// RoleOf returns the minimum role for a route; identity.Nobody if there is no such route.
func RoleOf(pattern string) identity.Role { return Described()[pattern].Role }

// PatternOf returns the pattern of the route that takes a change.
func PatternOf(c api.Change) string { return "POST /" + api.Version + "/" + c.Path() }
