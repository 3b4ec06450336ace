// Package backend is srrd's side of the console.
//
// The console itself, package console, is a separate, confined process: it talks to untrusted clients, renders pages from
// the newest snapshot, and holds no key, nor any user secret that srrd does not have. For everything else it sends
// requests to this package, over a private connection (wire.go) and on behalf of its client (bearer.go). The client is
// authenticated and authorized again here (auth.go, roles.go), whatever the console has decided.
package backend
