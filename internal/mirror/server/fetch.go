package server

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/transport"
)

// fetch asks a replica for a range that the primary cannot read. It comes instead of a hello, on a
// connection of its own. Further ones may follow there, except with version 1.0.0, which closes it.
type fetch struct {
	Mirror, ID  string
	Epoch       uint64 // of the primary
	Generation  uint64 // that the replica has reached
	Off, Length int64
	Donor       bool // the primary has outdated the replica, and may not have connected to it yet
}

// refusedFetch is an error that the other node has reported.
type refusedFetch struct{ error }

// fetchTime is the timeout of a fetch from one replica, besides the tolerance.
const fetchTime = 2 * time.Second

// fetch reads from the replica of another node.
func (f *Volume) fetch(node string, p []byte, off int64, donor bool) error {
	return f.fetchWithin(fetchTime+f.settings().Tolerance, node, p, off, donor)
}

func (f *Volume) fetchWithin(timeout time.Duration, node string, p []byte, off int64, donor bool) error {
	r := f.record()
	c := r.Of(node)
	if c == nil {
		return errors.New("its replica was removed")
	}
	got, err := f.exchange(node, &fetch{r.Mirror, c.ID, f.epoch(), c.Generation, off, int64(len(p)), donor}, timeout)
	switch {
	case err != nil:
		return err
	case got.Error != "":
		return refusedFetch{errors.New(got.Error)}
	case len(got.Data) != len(p):
		return fmt.Errorf("it sent %d bytes of %d", len(got.Data), len(p))
	}
	copy(p, got.Data)
	return nil
}

// exchange sends a fetch over an idle connection or, if the other end has closed those, over a new one.
func (f *Volume) exchange(node string, q *fetch, timeout time.Duration) (got reply, err error) {
	for {
		conn := f.idle.take(node)
		reused := conn != nil
		if !reused {
			if conn, err = f.dial(f.ctx, node); err != nil {
				return got, err
			}
		}
		_ = conn.SetDeadline(time.Now().Add(timeout))
		if err = writeGreeting(conn, greeting{Fetch: q}); err == nil {
			err = readGreeting(conn, &got)
		}
		if err == nil {
			f.idle.put(node, conn)
			return got, nil
		}
		conn.Close()
		if !reused || errors.Is(err, os.ErrDeadlineExceeded) {
			return got, err
		}
	}
}

// idleConns keeps the connections of fetches, by node. They end with the Volume.
type idleConns struct {
	mu    sync.Mutex
	conns map[string][]*transport.Conn
}

func (i *idleConns) take(node string) *transport.Conn {
	i.mu.Lock()
	defer i.mu.Unlock()
	all := i.conns[node]
	if len(all) == 0 {
		return nil
	}
	i.conns[node] = all[:len(all)-1]
	return all[len(all)-1]
}

func (i *idleConns) put(node string, conn *transport.Conn) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.conns == nil {
		i.conns = map[string][]*transport.Conn{}
	}
	i.conns[node] = append(i.conns[node], conn)
}

// fetchIdleTime is how long a replica waits for the next fetch on a connection.
const fetchIdleTime = 10 * time.Second

// serveFetches serves a fetch, and those that follow it.
func (s *Listener) serveFetches(conn *transport.Conn, r io.Reader, q *fetch) error {
	for q != nil {
		if err := writeGreeting(conn, s.fetch(conn.Name, q)); err != nil {
			return err
		}
		var next greeting
		_ = conn.SetReadDeadline(time.Now().Add(fetchIdleTime))
		if readGreeting(r, &next) != nil {
			break // the primary needs no more
		}
		q = next.Fetch
	}
	return nil
}

// fetch serves a fetch of the primary.
func (s *Listener) fetch(node string, q *fetch) reply {
	c, err := s.find(q.Mirror, node)
	if err != nil {
		return reply{Error: err.Error()}
	}
	data, err := c.read(q)
	if err != nil {
		return reply{Error: err.Error()}
	}
	return reply{Data: data}
}

// read returns data only if the replica still has the identity and the state that the primary expects.
func (c *Replica) read(q *fetch) ([]byte, error) {
	if q.Length <= 0 || q.Length > maxData || q.Off < 0 || q.Off > c.disk.Head().Size-q.Length || (q.Off|q.Length)%mirror.BlockSize != 0 {
		return nil, fmt.Errorf("a read of %d bytes at %d", q.Length, q.Off)
	}
	defer c.stalled.watch()()
	data := disk.Aligned(int(q.Length))
	if _, err := c.disk.ReadAt(data, q.Off); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gate.Head().ID != q.ID || !c.gate.Supplies(q.Epoch, q.Generation, q.Donor) {
		return nil, errors.New("the replica is not up to date")
	}
	return data, nil
}
