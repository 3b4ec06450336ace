#!/bin/sh
# vmlinux.sh VMLINUZ
#
# Prints the uncompressed kernel, which saves an emulated processor seconds at each boot. Where the
# compressed part begins: Documentation/x86/boot.rst, setup_sects, payload_offset and payload_length.
set -eu

kernel=$1
number() { od -An -t "u$2" -j "$1" -N "$2" "$kernel"; }
begins=$((($(number 497 1) + 1) * 512 + $(number 584 4) + 1))
length=$(($(number 588 4) - 4)) # the last four bytes hold the uncompressed size
case $(($(number $((begins - 1)) 1))) in
253) unpack=xz ;;
*) unpack=zstd ;;
esac
tail -c "+$begins" "$kernel" | head -c "$length" | "$unpack" -dc
