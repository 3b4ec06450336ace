#!/bin/sh
# Prints the commit of this source tree: its time in seconds since 1970, and its hash, or "modified" if
# tracked files differ from it. It needs a clone, which may be shallow, or an archive made by git archive.
set -eu
cd "$(dirname "$0")/../.."

if grep -xE '[0-9]+ [0-9a-f]+' internal/base/version/COMMIT; then
	exit 0
fi
# Without this check, git would report the commit of an enclosing repository.
if [ ! -e .git ]; then
	echo "the commit of $PWD is unknown: use a git clone, or an archive made by git archive" >&2
	exit 1
fi
commit=$(git log -1 --no-show-signature --format='%ct %H')
changes=$(git --no-optional-locks status --porcelain --untracked-files=no)
[ -z "$changes" ] || commit="${commit% *} modified"
echo "$commit"
