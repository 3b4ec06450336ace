package host

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"srr/internal/node"
)

// DiskMode is how the disk with the state file behaves.
type DiskMode uint8

// The modes.
const (
	DiskGood  DiskMode = iota
	DiskSlow           // each write takes a second or two
	DiskFull           // no write succeeds
	DiskHangs          // no write returns
	DiskLies           // acknowledges writes, but loses them in a power failure
)

// diskModes are their names in scenarios.
var diskModes = map[string]DiskMode{
	"good": DiskGood, "slow": DiskSlow, "full": DiskFull, "hangs": DiskHangs, "lies": DiskLies,
}

var errFull = errors.New("no space left on device")

// disk models journal.Store: it persists values and retries failed writes.
type disk struct {
	mode   DiskMode
	values map[string]json.RawMessage // the content that a reader sees
	synced map[string]json.RawMessage // the content that survives a power failure; nil: values
	// lines model the file: a snapshot from the last rewrite, then one line per write. Empty: the file has one line, or
	// does not exist.
	lines   []map[string]json.RawMessage
	waiting map[string]json.RawMessage // not written yet
	writing bool
	failed  bool // the last write failed
}

// Writes reports whether the disk accepts writes.
func (h *Host) Writes() bool { return h.disk.mode != DiskFull && h.disk.mode != DiskHangs }

// put writes values for the running daemon, and takes ownership of the map.
func (h *Host) put(values map[string]json.RawMessage) {
	d := &h.disk
	if len(d.waiting) == 0 {
		d.waiting = values
	} else {
		maps.Copy(d.waiting, values)
	}
	h.write()
}

// retryWrite is how soon a failed write is tried again.
const retryWrite = time.Second

func (h *Host) write() {
	d, daemon := &h.disk, h.daemon
	if d.writing || len(d.waiting) == 0 {
		return
	}
	d.writing = true
	took := h.env.between(500*time.Microsecond, 5*time.Millisecond)
	switch d.mode {
	case DiskSlow:
		took = h.env.between(500*time.Millisecond, 3*time.Second)
	case DiskFull, DiskHangs:
		took = retryWrite
	}
	h.after(took, func() {
		if h.daemon != daemon {
			return // the process ended with the write
		}
		d.writing = false
		if d.mode == DiskFull || d.mode == DiskHangs {
			if d.mode == DiskFull && !d.failed {
				d.failed = true
				daemon.send(node.Durable{Err: errFull})
			}
			h.write()
			return
		}
		if d.failed {
			d.failed = false
			daemon.send(node.Durable{})
		}
		h.written()
		daemon.durable()
	})
}

func (h *Host) written() {
	d := &h.disk
	switch {
	case d.mode != DiskLies:
		d.synced = nil
	case d.synced == nil:
		d.synced = maps.Clone(d.values)
	}
	d.add(d.waiting)
	d.waiting = nil
}

// rewriteAfter is after how many lines the file is written anew.
const rewriteAfter = 16

// add appends a line, or rewrites the file.
func (d *disk) add(line map[string]json.RawMessage) {
	d.read(line)
	if n := len(d.lines); n == 0 || n == rewriteAfter {
		line, d.lines = maps.Clone(d.values), nil
	}
	d.lines = append(d.lines, line)
}

// damage makes a line unreadable: its keys revert to their earlier values, or disappear.
func (d *disk) damage(line int) {
	if len(d.lines) > 0 {
		d.lines = slices.Delete(d.lines, line, line+1)
	}
	d.values = map[string]json.RawMessage{}
	for _, l := range d.lines {
		d.read(l)
	}
	d.synced = nil
}

// read applies a line. A key without a value is deleted.
func (d *disk) read(line map[string]json.RawMessage) {
	for key, value := range line {
		if value == nil {
			delete(d.values, key)
		} else {
			d.values[key] = value
		}
	}
}

// Damage corrupts a line of the state file (E49). As in internal/journal, the other lines stay valid. A running srrd
// does not notice.
func (h *Host) Damage() { h.disk.damage(h.env.Random.IntN(max(1, len(h.disk.lines)))) }

// Wipe deletes the state file. A running srrd does not notice.
func (h *Host) Wipe() {
	h.disk.values, h.disk.synced, h.disk.lines = map[string]json.RawMessage{}, nil, nil
}

// lose discards pending writes when the process exits or the power fails.
func (d *disk) lose(power bool) {
	d.waiting = nil
	d.writing, d.failed = false, false
	if power && d.synced != nil {
		d.values, d.lines = d.synced, nil
	}
	if power {
		d.synced = nil
	}
}
