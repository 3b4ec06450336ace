// Package platformtest has the facts of typical hosts, so that tests do not depend on the host that runs them.
package platformtest

import (
	"context"

	"srr/internal/platform"
	"srr/internal/platform/distro"
)

// The hosts.
var (
	Debian12 = platform.Facts{
		Distro: distro.Debian, Kernel: "6.1.0-18-amd64", CloneIntoCgroup: platform.Present, Cgroups: platform.Unified,
		Systemd: platform.Present, SystemdVersion: 252, FRR: "8.4.4", OSPFAPI: platform.Present,
	}
	Ubuntu2004 = platform.Facts{
		Distro: distro.Debian, Kernel: "5.4.0-150-generic", CloneIntoCgroup: platform.Absent, Cgroups: platform.Hybrid,
		Systemd: platform.Present, SystemdVersion: 245, FRR: "7.2.1", OSPFAPI: platform.Present,
	}
	RHEL8 = platform.Facts{
		Distro: distro.RedHat, Kernel: "4.18.0-513.el8.x86_64", CloneIntoCgroup: platform.Absent, Cgroups: platform.Legacy,
		Systemd: platform.Present, SystemdVersion: 239, FRR: "7.5.1", OSPFAPI: platform.Absent,
	}
	RHEL9 = platform.Facts{
		Distro: distro.RedHat, Kernel: "5.14.0-362.el9.x86_64", CloneIntoCgroup: platform.Present, Cgroups: platform.Unified,
		Systemd: platform.Present, SystemdVersion: 252, FRR: "8.3.1", OSPFAPI: platform.Absent,
	}
	SLES15SP5 = platform.Facts{
		Distro: distro.SUSE, Kernel: "5.14.21-150500.53-default", CloneIntoCgroup: platform.Present, Cgroups: platform.Hybrid,
		Systemd: platform.Present, SystemdVersion: 249, FRR: "8.4", OSPFAPI: platform.Present,
	}
)

// Host returns an Inspector that finds the given facts.
func Host(f platform.Facts) platform.Inspector {
	return func(context.Context, platform.Needs) platform.Facts { return f }
}
