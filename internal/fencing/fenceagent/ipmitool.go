package fenceagent

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// fence_ipmilan passes its password to ipmitool as an argument, which every user can read until ipmitool overwrites
// it. So the agent does not get the password as an option. It is in the environment, which only root can read, and the
// agent runs this program in place of ipmitool, which adds the flag that makes ipmitool look there.

const (
	ipmitoolVariable = "SRR_FENCE_IPMITOOL" // the real ipmitool
	defaultIPMITool  = "/usr/bin/ipmitool"
)

// usesIPMITool reports whether an agent is fence_ipmilan under one of its names.
func usesIPMITool(program string) bool {
	return slices.Contains([]string{
		"fence_ipmilan", "fence_ipmilanplus", "fence_idrac", "fence_ilo3", "fence_ilo4", "fence_ilo5", "fence_imm",
	}, filepath.Base(program))
}

// exposesPassword are the options of fence_ipmilan that defeat hidePassword.
var exposesPassword = map[string]bool{"password_script": true, "passwd_script": true, "use_sudo": true, "sudo": true}

// hidePassword moves the password from the options to the environment.
func hidePassword(options []option, env []string) (rest []option, _ []string) {
	ipmitool, password := defaultIPMITool, ""
	for _, o := range options {
		switch o.key() {
		case "password", "passwd":
			password = o.unquoted()
		case "ipmitool_path":
			ipmitool = o.unquoted()
		default:
			rest = append(rest, o)
		}
	}
	if password == "" {
		return options, env
	}
	self := fmt.Sprintf("/proc/%d/exe", os.Getpid()) // valid even after an upgrade has replaced the file
	return append(rest, option{name: "ipmitool_path", value: self}), append(env, ipmitoolVariable+"="+ipmitool, "IPMITOOL_PASSWORD="+password)
}

// ExecIPMITool replaces the process with ipmitool if a fence agent has started it as such, and otherwise returns. A
// program that runs agents calls it first in main.
func ExecIPMITool() {
	ipmitool := os.Getenv(ipmitoolVariable)
	if ipmitool == "" {
		return
	}
	// The agent dies with srrd. An ipmitool that went on retrying could cut the power much later.
	runtime.LockOSThread()
	_ = unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0) // it fails only for an invalid signal
	// The flag comes last, to override the agent's empty password.
	err := syscall.Exec(ipmitool, slices.Concat([]string{ipmitool}, os.Args[1:], []string{"-E"}), os.Environ())
	fmt.Fprintf(os.Stderr, "run %s: %v\n", ipmitool, err)
	os.Exit(1)
}
