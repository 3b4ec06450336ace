package notify

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"srr/internal/base/cgroup"
	"srr/internal/base/safepath"
)

// Command is a sink that runs a program, without a shell. The program gets the message as JSON on its standard input,
// and a summary in its environment. It runs as root in its own process group, which is killed on timeout or when the
// program exits.
type Command struct {
	Argv []string // Argv[0] is an absolute path of a program that only root can change
}

// commandPath is the PATH of the program.
const commandPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// maxResponse bounds the retained output or response of a sink, in bytes.
const maxResponse = 4 << 10

// Send runs the program and waits for its end.
func (c *Command) Send(ctx context.Context, m Message) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	if err := safepath.Program(c.Argv[0]); err != nil {
		return "", err
	}
	text, err := json.Marshal(m)
	if err != nil {
		return "", permanent(fmt.Errorf("encode the message: %w", err))
	}
	var out head
	cmd := exec.CommandContext(ctx, c.Argv[0], c.Argv[1:]...)
	cmd.Dir, cmd.Env = "/", environment(&m)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(append(text, '\n')), &out, &out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	kill := func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.Cancel = kill
	cmd.WaitDelay = time.Second // for leftover children that hold the streams open
	if err := cgroup.Start(cmd); err != nil {
		return "", fmt.Errorf("run %s: %w", c.Argv[0], err)
	}
	err = cmd.Wait()
	_ = kill() // the group is already gone, unless children are left
	switch {
	case ctx.Err() != nil:
		return "", fmt.Errorf("run %s: it was killed: %w", c.Argv[0], ctx.Err())
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		return "", fmt.Errorf("run %s: %w: %s", c.Argv[0], err, cmp.Or(clean(out.String()), "no output"))
	}
	return strings.TrimSpace("exit status 0 " + clean(out.String())), nil
}

// environment returns the program's whole environment. The summary is the only untrusted text, and its shell
// metacharacters are replaced.
func environment(m *Message) []string {
	return []string{
		"PATH=" + commandPath, "LANG=C.UTF-8", "HOME=/",
		"SRR_EVENT=" + string(m.Worst()),
		"SRR_SUMMARY=" + shellSafe(m.Summary()),
		"SRR_NOTICES=" + strconv.Itoa(len(m.Notices)),
		"SRR_CLUSTER=" + shellSafe(m.Cluster),
		"SRR_NODE=" + shellSafe(m.Node),
		"SRR_ROUTER_ID=" + m.ID,
	}
}

func shellSafe(s string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune(" .,:/_-+@=", r) {
			return r
		}
		return '_'
	}, s)
}

// head keeps the first maxResponse bytes written to it. It embeds no bytes.Buffer, whose ReadFrom would let io.Copy
// bypass Write.
type head struct{ strings.Builder }

func (h *head) Write(p []byte) (int, error) {
	if room := maxResponse - h.Len(); room > 0 {
		h.Builder.Write(p[:min(room, len(p))])
	}
	return len(p), nil
}
