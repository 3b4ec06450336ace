// Package server carries out the rules of package mirror: it serves this node's copy of a mirror to
// whoever holds it, and, while this node does, its disk to programs.
package server

import (
	"errors"
	"sync"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// Replica is this node's copy of a mirror. One connection at a time writes to it.
type Replica struct {
	disk *disk.Disk
	// superseded hears of each newer epoch before its holder gets an answer: who holds the disk on
	// this node must have ended by then.
	superseded func(epoch uint64)
	// stalled also counts the Fronts that have closed while requests of theirs are on the device.
	stalled   stalls
	comparing quota

	mu      sync.Mutex // guards the following
	idle    sync.Cond  // running has come to 0
	gate    *mirror.Gate
	running int
	hangUp  func() // ends the connection that is let in
}

// NewReplica serves a disk. Boot is the identity of the host's boot.
func NewReplica(d *disk.Disk, boot string, superseded func(epoch uint64)) *Replica {
	c := &Replica{disk: d, superseded: superseded, gate: mirror.NewGate(d.Head(), boot), hangUp: func() {}}
	c.idle.L = &c.mu
	return c
}

var errStaleConnection = errors.New("a newer connection has replaced this one")

// open lets a holder in, after everything of older ones has come to the disk. HangUp is called when
// another one is let in.
func (c *Replica) open(h mirror.Hello, hangUp func()) (mirror.Welcome, error) {
	defer c.stalled.watch()()
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.gate.Open(h); err != nil {
		return mirror.Welcome{}, err
	}
	c.hangUp()
	c.hangUp = hangUp
	if h.Epoch > c.disk.Head().Epoch {
		c.mu.Unlock()
		c.superseded(h.Epoch)
		c.mu.Lock()
	}
	for c.running > 0 {
		c.idle.Wait()
	}
	if !c.gate.Admits(h) {
		return mirror.Welcome{}, errStaleConnection
	}
	if err := c.disk.Flush(); err != nil {
		c.loseCache()
		return mirror.Welcome{}, err
	}
	if err := c.saveHead(); err != nil {
		return mirror.Welcome{}, err
	}
	if err := c.growTo(h.Size); err != nil {
		return mirror.Welcome{}, err
	}
	return c.gate.Welcome(c.disk.Bitmap()), nil
}

// close lets the device go, and ends the connection, so that its holder comes to the next copy.
func (c *Replica) close() error {
	err := c.disk.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hangUp()
	return err
}

// do carries out an op of a holder that was let in. Only a Compare returns checksums.
func (c *Replica) do(h mirror.Hello, op *mirror.Op, data []byte) (sums []mirror.Sum, err error) {
	defer c.stalled.watch()()
	c.mu.Lock()
	if !c.gate.Admits(h) {
		c.mu.Unlock()
		return nil, errStaleConnection
	}
	c.running++
	c.mu.Unlock()
	switch {
	case op.Kind == mirror.Write, op.Kind == mirror.Resync && op.Durable:
		err = c.disk.WriteAt(data, op.Off, op.Durable)
	case op.Kind == mirror.Resync:
		err = c.disk.WriteSparse(data, op.Off)
	case op.Kind == mirror.Zero:
		err = c.disk.Zero(op.Off, op.Length, op.Allocate)
	case op.Kind == mirror.Compare:
		sums, err = c.compare(h, op)
	case op.Kind == mirror.Clear:
		c.disk.Clear(op.Bitmap)
	case op.Kind == mirror.Flush:
		err = c.flush()
	default:
		err = c.advance(op)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		c.gate.Completed(h, op)
	} else {
		c.gate.Failed(h, op)
	}
	if c.running--; c.running == 0 {
		c.idle.Broadcast()
	}
	return sums, err
}

func (c *Replica) compare(h mirror.Hello, op *mirror.Op) ([]mirror.Sum, error) {
	c.comparing.acquire(int(op.Length))
	defer c.comparing.release(int(op.Length))
	data := buffers.get(int(op.Length))
	defer buffers.put(data)
	if _, err := c.disk.ReadAt(data, op.Off); err != nil {
		return nil, err
	}
	return checksums(h.Key, data)
}

func (c *Replica) flush() error {
	err := c.disk.Flush()
	if err != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.loseCache()
	}
	return err
}

// loseCache follows a flush that has failed. The kernel says so only once, and the holder may never hear it.
func (c *Replica) loseCache() {
	c.gate.LoseCache()
	_ = c.saveHead() // open tries again before it lets anybody in
}

// advance flushes, and then notes in the header how far the replica has come.
func (c *Replica) advance(op *mirror.Op) error {
	if err := c.flush(); err != nil {
		return err
	}
	if op.Bitmap != nil {
		if err := c.disk.MarkAll(op.Bitmap); err != nil {
			return err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gate.Advance(op)
	return c.saveHead()
}

// saveHead goes by what is on the disk: whoever changed the head may have given up before it was there.
func (c *Replica) saveHead() error {
	if c.gate.Head() == c.disk.Head() {
		return nil
	}
	return c.disk.SaveHead(c.gate.Head())
}
