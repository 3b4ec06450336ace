package applications

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"srr/lab/machine"
)

const commandTimeout = 5 * time.Minute

// host is a Debian machine whose files survive a power cut.
type host struct {
	name     string
	address  string
	journal  string // the file that receives its journal
	hardware machine.Hardware
	machine  *machine.Machine // nil while it is off
}

func (h *host) powerOn(ctx context.Context) (err error) {
	h.machine, err = h.hardware.Boot(ctx)
	return err
}

func (h *host) powerOff() error {
	m := h.machine
	h.machine = nil
	return m.Close()
}

// close saves the journal, and frees the host.
func (h *host) close() error {
	defer h.hardware.Close()
	if h.machine == nil {
		return nil
	}
	return errors.Join(os.WriteFile(h.journal, []byte(h.machine.FullJournal()), 0o644), h.powerOff())
}

// output runs a shell script, without the caller's environment, which may name a proxy.
func (h *host) output(ctx context.Context, limit time.Duration, script string) (string, error) {
	cmd, err := h.machine.Command(ctx, "timeout", "--kill-after=1", fmt.Sprint(limit.Seconds()), "sh", "-ec", script)
	if err != nil {
		return "", err
	}
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin", "HOME=/root", "DEBIAN_FRONTEND=noninteractive"}
	out, err := cmd.CombinedOutput()
	text := strings.TrimSpace(string(out))
	if err != nil {
		return text, fmt.Errorf("on %s, %q: %w: %s", h.name, script, err, text)
	}
	return text, nil
}

// run runs a shell script, which may be empty.
func (h *host) run(ctx context.Context, script string) error {
	if script == "" {
		return nil
	}
	_, err := h.output(ctx, commandTimeout, script)
	return err
}

// install copies a file of this machine to the host.
func (h *host) install(from, to string, mode os.FileMode) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(h.machine.Path(to), data, mode)
}

// command is a shell script with its host.
type command struct {
	host   *host
	script string
}

// inOrder runs commands up to the first failure.
func inOrder(ctx context.Context, commands ...command) error {
	for _, c := range commands {
		if err := c.host.run(ctx, c.script); err != nil {
			return err
		}
	}
	return nil
}
