package distro

import "testing"

// TestInstall: the advice uses the package manager and package name of the distribution in os-release.
func TestInstall(t *testing.T) {
	for _, c := range []struct{ osRelease, name, want string }{
		{"ID=debian\n", "docker", "docker.io with apt-get"},
		{"ID=ubuntu\nID_LIKE=debian\n", "nftables", "nftables with apt-get"},
		{"ID=ubuntu\nID_LIKE=debian\n", "resource-agents", "resource-agents-base or resource-agents-extra with apt-get"},
		{"ID=\"rhel\"\nID_LIKE=\"fedora\"\n", "docker", "docker-ce with dnf"},
		{"ID=\"rocky\"\nID_LIKE=\"rhel centos fedora\"\n", "fence-agents", "fence-agents-all with dnf"},
		{"VERSION_ID=41\nID=fedora\n", "docker", "moby-engine with dnf"},
		{"ID='opensuse-leap'\nID_LIKE='suse opensuse'", "kernel-modules", "kernel-default with zypper"},
		{"ID=\"sles\"\n", "fence-agents", "fence-agents with zypper"},
		{"ID=arch\n", "docker", "docker"},
		{"", "pacemaker-agents", "pacemaker"},
	} {
		if got := Parse(c.osRelease).Install(c.name); got != "install the package "+c.want {
			t.Errorf("%q: %s, want %s", c.osRelease, got, c.want)
		}
	}
}
