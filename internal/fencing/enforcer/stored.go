package enforcer

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// srrd keeps a copy of the list in its run directory, so that the deadlines survive the loss of both srrd and the
// enforcer. The copy may lag behind. That is safe: its deadlines are then too early, and a strict service that it does
// not list is killed.

const (
	storedFile = "leases.json"
	// storePause is the least time between two writes.
	storePause = 100 * time.Millisecond
)

// stored is the content of storedFile.
type stored struct {
	Boot  [16]byte // deadlines count from the boot
	Units []Unit
}

// load returns the list that an earlier srrd of this boot has stored.
func (c *Client) load() []Unit {
	var s stored
	b, err := os.ReadFile(filepath.Join(c.opt.Dir, storedFile))
	if err == nil {
		err = json.Unmarshal(b, &s)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.opt.Log.Error("the stored lease deadlines cannot be read; strict services that still run are killed", "err", err)
	}
	if err != nil || s.Boot != c.opt.Boot {
		return nil
	}
	return s.Units
}

// Revive starts an enforcer for the stored list, if Open has found none, so that no kill waits for srrd's start-up.
// Until the first Set it stops nothing before the kill deadline: srrd may still renew the lease.
func (c *Client) Revive() {
	for i := range c.unguarded {
		at := &c.unguarded[i].At
		at.Stop = at.Kill
	}
	if len(c.unguarded) > 0 {
		c.Set(c.unguarded)
	}
}

// storeSoon schedules a write of the list. It does not block.
func (c *Client) storeSoon() {
	select {
	case c.unstored <- struct{}{}:
	default:
	}
}

// keepStored writes the list after each change, and a pending change when ctx ends.
func (c *Client) keepStored(ctx context.Context) {
	for failing := false; ctx.Err() == nil || len(c.unstored) > 0; {
		select {
		case <-ctx.Done():
			continue
		case <-c.unstored:
		}
		err := c.store()
		if err != nil && !failing {
			c.opt.Log.Warn("lease deadlines cannot be stored; strict services are killed if srrd and the enforcer both end", "err", err)
		}
		failing = err != nil
		select {
		case <-ctx.Done():
		case <-time.After(storePause):
		}
	}
}

// store replaces the file. It needs no fsync, since the content is void after a reboot.
func (c *Client) store() error {
	s := stored{Boot: c.opt.Boot}
	o, _ := c.nextRequest(0)
	for i := range o.Units {
		s.Units = append(s.Units, o.Units[i].Unit)
	}
	b, err := json.Marshal(s)
	if err != nil {
		return err
	}
	path := filepath.Join(c.opt.Dir, storedFile)
	if err := os.WriteFile(path+".new", b, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}
