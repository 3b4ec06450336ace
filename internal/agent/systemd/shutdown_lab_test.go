//go:build lab

package systemd

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/godbus/dbus/v5"
)

// TestAwaitShutdownReconnects: systemd takes long to re-execute itself, and nobody else uses the connection.
func TestAwaitShutdownReconnects(t *testing.T) {
	var away, redialled atomic.Bool
	bus, err := ConnectTo(func(changed func(string)) (*dbus.Conn, error) {
		if away.Load() {
			return nil, errors.New("connection refused")
		}
		redialled.Store(true)
		return DialHost(changed)
	}, "")
	if err != nil {
		t.Fatal(err)
	}
	defer bus.Close()
	away.Store(true)
	redialled.Store(false)
	bus.Close()
	time.Sleep(100 * time.Millisecond) // for the wakeups that the loss causes
	go func() { _ = bus.AwaitShutdown(t.Context()) }()
	time.Sleep(reconnectTimeout + 300*time.Millisecond)
	away.Store(false)
	eventually(t, "it does not connect again, and would miss a shutdown", redialled.Load)
}
