package server

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"srr/internal/links"
	"srr/internal/mirror/disk"
)

// Question asks a node whether it could make a new copy on its device. It changes nothing there.
type Question struct {
	Service   string
	Size      int64 // of the mirror
	Overwrite bool  // what is on the device may be lost
}

// questionTime is how long a node may take to be reached, and to look at its device.
const questionTime = 10 * time.Second

// Ask returns why the device of a node cannot be used; empty: it can. After an error nobody knows.
func (q Question) Ask(ctx context.Context, id Identity, node string, at netip.AddrPort) (unfit string, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, questionTime, fmt.Errorf("no answer within %v", questionTime))
	defer cancel()
	conn, err := links.Dial(ctx, at, id.ClientTLSByName(node), Protocol)
	if err != nil {
		return "", err
	}
	raw := conn.NetConn()
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { raw.Close() })()
	var r reply
	if err = writeGreeting(conn, greeting{Question: &q}); err == nil {
		err = readGreeting(conn, &r)
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return "", context.Cause(ctx)
	case r.Error != "":
		return "", errors.New(r.Error)
	}
	return r.Unfit, err
}

// answer looks at the device of a mirror on this node.
func (p *process) answer(q *Question) reply {
	p.mu.Lock()
	u := p.units[q.Service]
	p.mu.Unlock()
	if u == nil {
		return reply{Error: "it does not have the disk configured"}
	}
	if err := u.examine(q); err != nil {
		return reply{Unfit: err.Error()}
	}
	return reply{}
}

// examine says why openCopy would not make a new copy.
func (u *unit) examine(q *Question) error {
	u.opening.Lock()
	defer u.opening.Unlock()
	u.mu.Lock()
	device := u.want.Device
	u.mu.Unlock()
	s := u.state()
	if s.Device == device && !q.Overwrite {
		return fmt.Errorf("%s has a copy of this disk on it: one that is out of date catches up by itself, and --overwrite rebuilds it", device)
	}
	room, err := s.Examine(device, q.Overwrite)
	if err != nil {
		return err
	}
	return disk.Fit(device, room, q.Size)
}
