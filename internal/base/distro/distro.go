// Package distro identifies the Linux distribution, and words remedies in its terms.
package distro

import (
	"os"
	"strings"
)

// Family is a group of distributions with the same package manager and package names.
type Family int

// The families.
const (
	Other Family = iota
	Debian
	Ubuntu
	RedHat // RHEL and its rebuilds
	Fedora
	SUSE
)

var families = map[string]Family{
	"debian": Debian, "ubuntu": Ubuntu, "rhel": RedHat, "centos": RedHat, "ol": RedHat, "fedora": Fedora,
	"suse": SUSE, "opensuse": SUSE, "sles": SUSE,
}

// Local returns the family of this host.
func Local() Family {
	for _, path := range []string{"/etc/os-release", "/usr/lib/os-release"} {
		if text, err := os.ReadFile(path); err == nil {
			return Parse(string(text))
		}
	}
	return Other
}

// Parse reads an os-release(5) file. ID_LIKE lists the closest relative first.
func Parse(osRelease string) Family {
	values := map[string]string{}
	for line := range strings.Lines(osRelease) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[key] = strings.Trim(value, `"'`)
	}
	for id := range strings.FieldsSeq(values["ID"] + " " + values["ID_LIKE"]) {
		if f, known := families[id]; known {
			return f
		}
	}
	return Other
}

// packageNames has the packages whose name differs between families, by their upstream name.
var packageNames = map[string]map[Family]string{
	"docker":           {Debian: "docker.io", Ubuntu: "docker.io", RedHat: "docker-ce", Fedora: "moby-engine"},
	"fence-agents":     {Ubuntu: "fence-agents-base or fence-agents-extra", RedHat: "fence-agents-all", Fedora: "fence-agents-all"},
	"kernel-modules":   {Debian: "linux-image-$(uname -r)", Ubuntu: "linux-modules-$(uname -r)", RedHat: "kernel-modules-$(uname -r)", Fedora: "kernel-modules-$(uname -r)", SUSE: "kernel-default"},
	"pacemaker-agents": {Debian: "pacemaker-resource-agents", Ubuntu: "pacemaker-resource-agents", RedHat: "pacemaker", Fedora: "pacemaker", SUSE: "pacemaker", Other: "pacemaker"},
	"resource-agents":  {Ubuntu: "resource-agents-base or resource-agents-extra"},
}

var installers = map[Family]string{Debian: "apt-get", Ubuntu: "apt-get", RedHat: "dnf", Fedora: "dnf", SUSE: "zypper"}

// Install tells how to install a package, which is given by its upstream name.
func (f Family) Install(name string) string {
	if own, differs := packageNames[name][f]; differs {
		name = own
	}
	advice := "install the package " + name
	if installer, known := installers[f]; known {
		advice += " with " + installer
	}
	return advice
}

// AddKernelParameter tells how to boot with a further kernel parameter.
func (f Family) AddKernelParameter(parameter string) string {
	const edit = " to GRUB_CMDLINE_LINUX in /etc/default/grub, run "
	switch f {
	case RedHat, Fedora:
		return "run grubby --update-kernel=ALL --args=" + parameter + ", and reboot"
	case Debian, Ubuntu:
		return "add " + parameter + edit + "update-grub, and reboot"
	case SUSE:
		return "add " + parameter + edit + "grub2-mkconfig -o /boot/grub2/grub.cfg, and reboot"
	}
	return "boot with the kernel parameter " + parameter
}

// SupportedRelease names the releases whose kernel and systemd are recent enough.
func (f Family) SupportedRelease() string {
	switch f {
	case Debian, Ubuntu:
		return "Debian 12, Ubuntu 22.04 or later"
	case RedHat:
		return "RHEL 9 or later, or a rebuild of it"
	case SUSE:
		return "SLES 15 SP4, openSUSE Leap 15.4 or later"
	}
	return "a current release of the distribution"
}

// InstallFRR tells where to get a recent FRR with the OSPF API.
func (f Family) InstallFRR() string {
	switch f {
	case Debian, Ubuntu:
		return "install frr from Debian 12, Ubuntu 24.04 or FRR's own repository (deb.frrouting.org) with apt-get"
	case RedHat:
		return "replace the distribution's frr with FRR's own rpm (rpm.frrouting.org) with dnf"
	case Fedora:
		return "rebuild the frr package without --disable-ospfapi, and install it with dnf"
	case SUSE:
		return "install the current frr with zypper"
	}
	return "install a current FRR that is built with --enable-ospfapi"
}
