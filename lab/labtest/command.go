package labtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"srr/lab"
)

// SrrctlCommand returns an srrctl command that runs outside the lab and connects to the socket of a host.
func SrrctlCommand(ctx context.Context, l *lab.Lab, host string, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, Built("srrctl"), append([]string{"--socket", l.Path(host, "run/srr/srrd.sock")}, args...)...)
}

// Srrctl runs [SrrctlCommand], and returns its combined output and its exit code.
func (f *Fixture) Srrctl(host string, args ...string) (string, int) {
	f.Helper()
	cmd := SrrctlCommand(f.Ctx, f.Lab, host, args...)
	out, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		f.Must(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// ExpectSrrctl ends the test unless Srrctl exits with code and prints text. It returns the output.
func (f *Fixture) ExpectSrrctl(host string, code int, text string, args ...string) string {
	f.Helper()
	out, got := f.Srrctl(host, args...)
	if got != code || !strings.Contains(out, text) {
		f.Fatalf("srrctl %s on %s: exit %d, want %d and %q:\n%s", strings.Join(args, " "), host, got, code, text, out)
	}
	return out
}

// AwaitSrrctl repeats Srrctl until it prints text.
func (f *Fixture) AwaitSrrctl(host, text string, args ...string) {
	f.Helper()
	f.awaitOutput(host, strings.Join(args, " "), text, func() string {
		out, _ := f.Srrctl(host, args...)
		return out
	})
}

// Exec runs a command inside a node, and returns its output. The command must succeed.
func (f *Fixture) Exec(node string, argv ...string) string {
	f.Helper()
	out, err := f.Lab.Exec(f.Ctx, node, argv...)
	f.Must(err)
	return out
}

// NodeOutput runs a program of the build directory inside a node, and returns its combined output, whatever its exit code.
func (f *Fixture) NodeOutput(node, program string, args ...string) string {
	f.Helper()
	cmd, err := f.Lab.Command(f.Ctx, node, append([]string{Built(program)}, args...)...)
	f.Must(err)
	out, _ := cmd.CombinedOutput()
	return string(out)
}

// NodeSrrctl is NodeOutput for srrctl. The command is split at spaces.
func (f *Fixture) NodeSrrctl(host, command string) string {
	f.Helper()
	return f.NodeOutput(host, "srrctl", strings.Fields(command)...)
}

// AwaitNodeSrrctl repeats NodeSrrctl until it prints text.
func (f *Fixture) AwaitNodeSrrctl(host, command, text string) {
	f.Helper()
	f.awaitOutput(host, command, text, func() string { return f.NodeSrrctl(host, command) })
}

func (f *Fixture) awaitOutput(host, command, text string, run func() string) {
	f.Helper()
	f.Retry(fmt.Sprintf("%q from srrctl %s on %s", text, command, host), func() error {
		if out := run(); !strings.Contains(out, text) {
			return fmt.Errorf("it prints:\n%s", out)
		}
		return nil
	})
}

// Released returns the path of srrd of a released commit. `make lab-released` builds it once for all packages.
func (f *Fixture) Released(commit string) string {
	f.Helper()
	program := Built("released-"+commit, "build", "srrd")
	if _, err := os.Stat(program); err != nil {
		f.Fatalf("%v; run: make lab-released", err)
	}
	return program
}
