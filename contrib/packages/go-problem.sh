#!/bin/sh
# go-problem.sh GO
#
# Prints why the program GO cannot build SRR, or nothing if it can. Run it from the top of the source tree.
set -eu

go=$1
need=$(sed -n 's/^go //p' go.mod)
remedy="SRR needs Go $need or later. Get it from https://go.dev/dl/ (docs/install.md#get-go)"

if ! command -v "$go" >/dev/null; then
	echo "$go is not in the PATH of $(id -un). $remedy"
	exit 0
fi
# Go 1.21 and later may switch to the toolchain that go.mod asks for, and then report that one.
said=$("$go" version 2>&1) || true
have=$(echo "$said" | sed -nE 's/^go version (devel )?go([0-9.]+).*/\2/p')
if [ -z "$have" ]; then
	echo "$go version failed: $said. $remedy"
elif ! printf '%s\n' "$need" "$have.0" | sort -C -V; then
	echo "$(command -v "$go") is Go $have. $remedy"
fi
