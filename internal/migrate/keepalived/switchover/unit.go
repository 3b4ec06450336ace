package switchover

import (
	"errors"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
)

// unit is keepalived's systemd service. The empty value stands for none, and its methods do nothing.
type unit string

// unitOf returns the unit dedicated to this process, not one that has started it among others.
func unitOf(p procEntry) unit {
	name := path.Base(p.cgroup)
	if !strings.HasSuffix(name, ".service") {
		return ""
	}
	if strings.HasPrefix(name, "keepalived") { // an init script has no main process
		return unit(name)
	}
	if main, _ := output("systemctl", "show", "--value", "--property=MainPID", name); main == strconv.Itoa(p.pid) {
		return unit(name)
	}
	return ""
}

// dropInText keeps keepalived's exit free of side effects: systemd does not restart it, runs no command that might
// remove the addresses, starts no OnFailure unit, and spares the daemons that notify scripts have started.
const dropInText = `# Written by srrd switch-over, which removes it again.
[Service]
Restart=no
ExecStop=
ExecStopPost=
SuccessExitStatus=SIGKILL
KillMode=process
`

// dropIn sorts last, so it overrides the operator's.
func (u unit) dropIn() string {
	return "/run/systemd/system/" + string(u) + ".d/zz-srr-switch-over.conf"
}

// override installs the drop-in.
func (u unit) override() error {
	if u == "" {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(u.dropIn()), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(u.dropIn(), []byte(dropInText), 0o644); err != nil {
		return err
	}
	return run("systemctl", "daemon-reload")
}

// restore undoes override.
func (u unit) restore() error {
	if u == "" {
		return nil
	}
	if err := os.Remove(u.dropIn()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	_ = os.Remove(filepath.Dir(u.dropIn())) // it may have other drop-ins
	return run("systemctl", "daemon-reload")
}

// retire stops and disables the unit of a keepalived that was killed.
func (u unit) retire() error {
	if u == "" {
		return nil
	}
	return errors.Join(run("systemctl", "stop", string(u)), run("systemctl", "disable", "--no-reload", string(u)), u.restore())
}
