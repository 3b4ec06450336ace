package network

import (
	"errors"
	"testing"

	"srr/internal/config"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/medium"
)

// TestPeerPortAlarm: beside OSPF the medium stays up without the peer port, so that has an alarm of its own.
func TestPeerPortAlarm(t *testing.T) {
	host, _ := subsystemtest.New(t, &config.Config{})
	b := &bothMedia{n: &Network{host: host}}
	b.reportListener(medium.Down{Err: errors.New("listen: address already in use")})
	if alarms := b.n.alarms.List(); len(alarms) != 1 {
		t.Errorf("the alarms without the port are %v, want one", alarms)
	}
	b.reportListener(medium.Up{})
	if alarms := b.n.alarms.List(); len(alarms) != 0 {
		t.Errorf("the alarms with the port are %v, want none", alarms)
	}
}
