#!/bin/sh
# Prints the version for programs and packages (docs/install.md, "Versions"): VERSION if it is set, otherwise the last
# release with the time and the hash of the commit. A shallow clone has neither tags nor a count of commits.
set -eu
here=$(dirname "$0")
release=$(cat "$here/../../internal/base/version/VERSION")

if [ -n "${VERSION:-}" ]; then
	version=$VERSION
elif commit=$("$here/commit.sh"); then
	time=$(date -u -d "@${commit% *}" +%Y%m%d%H%M%S)
	# The letter makes dpkg and rpm compare every hash as text, and sorts it before "modified".
	id=$(echo "${commit#* }" | sed -E 's/^([0-9a-f]{7}).*/g\1/')
	version=$release+$time.$id
else
	version=$release+dev
fi

# The protocol has room for 32 bytes, and rpm allows no hyphen.
if ! printf '%s' "$version" | LC_ALL=C grep -qzxE '[0-9][0-9A-Za-z.+~]{0,31}'; then
	echo "invalid version \"$version\": set VERSION to a digit followed by at most 31 letters, digits, '.', '+' or '~'" >&2
	exit 1
fi
echo "$version"
