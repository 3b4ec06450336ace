// Package api defines the wire types of the daemon's HTTP API, with small accessors. Package apiserver serves them,
// package client requests them, and package diagnosis derives conclusions from them.
//
// JSON names are snake_case, times are RFC 3339, and durations are numbers of seconds with the unit in the name. Both
// sides ignore unknown fields, so that clients and daemons of different versions interoperate. States, flags and
// verdicts are strings, so that a client can print values that it does not know. Names, texts and outputs that come
// from other nodes or from services are untrusted and must be escaped before they are printed on a terminal.
package api

// Version is the first element of all paths. It changes only with an
// incompatible change of a type.
const Version = "v1"

// DefaultSocket is the default path of the daemon's control socket.
const DefaultSocket = "/run/srr/srrd.sock"
