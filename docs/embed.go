// Package docs has the documents of this directory, for the console to serve.
package docs

import "embed"

// Files are the manual, and the pages on internals without the design decisions.
//
//go:embed *.md internals/*.md openapi.json
var Files embed.FS
