package systemd

import (
	"os"
	"path"
	"path/filepath"
	"strings"
)

// Boot maps the units that the host starts at boot to the link that causes it. It is read from the links that
// `systemctl enable` and the generators make, which costs systemd nothing.
type Boot map[string]BootLink

// BootLink is the link from a standard target to a unit, or to one that pulls it in.
type BootLink struct {
	Unit      string
	Generated bool
}

// Remedy returns the step that removes the link.
func (l BootLink) Remedy() string {
	if ext := path.Ext(l.Unit); l.Generated && (ext == ".mount" || ext == ".swap") {
		return "add noauto to the line of " + l.Unit + " in /etc/fstab, then: systemctl daemon-reload"
	}
	return "systemctl disable " + l.Unit
}

// linkDirs hold the directories TARGET.wants (systemd.unit(5)).
var linkDirs = []string{"/etc/systemd/system", "/run/systemd/system", "/run/systemd/generator", "/run/systemd/generator.late"}

// bootTargets are the standard targets that a boot reaches (bootup(7)).
var bootTargets = []string{
	"default", "graphical", "multi-user", "basic", "sysinit", "sockets", "timers", "paths",
	"local-fs", "remote-fs", "swap", "network", "network-online",
}

// ReadBoot reads the links below a root directory.
func ReadBoot(root string) Boot {
	links := readLinks(root)
	boot := Boot{}
	var add func(unit string, cause BootLink)
	add = func(unit string, cause BootLink) {
		if _, seen := boot[unit]; seen {
			return
		}
		boot[unit] = cause
		for _, l := range links[unit] {
			add(l.Unit, cause)
		}
	}
	for _, target := range bootTargets {
		for _, l := range links[target+".target"] {
			add(l.Unit, l)
		}
	}
	return boot
}

// readLinks returns the units that each unit pulls in by links.
func readLinks(root string) map[string][]BootLink {
	links := map[string][]BootLink{}
	for _, dir := range linkDirs {
		for _, name := range fileNames(filepath.Join(root, dir)) {
			ext := path.Ext(name)
			if ext != ".wants" && ext != ".requires" && ext != ".upholds" {
				continue
			}
			from := strings.TrimSuffix(name, ext)
			for _, unit := range fileNames(filepath.Join(root, dir, name)) {
				links[from] = append(links[from], BootLink{Unit: unit, Generated: strings.Contains(dir, "generator")})
			}
		}
	}
	return links
}

func fileNames(dir string) (names []string) {
	entries, _ := os.ReadDir(dir) // most of them may be missing
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// StartedAtBoot returns the link by which the boot starts the unit, under any of its names, or one of its parts.
func (a *Agent) StartedAtBoot(boot Boot) (BootLink, bool) {
	if l, found := boot[a.unit]; found {
		return l, true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, unit := range a.known {
		if l, found := boot[unit]; found {
			return l, true
		}
	}
	return BootLink{}, false
}

// DaemonUnit returns the unit of srrd, or "" if systemd has not started this process as srrd.
func DaemonUnit() string {
	if unit := ownUnit(); os.Getppid() == 1 && strings.HasPrefix(unit, "srrd") {
		return unit
	}
	return ""
}
