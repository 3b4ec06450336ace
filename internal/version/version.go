// Package version reports the version of SRR.
package version

import (
	"cmp"
	_ "embed"
	"strings"
)

// file is the only place that has the version number. contrib/packages/version.sh reads it, too.
//
//go:embed VERSION
var file string

// release overrides the file, and is set by the linker: -X srr/internal/version.release=1.2.3.
var release string

// Version returns the version number, at most 32 bytes long. Different builds can have the same
// version; subprocess.Build tells them apart.
func Version() string {
	v := cmp.Or(release, strings.TrimSpace(file))
	return v[:min(32, len(v))]
}
