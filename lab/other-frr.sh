#!/bin/sh
# other-frr.sh SUITE COMMAND [ARGUMENT ...]
#
# Runs a command where /usr/lib/frr and vtysh are those of another release of Debian,
# such as trixie (FRR 10.3). They are fetched once, with the libraries they need, into
# build/frr-SUITE; nothing of it is installed, and only the command sees it. Needs root
# and patchelf.
set -eu

suite=$1
shift
dir=$(cd "$(dirname "$0")/.." && pwd)/build/frr-$suite

fetch() {
	new=$dir.new
	rm -rf "$dir" "$new"
	mkdir -p "$new/root"
	"$(dirname "$0")/debian.sh" "$suite" "$new" frr
	for deb in "$new"/archives/frr_*.deb "$new"/archives/lib*.deb "$new"/archives/zlib*.deb; do
		dpkg-deb -x "$deb" "$new/root"
	done

	# Libraries and loader go into the directory, to be found where it is mounted.
	mv "$new/root/usr/lib/frr" "$new/frr"
	mv "$new/root/usr/bin/vtysh" "$new/frr/"
	mkdir "$new/frr/lib"
	for from in "$new"/root/lib/*-linux-gnu "$new"/root/usr/lib/*-linux-gnu "$new"/root/usr/lib/*-linux-gnu/frr; do
		[ ! -d "$from" ] || find "$from" -maxdepth 1 -name '*.so*' ! -type d -exec cp -P {} "$new/frr/lib/" \;
	done
	loader=$(cd "$new/frr/lib" && ls ld-linux*.so.*)
	at=/usr/lib/frr/lib
	for program in zebra ospfd ospf6d bgpd bfdd staticd mgmtd watchfrr vtysh; do
		[ ! -e "$new/frr/$program" ] ||
			patchelf --set-interpreter "$at/$loader" --force-rpath --set-rpath $at "$new/frr/$program"
	done
	find "$new/frr/lib" -name 'libfrr*' -type f -exec patchelf --force-rpath --set-rpath $at {} +
	mv "$new/root/usr/share/yang" "$new/frr/" # zebra reads its models, and those of libyang
	mv "$new/frr" "$dir"
	rm -rf "$new"
	chown -R --reference="$dir/.." "$dir"
}

# What was fetched with fewer programs, or without the models, is of no use.
[ -d "$dir/yang" ] && grep -qa /usr/lib/frr/lib/ld-linux "$dir/bgpd" || fetch >&2
exec unshare --mount --propagation private sh -euc '
	mount --bind "$0" /usr/lib/frr
	mount --bind "$0/vtysh" /usr/bin/vtysh
	mount --bind "$0/yang" /usr/share/yang
	exec "$@"' "$dir" "$@"
