package subprocess

import (
	"fmt"
	"runtime"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A helper has no systemd unit of its own, so it applies the equivalent of these settings itself (systemd.exec(5)):
//
//	SystemCallArchitectures=native
//	SystemCallFilter=~@clock @cpu-emulation @debug @module @mount @obsolete @privileged @raw-io @reboot @swap
//	RestrictNamespaces=yes
//	RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
//	LockPersonality=yes
//
// An attacker who compromises it then cannot reach the kernel interfaces most often used for privilege escalation. The
// filter is written by hand because libseccomp needs cgo.

// denied are the system calls of those settings that all architectures have, and some newer ones.
var denied = []uint32{
	unix.SYS_ADJTIMEX, unix.SYS_CLOCK_ADJTIME, unix.SYS_CLOCK_SETTIME, unix.SYS_SETTIMEOFDAY,
	unix.SYS_LOOKUP_DCOOKIE, unix.SYS_PERF_EVENT_OPEN, unix.SYS_PIDFD_GETFD, unix.SYS_PTRACE,
	unix.SYS_DELETE_MODULE, unix.SYS_FINIT_MODULE, unix.SYS_INIT_MODULE,
	unix.SYS_CHROOT, unix.SYS_FSCONFIG, unix.SYS_FSMOUNT, unix.SYS_FSOPEN, unix.SYS_FSPICK, unix.SYS_MOUNT, unix.SYS_MOUNT_SETATTR,
	unix.SYS_MOVE_MOUNT, unix.SYS_OPEN_TREE, unix.SYS_PIVOT_ROOT, unix.SYS_UMOUNT2,
	unix.SYS_ACCT, unix.SYS_BPF, unix.SYS_CAPSET, unix.SYS_FANOTIFY_INIT, unix.SYS_FANOTIFY_MARK, unix.SYS_FCHOWN, unix.SYS_FCHOWNAT,
	unix.SYS_OPEN_BY_HANDLE_AT, unix.SYS_QUOTACTL, unix.SYS_QUOTACTL_FD, unix.SYS_SETDOMAINNAME, unix.SYS_SETFSUID, unix.SYS_SETGROUPS,
	unix.SYS_SETHOSTNAME, unix.SYS_SETRESUID, unix.SYS_SETREUID, unix.SYS_SETUID, unix.SYS_VHANGUP,
	unix.SYS_KEXEC_LOAD, unix.SYS_REBOOT, unix.SYS_SWAPOFF, unix.SYS_SWAPON,
	unix.SYS_SETNS, unix.SYS_UNSHARE, unix.SYS_PERSONALITY,
	unix.SYS_ADD_KEY, unix.SYS_KEYCTL, unix.SYS_REQUEST_KEY, unix.SYS_IO_URING_SETUP, unix.SYS_USERFAULTFD,
}

// architectures are those that packages are built for, each with the denied system calls specific to it.
var architectures = map[string]struct {
	audit  uint32
	denied []uint32
}{
	// chown, lchown, uselib, ustat, sysfs, modify_ldt, _sysctl, iopl, ioperm, kexec_file_load
	"amd64": {unix.AUDIT_ARCH_X86_64, []uint32{92, 94, 134, 136, 139, 154, 156, 172, 173, 320}},
	"arm64": {unix.AUDIT_ARCH_AARCH64, []uint32{294}}, // kexec_file_load
}

// Offsets in struct seccomp_data; that of the first argument is for a little-endian machine.
const (
	atNumber       = 0
	atArchitecture = 4
	atFirst        = 16
)

const (
	x32        = 0x40000000 // set in the system call numbers of amd64's x32 ABI
	namespaces = unix.CLONE_NEWNS | unix.CLONE_NEWCGROUP | unix.CLONE_NEWUTS | unix.CLONE_NEWIPC | unix.CLONE_NEWUSER | unix.CLONE_NEWPID | unix.CLONE_NEWNET
)

func filter(architecture uint32, denied []uint32) []unix.SockFilter {
	load := func(offset uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset}
	}
	skip := func(test uint16, k uint32, yes, no uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | test | unix.BPF_K, K: k, Jt: yes, Jf: no}
	}
	fail := func(errno unix.Errno) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(errno)}
	}
	allow := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW}
	f := []unix.SockFilter{
		load(atArchitecture), skip(unix.BPF_JEQ, architecture, 1, 0), fail(unix.ENOSYS),
		load(atNumber), skip(unix.BPF_JSET, x32, 0, 1), fail(unix.ENOSYS),
		skip(unix.BPF_JEQ, unix.SYS_CLONE3, 0, 1), fail(unix.ENOSYS), // seccomp cannot inspect its flags, and callers fall back to clone
	}
	for _, number := range denied {
		f = append(f, skip(unix.BPF_JEQ, number, 0, 1), fail(unix.EPERM))
	}
	return append(f,
		skip(unix.BPF_JEQ, unix.SYS_CLONE, 0, 4), load(atFirst), skip(unix.BPF_JSET, namespaces, 0, 1), fail(unix.EPERM), allow,
		skip(unix.BPF_JEQ, unix.SYS_SOCKET, 0, 6), load(atFirst),
		skip(unix.BPF_JEQ, unix.AF_NETLINK, 4, 0), // the console lists the interfaces
		skip(unix.BPF_JEQ, unix.AF_UNIX, 3, 0), skip(unix.BPF_JEQ, unix.AF_INET, 2, 0), skip(unix.BPF_JEQ, unix.AF_INET6, 1, 0), fail(unix.EAFNOSUPPORT),
		allow,
	)
}

// filterSystemCalls installs the filter on all threads. Without kernel support, or on another architecture, the helper
// runs unfiltered.
func filterSystemCalls() error {
	a, known := architectures[runtime.GOARCH]
	if !known {
		return nil
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("renounce new privileges: %w", err)
	}
	f := filter(a.audit, slices.Concat(denied, a.denied))
	program := unix.SockFprog{Len: uint16(len(f)), Filter: &f[0]}
	_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(&program)))
	if errno != 0 && errno != unix.ENOSYS && errno != unix.EINVAL {
		return fmt.Errorf("filter system calls: %w", errno)
	}
	return nil
}
