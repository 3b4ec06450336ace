#!/bin/sh
# check-built.sh DIRECTORY
#
# Fails unless `make build` has filled DIRECTORY after the last change of the source. Run it from the top of the
# source tree.
set -eu

remedy="run 'make build' as the owner of $PWD, then 'sudo make install'"
for file in "$1/srrd" "$1/srrctl" "$1/third-party-licenses.gz"; do
	if [ ! -f "$file" ]; then
		echo "$file does not exist: $remedy" >&2
		exit 1
	fi
done
newer=$(find go.mod cmd internal -name testdata -prune -o -type f ! -name '*_test.go' -newer "$1/srrd" -print -quit)
if [ -n "$newer" ]; then
	echo "$1/srrd is older than $newer: $remedy" >&2
	exit 1
fi
