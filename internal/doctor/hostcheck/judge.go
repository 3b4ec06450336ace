package hostcheck

import (
	"fmt"
	"slices"
)

// minSystemd introduced RestartKillSignal=, by which srrd tells a restart from a stop.
const minSystemd = 244

// Judge compares the facts with the needs. An undetermined fact yields no finding. It is pure.
func Judge(f Facts, n Needs) Findings {
	all := Findings{judgeKernel(f, n), judgeCgroups(f), judgeSystemd(f), judgeFRR(f, n)}
	return slices.DeleteFunc(all, func(one Finding) bool { return one == Finding{} })
}

// KernelFault returns why the kernel cannot meet the needs; nil if it can.
func (f Facts) KernelFault(n Needs) error { return Findings{judgeKernel(f, n)}.Err(Broken) }

// judgeKernel never finds a fatal fault: addresses and systemd units work without clone3.
func judgeKernel(f Facts, n Needs) Finding {
	r := Finding{Name: Kernel, Found: "Linux " + f.Kernel}
	upgrade := "use Linux 5.10 or later, as in " + f.Distro.SupportedRelease()
	switch {
	case f.CloneIntoCgroup == Absent:
		r.Level, r.Remedy = Unsupported, upgrade
		r.Found += " cannot start a process in a control group (clone3), so srrd cannot run programs"
		scopes := f.Systemd == Present && f.Cgroups == Unified // systemd then moves the helpers into their control groups
		if !scopes {
			r.Found += ", strict services or mirrors"
		}
		if n.Processes || n.Helpers && !scopes {
			r.Level = Broken
		}
		if !olderThan(f.Kernel, 5, 7) {
			r.Remedy = "allow clone3 in the seccomp filter of the container or unit"
		}
	case f.Kernel == "":
		return Finding{}
	case olderThan(f.Kernel, 5, 10):
		r.Level, r.Remedy = Limited, upgrade
		r.Found += " is older than the kernels that SRR supports"
	}
	return r
}

func judgeCgroups(f Facts) Finding {
	unify := f.Distro.AddKernelParameter("systemd.unified_cgroup_hierarchy=1")
	switch {
	case f.Cgroups == UnknownLayout:
		return Finding{}
	case f.Cgroups == Legacy && f.Systemd == Present:
		return Finding{Cgroups, Fatal, "this host has only control groups v1, and srrd needs v2", unify}
	case f.Cgroups == Legacy:
		return Finding{Cgroups, Fatal, "control groups v2 are not mounted, and srrd needs them", "mount a file system of type cgroup2 on an empty directory, such as /sys/fs/cgroup/unified"}
	case f.Cgroups == Hybrid && f.Systemd == Present:
		return Finding{Cgroups, Limited, "this host has hybrid control groups, so services get no systemd scopes, and share the resource limits of srrd.service", unify}
	}
	return Finding{Name: Cgroups, Found: "version 2"}
}

func judgeSystemd(f Facts) Finding {
	r := Finding{Name: Systemd, Found: fmt.Sprintf("systemd %d", f.SystemdVersion)}
	switch {
	case f.Systemd == Absent:
		r.Found = "not running; another supervisor must restart srrd"
	case f.SystemdVersion == 0:
		return Finding{}
	case f.SystemdVersion < minSystemd:
		r.Level, r.Remedy = Unsupported, fmt.Sprintf("use systemd %d or later, as in %s", minSystemd, f.Distro.SupportedRelease())
		r.Found += " ignores RestartKillSignal=, so every restart or upgrade of srrd moves all services"
	}
	return r
}

func judgeFRR(f Facts, n Needs) Finding {
	r := Finding{Name: FRR, Found: "FRR " + f.FRR}
	remedy := f.Distro.InstallFRR() + " and restart it, or use a cluster with peers, which needs no ospfd (docs/frr.md)"
	switch {
	case !n.OSPF || f.FRR == "":
		return Finding{}
	case f.OSPFAPI == Absent:
		r.Level, r.Remedy = Broken, remedy
		r.Found += " is built without the OSPF API, which srrd needs, and its ospfd exits if it is given -a"
	case olderThan(f.FRR, 8, 4):
		r.Level, r.Remedy = Unsupported, remedy
		r.Found += " is too old: srrd needs the OSPF API of 8.4 or later"
	}
	return r
}

// olderThan compares the first two numbers of a version. One that cannot be parsed is not older.
func olderThan(version string, major, minor int) bool {
	var hasMajor, hasMinor int
	_, err := fmt.Sscanf(version, "%d.%d", &hasMajor, &hasMinor)
	return err == nil && (hasMajor < major || hasMajor == major && hasMinor < minor)
}
