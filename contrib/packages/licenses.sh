#!/bin/sh
# licenses.sh FILE
#
# Writes the copyright notices and licenses of Go and of every module that is linked into srrd or srrctl
# to FILE, compressed. Run it from the top of the source tree.
set -eu

go=${GO:-go}
modules=$("$go" list -buildvcs=false -deps -f '{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}' ./cmd/srrd ./cmd/srrctl)
export LC_ALL=C
{ echo "go $("$go" env GOROOT)"; echo "$modules" | sort -u; } | while read -r name dir; do
	printf '==== %s ====\n\n' "$name"
	find "$dir/" -maxdepth 1 -type f \( -iname 'licen[cs]e*' -o -iname 'copying*' -o -iname 'notice*' \) | sort | xargs -r -d '\n' cat
	echo
done | gzip -9n >"$1.$$"
mv -f "$1.$$" "$1"
