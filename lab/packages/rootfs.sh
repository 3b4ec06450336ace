#!/bin/sh
# rootfs.sh SUITE DIRECTORY
#
# Makes a fresh system of a release of Debian, with what the README installs before SRR. Needs root
# and mmdebstrap.
set -eu

suite=$1 dir=$2
# The frr of Debian 13 calls groupadd, and does not depend on passwd.
packages=passwd,systemd-sysv,dbus,iproute2,iputils-ping,frr,nftables,nginx-light,needrestart,make,procps,firewalld,ufw
[ "$(cat "$dir.packages" 2>/dev/null)" != "$packages" ] || exit 0
rm -rf --one-file-system "$dir"
mirror=$("$(dirname "$0")/../debian-mirror.sh")
mmdebstrap --quiet --mode=root --variant=apt --include=$packages "$suite" "$dir" "deb $mirror $suite main"
# The kernel is that of the host: a machine loads no modules, and the attempt would fail its boot.
ln -sf /dev/null "$dir/etc/systemd/system/systemd-modules-load.service"
# Only the test of the firewalls starts them. ufw is off until `ufw enable`.
systemctl --quiet --root="$dir" disable firewalld
echo "$packages" >"$dir.packages"
