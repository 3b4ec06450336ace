package main

import "srr/internal/api"

// path is one route of the API.
type path struct {
	summary string
	query   []parameter
	body    any // type of the request
	answer  any // type of the response
	stream  any // type of each message, if it is a stream
}

type parameter struct {
	name, description string
	required          bool
}

const aRevision = "The number of a revision, or at least four digits of its ID."

var (
	ofService = parameter{"service", "Name of the service.", true}
	eventsBy  = []parameter{
		{"after", "Only events with a higher sequence number.", false},
		{"since", "Only at or after this time (RFC 3339).", false},
		{"node", "Router ID or name.", false},
		{"service", "Name of a service.", false},
		{"limit", "Maximum number of past events; the newest are returned.", false},
		{"follow", "true: keep streaming new events.", false},
	}
	diffBy = []parameter{
		{"from", aRevision + " Default: the latest.", false},
		{"to", "The revision to compare it with. Default: the changes that from has made.", false},
	}
	lsdbBy = []parameter{
		{"type", "Name of the type, or its number.", false},
		{"area", "Area, such as 0.0.0.0.", false},
		{"id", "Link-state ID, or a prefix of it that ends in a dot.", false},
		{"advertiser", "Router ID.", false},
		{"raw", "true: with the raw bytes.", false},
	}
)

// paths describes the routes. A test compares it with the served ones.
var paths = map[string]path{
	"GET /v1/snapshot":     {summary: "The whole cluster as this node sees it", answer: api.Snapshot{}},
	"GET /v1/watch":        {summary: "The cluster status, streamed now and on every change", stream: api.Snapshot{}},
	"GET /v1/events":       {summary: "The events of this node, oldest first", query: eventsBy, stream: api.Event{}},
	"GET /v1/past":         {summary: "The state at a past time, according to the journal of this node", query: []parameter{{"at", "The time (RFC 3339).", true}}, answer: api.Past{}},
	"GET /v1/availability": {summary: "Availability of each service over 30 and 365 days, as observed by this node", answer: []api.Served{}},
	"GET /v1/about":        {summary: "Versions, certificates and timers of this node", answer: api.About{}},
	"GET /v1/explain":      {summary: "Explain the placement of a service or group", query: []parameter{{"unit", "Name of a service or group.", true}}, answer: api.Explain{}},
	"POST /v1/commands":    {summary: "Give a command", body: api.Request{}, answer: api.Reply{}},
	"POST /v1/what-if":     {summary: "Simulate a failure or command from the live state; one request at a time, 30 s at most", body: api.WhatIfQuery{}, answer: api.WhatIf{}},
	"GET /v1/survives":     {summary: "Find the single failures that the cluster would not survive", answer: api.Survives{}},
	"GET /v1/lsdb":         {summary: "The link-state database of ospfd on this host, decoded", query: lsdbBy, answer: []api.LSA{}},
	"GET /v1/doctor":       {summary: "Diagnose faults and slow settings in ospfd, zebra, BFD and the host", answer: []api.Check{}},
	"GET /v1/outputs":      {summary: "Output of the actions of a service on this node, newest first", query: []parameter{ofService, {"primitive", "Only the output of this action.", false}}, answer: []api.Output{}},
	"GET /v1/logins":       {summary: "Unused login tokens, and sessions of users without a certificate", answer: []api.Login{}},
	"POST /v1/logins":      {summary: "Create a single-use token to log in to the console of this node; refused to users who logged in with a token", body: api.LoginRequest{}, answer: api.LoginToken{}},
	"POST /v1/end-logins":  {summary: "Revoke all tokens and sessions of a user", body: api.LoginEnd{}, answer: api.Reply{}},
	"POST /v1/drafts":      {summary: "Validate a text as conf.d/NAME.yaml of this node and show what it would change; nothing is changed", body: api.File{}, answer: api.Draft{}},
	"POST /v1/services":    {summary: "Save a text as conf.d/NAME.yaml of this node, and apply it", body: api.File{}, answer: api.Reply{}},
	"GET /v1/quorum":       {summary: "The voters, and the holders of the leases of strict services", answer: api.Quorum{}},
	"POST /v1/fence":       {summary: "Power another node off or on through its fence device", body: api.FenceRequest{}, answer: api.Reply{}},
	"POST /v1/mirrors":     {summary: "Create a mirrored disk, or repair it after replicas were lost", body: api.MirrorChange{}, answer: api.Reply{}},
	"POST /v1/quorum":      {summary: "Change the voters; responds when the change has completed or failed, after 40 s at most", body: api.VoterChange{}, answer: api.Reply{}},
	"GET /v1/checks":       {summary: "Recent health check results of a service on this node, newest first", query: []parameter{ofService}, answer: []api.CheckRun{}},
	"GET /v1/status":       {summary: "Run the status action of a service on this node", query: []parameter{ofService}, answer: api.Output{}},

	"GET /v1/shared/history":   {summary: "The revisions of the shared configuration, newest first", query: []parameter{{"limit", "Maximum number of revisions.", false}}, answer: []api.Revision{}},
	"GET /v1/shared/documents": {summary: "The shared definitions after a revision", query: []parameter{{"revision", aRevision + " Default: the latest.", false}}, answer: api.Documents{}},
	"GET /v1/shared/diff":      {summary: "Compare two revisions of the shared configuration", query: diffBy, answer: []api.DocumentDiff{}},
	"GET /v1/shared/backup":    {summary: "A backup of the cluster; it contains secrets", answer: api.Backup{}},
	"POST /v1/shared/change":   {summary: "Change the definitions, members or CA of a shared cluster; responds within 50 s", body: api.SharedChange{}, answer: api.SharedResult{}},
}
