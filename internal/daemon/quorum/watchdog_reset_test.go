package quorum

import (
	"testing"

	"srr/internal/config"
	"srr/internal/daemon/subsystem/subsystemtest"
)

func TestResetIsRecordedOncePerBoot(t *testing.T) {
	var c config.Config
	c.Paths.State = t.TempDir()
	for i, start := range []struct {
		boot   byte
		events int
	}{{1, 1}, {1, 0}, {2, 1}, {2, 0}} {
		host, loop := subsystemtest.New(t, &c)
		host.Boot[0] = start.boot
		if err := recordReset(host, "/dev/watchdog"); err != nil || len(loop.Events) != start.events {
			t.Errorf("start %d: %v, events %+v", i, err, loop.Events)
		}
	}
}
