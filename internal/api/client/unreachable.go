package client

import (
	"errors"
	"syscall"
)

// Unreachable is the error if no daemon responds at the socket.
type Unreachable struct {
	Socket string
	Cause  error
}

func (e *Unreachable) Error() string {
	switch {
	case errors.Is(e.Cause, syscall.ENOENT), errors.Is(e.Cause, syscall.ECONNREFUSED):
		return "srrd is not running (nothing is listening at " + e.Socket + ")"
	case errors.Is(e.Cause, syscall.EACCES):
		return "not allowed to open " + e.Socket + ": only the user that runs srrd has access"
	}
	return "srrd does not answer at " + e.Socket + ": " + e.Cause.Error()
}

// Advice returns the remedy.
func (e *Unreachable) Advice() string {
	switch {
	case errors.Is(e.Cause, syscall.ENOENT), errors.Is(e.Cause, syscall.ECONNREFUSED):
		return "systemctl start srrd; if it listens on another socket: --socket PATH"
	case errors.Is(e.Cause, syscall.EACCES):
		return "run the command as root (sudo)"
	}
	return "systemctl status srrd; journalctl -u srrd"
}

func (e *Unreachable) Unwrap() error { return e.Cause }

// unreachable wraps a connection error according to the kind of transport.
func (c *Client) unreachable(cause error) error {
	if c.socket == "" {
		return noConsole(c.base.Host, cause)
	}
	return &Unreachable{c.socket, cause}
}
