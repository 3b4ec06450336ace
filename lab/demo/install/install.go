// Package install installs the missing distribution packages that the demonstration and the benchmarks need.
package install

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// file maps each package to an executable that shows that it is installed.
var file = map[string]string{
	"frr": "/usr/lib/frr/ospfd", "nginx-light": "nginx", "iproute2": "ip", "nftables": "nft", "make": "make",
	"keepalived": "keepalived", "corosync": "corosync", "pacemaker": "pacemakerd", "resource-agents": "/usr/lib/ocf/resource.d/heartbeat/IPaddr2",
	"pacemaker-cli-utils": "crm_mon", "util-linux": "nsenter", "unbound": "/usr/sbin/unbound",
}

// policy keeps packages from starting daemons while they are installed, see
// invoke-rc.d(8).
const policy = "/usr/sbin/policy-rc.d"

// Packages installs the missing packages, and logs that. Their daemons are neither started nor, under systemd, enabled
// at boot.
func Packages(ctx context.Context, log io.Writer, packages ...string) error {
	var missing []string
	for _, p := range packages {
		if _, err := exec.LookPath(file[p]); err != nil {
			missing = append(missing, p)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	if _, err := exec.LookPath("apt-get"); err != nil {
		return fmt.Errorf("install packages: missing: %s; install them with this system's tools", strings.Join(missing, " "))
	}
	fmt.Fprintf(log, "Installing missing packages: apt-get install %s\n", strings.Join(missing, " "))
	done, err := holdDaemons()
	if err != nil {
		return err
	}
	defer done()
	args := append([]string{"install", "-y", "-q", "--no-install-recommends"}, missing...)
	if err := aptGet(ctx, args...); err != nil {
		// The package lists may be stale or missing.
		if err := aptGet(ctx, "update", "-q"); err != nil {
			return err
		}
		if err := aptGet(ctx, args...); err != nil {
			return err
		}
	}
	disable(ctx, log, missing)
	return nil
}

// aptGet runs apt-get to completion: an interrupted dpkg needs manual repair.
func aptGet(ctx context.Context, args ...string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	cmd := exec.Command("apt-get", args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C must not reach apt-get
	cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("run apt-get %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}

// policyHeader begins the policy that this package writes. It applies only while its process lives, so one left by a
// killed process blocks no daemon.
const policyHeader = "#!/bin/sh\n# Made by srr-lab while it installs packages; may be removed when it does not run.\n"

// holdDaemons installs a policy that starts no daemon, unless the machine has a policy.
func holdDaemons() (done func(), err error) {
	if b, err := os.ReadFile(policy); err == nil && strings.HasPrefix(string(b), policyHeader) {
		_ = os.Remove(policy)
	}
	f, err := os.OpenFile(policy, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o755)
	if errors.Is(err, os.ErrExist) {
		return func() {}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("keep packages from starting daemons: %w", err)
	}
	_, err = fmt.Fprintf(f, "%s[ ! -e /proc/%d ] || exit 101\n", policyHeader, os.Getpid())
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("keep packages from starting daemons: %w", err)
	}
	return func() { _ = os.Remove(policy) }, nil
}

// disable keeps the units that came with the packages from starting at boot.
func disable(ctx context.Context, log io.Writer, packages []string) {
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return
	}
	for _, p := range packages {
		unit := strings.TrimSuffix(p, "-light") + ".service"
		if exec.CommandContext(ctx, "systemctl", "disable", "-q", unit).Run() == nil {
			fmt.Fprintf(log, "Installed %s; its unit %s is not enabled at boot\n", p, unit)
		}
	}
}
