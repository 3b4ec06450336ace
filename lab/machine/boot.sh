# Process 1 of a machine's namespaces: makes a root of what the host has, in
# memory, and becomes systemd. Arguments: a directory with another system that is
# taken instead, or nothing; a directory that keeps the changes to that system for
# the next boot, or nothing; and host directories that are to be seen at the same
# place. Nothing else is written to the host: the mounts end with the namespace.
#
# SRR_LAB_CGROUP_LAYOUT is hybrid or legacy for control groups v1. SRR_LAB_CGROUPS_V1
# then lists the machine's own groups in the host's hierarchies devices and systemd.
set -eu
layout=${SRR_LAB_CGROUP_LAYOUT:-unified}
for group in ${SRR_LAB_CGROUPS_V1:-}; do
	echo 0 >"$group/cgroup.procs"
done
mount --make-rprivate /
root=/mnt
mount -t tmpfs -o mode=755 machine $root
other=$1
disk=$2
shift 2
if [ -n "$other" ]; then
	store=${disk:-$root}
	mkdir -p "$store/changed" "$store/work" $root/root
	mount -t overlay -o "lowerdir=$other,upperdir=$store/changed,workdir=$store/work" machine $root/root
	root=$root/root
fi
for d in usr etc/systemd/system var/log var/lib var/tmp var/cache run tmp proc sys dev/pts dev/shm root home opt .host; do
	mkdir -p $root/$d
done
[ -n "$other" ] || ln -s /run $root/var/run

host_system() {
	# Programs: the host's, which cannot be changed from here. What a whole machine
	# starts at boot stays out of it; socket units and the bus do not.
	mount --rbind /usr $root/usr
	mount -o remount,bind,ro $root/usr
	for d in bin sbin lib lib64; do
		[ ! -L /$d ] || ln -s usr/$d $root/$d
	done
	units=$root/usr/lib/systemd
	for d in system-generators system/sysinit.target.wants system/local-fs.target.wants system/multi-user.target.wants system/timers.target.wants; do
		[ ! -d $units/$d ] || mount -t tmpfs -o ro none $units/$d
	done

	# Settings: those that programs need to run at all.
	for f in passwd group nsswitch.conf ld.so.cache ld.so.conf ld.so.conf.d alternatives dbus-1 host.conf pam.d security login.defs; do
		[ ! -e /etc/$f ] || cp -a /etc/$f $root/etc/
	done
	sed 's/:.*/:*:19000::::::/' $root/etc/passwd >$root/etc/shadow # PAM wants a line for each, none has a password
	chmod 600 $root/etc/shadow
}
[ -n "$other" ] || host_system
echo machine >$root/etc/hostname
echo '127.0.0.1 localhost machine' >$root/etc/hosts
[ -s $root/etc/machine-id ] || od -An -N16 -tx1 /dev/urandom | tr -d ' \n' >$root/etc/machine-id

mount -t proc proc $root/proc
mount -t sysfs -o ro sysfs $root/sys
cgroups=$root/sys/fs/cgroup
if [ "$layout" = unified ]; then
	mount -t cgroup2 cgroup2 $cgroups
else
	mount -t tmpfs -o mode=755 cgroups $cgroups
	mkdir $cgroups/devices $cgroups/systemd
	unshare --cgroup mount -t cgroup -o devices devices $cgroups/devices
	unshare --cgroup mount -t cgroup -o none,name=systemd systemd $cgroups/systemd
	if [ "$layout" = hybrid ]; then
		mkdir $cgroups/unified
		mount -t cgroup2 cgroup2 $cgroups/unified
	fi
	mount -o remount,ro $cgroups # or systemd mounts the host's other hierarchies
fi
mount -t tmpfs -o mode=755 run $root/run
if [ -n "$disk" ]; then
	cat /proc/sys/kernel/random/uuid >$root/run/boot_id
	mount --bind $root/run/boot_id $root/proc/sys/kernel/random/boot_id
fi
mount -t tmpfs -o mode=1777 tmp $root/tmp
mount -t tmpfs -o mode=1777 shm $root/dev/shm
for d in "$@"; do
	mkdir -p "$root$d"
	mount --rbind "$d" "$root$d"
done

for d in null zero full random urandom tty; do
	touch $root/dev/$d
	mount --bind /dev/$d $root/dev/$d
done
ln -sfn /proc/self/fd $root/dev/fd
ip link set lo up
hostname machine
cd $root
pivot_root . .host
umount -l /.host
# The new namespace is rooted at the groups of version 1 that were joined above.
exec unshare --cgroup env -i container=srr PATH=/usr/sbin:/usr/bin /lib/systemd/systemd --system
