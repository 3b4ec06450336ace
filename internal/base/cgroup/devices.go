package cgroup

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
)

// devicesV1 is where systemd mounts the device controller with hybrid control groups.
const devicesV1 = Unified + "/devices"

// unitDevices is the directory of this process's systemd service in that hierarchy; empty if there is none.
var unitDevices = sync.OnceValue(func() string {
	text, _ := os.ReadFile("/proc/self/cgroup")
	for line := range strings.Lines(string(text)) {
		_, path, found := strings.Cut(strings.TrimSpace(line), ":devices:")
		if found && strings.HasSuffix(path, ".service") {
			return filepath.Join(devicesV1, path)
		}
	}
	return ""
})

// outsideDevicePolicy calls start so that its child is exempt from the DevicePolicy= of srrd's unit.
//
// With hybrid control groups that policy belongs to a version 1 hierarchy, which CLONE_INTO_CGROUP does not change.
// Version 1 places each thread separately, and a child inherits the groups of the thread that forks. That thread
// therefore moves to the unit's slice for the duration of the fork.
func outsideDevicePolicy(start func() error) error {
	unit := unitDevices()
	if unit == "" {
		return start()
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if moveThread(filepath.Dir(unit)) == nil { // otherwise start anyway: most services open no device
		defer moveThread(unit)
	}
	return start()
}

// moveThread moves the calling thread to a version 1 group.
func moveThread(dir string) error {
	return os.WriteFile(filepath.Join(dir, "tasks"), []byte("0"), 0)
}
