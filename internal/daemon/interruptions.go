package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"srr/internal/base/atomicfile"
	"srr/internal/status/interruption"
)

const (
	// saveServedGrace is how long a restart waits for a pending write. Leases run out meanwhile.
	saveServedGrace = 200 * time.Millisecond
	// servedName is the file from which srrd learns since when no server may have run.
	servedName = "served.json"
	// saveServedEvery is by how much that time may be too long after a power loss.
	saveServedEvery = time.Minute
	// compareServedEvery is how soon it follows a change. Until then, the next srrd takes a new service for a first start.
	compareServedEvery = 3 * time.Second
)

// servedFile is written without making the loop wait for the disk.
type servedFile struct {
	atomicfile.Background
	saved               interruption.Saved
	savedAt, comparedAt time.Duration
}

func (d *Daemon) openInterruptions(dir string) {
	f := &d.view.served
	f.Path = filepath.Join(dir, servedName)
	f.Log = d.log
	f.comparedAt = d.host.SinceBoot()
	var saved interruption.Saved
	b, err := os.ReadFile(f.Path)
	if err == nil {
		err = json.Unmarshal(b, &saved)
	}
	if err == nil {
		d.view.builder.RestoreInterruptions(saved, time.Now())
	} else if !errors.Is(err, fs.ErrNotExist) {
		d.log.Warn("the time before this start is missing from the timeline", "path", f.Path, "err", err)
	}
	d.closers.addContext("served services", func(ctx context.Context) error {
		if d.exit.detach {
			ctx, cancel := context.WithTimeout(ctx, saveServedGrace)
			defer cancel()
			return f.Wait(ctx)
		}
		if d.view.sequence > 0 {
			d.saveInterruptions(d.view.builder.SaveInterruptions(d.snapshot.Load()))
		}
		return f.Wait(ctx)
	})
}

// saveInterruptionsIfDue runs in the loop.
func (d *Daemon) saveInterruptionsIfDue() {
	f := &d.view.served
	now := d.host.SinceBoot()
	if now < f.comparedAt+compareServedEvery {
		return
	}
	f.comparedAt = now
	next := d.view.builder.SaveInterruptions(d.snapshot.Load())
	if f.savedAt == 0 || now >= f.savedAt+saveServedEvery || f.saved.IsOutdated(next) {
		f.savedAt = now
		d.saveInterruptions(next)
	}
}

func (d *Daemon) saveInterruptions(saved interruption.Saved) {
	d.view.served.saved = saved
	if b, err := json.Marshal(saved); err == nil { // it fails after the year 9999
		d.view.served.Put(append(b, '\n'))
	}
}
