// Package apiserver serves the HTTP API whose wire types are in package api: handlers, request validation, auditing,
// concurrency limits, streams, and the owner-only unix socket.
//
// The daemon supplies the data through Backend, Inspector and several optional interfaces. The server makes no
// cluster decisions.
package apiserver
