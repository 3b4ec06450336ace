package vty

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
)

// maxCommand bounds a line; FRR's own input buffer is larger.
const maxCommand = 2048

// The status bytes of FRR (lib/command.h) that are no refusal. A warning is
// printed output of a command that worked.
const (
	statusSuccess       = 0
	statusWarning       = 1
	statusSuccessDaemon = 10
)

var statusText = map[byte]string{
	2: "unknown command", 3: "ambiguous command", 4: "incomplete command", 5: "too many arguments",
	6: "nothing to execute", 12: "suspended", 13: "configuration refused", 14: "not this instance", 16: "no such daemon",
}

// CommandError is a command that the daemon refused.
type CommandError struct {
	Daemon, Command string
	Status          byte
	Output          string // what it printed, at most 400 bytes
}

func refusal(daemon, command string, status byte, out []byte) error {
	return &CommandError{Daemon: daemon, Command: command, Status: status, Output: string(out[:min(len(out), 400)])}
}

// Error names the daemon, the command and FRR's message.
func (e *CommandError) Error() string {
	text := statusText[e.Status]
	if text == "" {
		text = fmt.Sprintf("status %d", e.Status)
	}
	if e.Output != "" {
		text = strings.Join(strings.Fields(e.Output), " ")
	}
	return fmt.Sprintf("run %q on %s: %s", e.Command, e.Daemon, text)
}

// ErrTooLong is an answer that exceeds Options.MaxOutput.
var ErrTooLong = errors.New("answer is too long")

// check rejects input that would be more than one command.
func check(command string) error {
	if len(command) > maxCommand {
		return fmt.Errorf("send vty command: longer than %d bytes", maxCommand)
	}
	if strings.TrimSpace(command) == "" {
		return errors.New("send vty command: empty")
	}
	for _, r := range command {
		if r < ' ' || r == 0x7f {
			return fmt.Errorf("send vty command %q: control character", command)
		}
	}
	return nil
}

// session is one connection; commands run one after the other.
type session struct {
	conn   net.Conn
	ctx    context.Context
	cancel context.CancelFunc
	stop   func() bool
	daemon string
	limit  int
	unread []byte // of the answers
}

func newSession(ctx context.Context, conn net.Conn, daemon string, limit int) *session {
	s := &session{conn: conn, ctx: ctx, cancel: func() {}, daemon: daemon, limit: limit}
	s.stop = context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	return s
}

func (s *session) close() {
	s.stop()
	s.cancel()
	_ = s.conn.Close()
}

// run sends commands in one go, and returns what the last one prints. The daemon runs all of them,
// also behind one that it refuses: the error is that of the first.
func (s *session) run(commands ...string) (out []byte, refused error) {
	var all []byte
	for _, command := range commands {
		if err := check(command); err != nil {
			return nil, err
		}
		all = append(append(all, command...), 0)
	}
	if _, err := s.conn.Write(all); err != nil {
		return nil, s.fail(commands[0], err)
	}
	for _, command := range commands {
		printed, status, err := s.answer()
		if err != nil {
			return nil, cmp.Or(refused, s.fail(command, err))
		}
		out = printed
		if refused == nil && status != statusSuccess && status != statusWarning && status != statusSuccessDaemon {
			refused = refusal(s.daemon, command, status, out)
		}
	}
	if refused != nil {
		return nil, refused
	}
	return out, nil
}

// trailer and a status byte end each answer.
var trailer = []byte{0, 0, 0}

// answer reads to the next trailer.
func (s *session) answer() (out []byte, status byte, err error) {
	for from := 0; ; {
		b := s.unread
		if k := bytes.Index(b[from:], trailer); k >= 0 && from+k+len(trailer) < len(b) {
			end := from + k
			s.unread = b[end+len(trailer)+1:]
			return b[:end:end], b[end+len(trailer)], nil
		}
		switch {
		case len(b) > s.limit:
			return nil, 0, ErrTooLong
		case err != nil:
			return nil, 0, err
		}
		from = max(len(b)-len(trailer), 0)
		b = slices.Grow(b, max(len(b), 1024)) // most answers are a few lines
		var n int
		n, err = s.conn.Read(b[len(b):cap(b)])
		s.unread = b[:len(b)+n]
	}
}

func (s *session) fail(command string, err error) error {
	if ended := s.ctx.Err(); ended != nil {
		err = ended
	}
	return fmt.Errorf("run %q on %s: %w", command, s.daemon, err)
}
