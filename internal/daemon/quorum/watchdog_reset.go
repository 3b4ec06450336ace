package quorum

import (
	"encoding/hex"
	"os"

	"srr/internal/base/atomicfile"
	"srr/internal/daemon/subsystem"
	"srr/internal/fencing/watchdog/device"
	"srr/internal/journal"
)

// resetFile is in paths.state. It has the ID of the last boot whose watchdog reset is in the history.
const resetFile = "watchdog-reset"

// checkLastReset finds out whether a device has caused this boot, the first time that the device is usable. Its driver may
// be loaded after srrd has started.
func (q *Quorum) checkLastReset(path string) {
	if q.watchdog.resetChecked == path {
		return
	}
	q.watchdog.resetChecked = path
	go func() {
		if !device.CausedBoot(path) {
			return
		}
		if err := recordReset(q.host, path); err != nil {
			q.host.Log.Warn("the watchdog has reset this node, and the history may lack or repeat that", "err", err)
		}
	}()
}

// recordReset adds the reset to the history, unless an earlier srrd of this boot has done so. It must not be called in
// the loop.
func recordReset(host subsystem.Host, path string) error {
	state, err := os.OpenRoot(host.Config().Paths.State)
	if err != nil {
		return err
	}
	defer state.Close()
	boot := hex.EncodeToString(host.Boot[:]) + "\n"
	recorded, _ := state.ReadFile(resetFile) // missing before the first reset
	if string(recorded) == boot {
		return nil
	}
	host.Log.Warn("the watchdog has reset this node", "device", path)
	host.Do(func() {
		host.Record(journal.Event{Reason: "reset by the watchdog", Detail: "the driver of " + path + " reports that it caused this boot"})
	})
	return atomicfile.WriteFile(state, resetFile, []byte(boot), 0o600)
}
