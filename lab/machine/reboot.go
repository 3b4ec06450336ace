package machine

import (
	"context"
	"errors"
	"fmt"
	"os"
)

// Hardware is what outlasts the reboots of a machine: its files, and its network namespace with the links and addresses.
// Each boot has its own boot ID. A reboot in a PID namespace ends only the processes of that namespace.
type Hardware struct {
	Root        string   // as for BootFrom
	Disk        string   // an empty directory that receives the changes to Root
	Directories []string // as for Boot

	network *os.File
}

// Boot starts a machine. The previous one must have been closed.
func (h *Hardware) Boot(ctx context.Context) (*Machine, error) {
	m, err := boot(ctx, h)
	if err != nil || h.network != nil {
		return m, err
	}
	h.network, err = os.Open(m.Namespace())
	if err != nil {
		return nil, errors.Join(fmt.Errorf("keep the network of the machine: %w", err), m.Close())
	}
	return m, nil
}

// Close releases the network namespace.
func (h *Hardware) Close() error { return h.network.Close() }

// command returns the arguments of process 1.
func (h *Hardware) command() []string {
	var argv []string
	if h.network != nil {
		argv = []string{"nsenter", fmt.Sprintf("--net=/proc/%d/fd/%d", os.Getpid(), h.network.Fd())}
	}
	argv = append(argv, "unshare", "--cgroup", "sh", "-c", bootScript, "boot", h.Root, h.Disk)
	return append(argv, h.Directories...)
}

// Ended is closed when process 1 has ended, as it does for a reboot.
func (m *Machine) Ended() <-chan struct{} { return m.ended }
