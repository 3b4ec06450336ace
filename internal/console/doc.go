// Package console is the web console: HTML pages and the API of package api, over TLS, for authenticated and authorized users.
//
// It runs in its own process (helper.go), to which srrd streams the newest snapshot. It requests everything else from
// srrd on the user's behalf (srrd.go, package backend).
//
// Pages are rendered on the server and work without JavaScript. A page's main content is divided into named parts
// (parts.go). While it has watchers, it is rendered again whenever the cluster changes, once for all of them, and only
// the changed parts are sent (live.go).
//
// Data from services, other nodes, routers and certificates is untrusted text: html/template escapes it, and
// unprintable characters are made visible (render.go).
//
// Each route requires a role (routes.go), which one function enforces (guard.go).
package console
