// Package version reports the version of SRR.
package version

import (
	"cmp"
	_ "embed"
	"strings"
)

// lastRelease is the number of the last release. contrib/packages/version.sh reads the file, too.
//
//go:embed VERSION
var lastRelease string

// stamp is the output of contrib/packages/version.sh. The linker sets it, so a new commit compiles no package again:
// -X srr/internal/base/version.stamp=1.2.3.
var stamp string

// Version returns the version of this build, at most 32 bytes long. A plain `go build` has no stamp, and reports the
// last release with the suffix "+dev". Different builds can have the same version; subprocess.Build tells them apart.
func Version() string {
	v := cmp.Or(stamp, strings.TrimSpace(lastRelease)+"+dev")
	return v[:min(32, len(v))]
}
