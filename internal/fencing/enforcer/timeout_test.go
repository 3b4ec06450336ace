package enforcer

import (
	"errors"
	"net"
	"os"
	"testing"
	"time"
)

// TestWithin: a silent peer ends the exchange, and leaves no deadline on the connection.
func TestWithin(t *testing.T) {
	ours, theirs := net.Pipe()
	defer theirs.Close()
	read := func() error {
		_, err := ours.Read(make([]byte, 1))
		return err
	}
	if err := within(ours, 20*time.Millisecond, read); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a silent peer: %v", err)
	}
	go theirs.Write([]byte{1})
	if err := within(ours, time.Hour, read); err != nil {
		t.Errorf("a peer that responds: %v", err)
	}
}
