package vty

import (
	"context"
	"net"
)

// Section is a session that stays inside one section of a daemon's configuration, such as an entry of a route-map. A
// line typed there costs the daemon a sixth of what a new session does. It takes no lock, and does not survive a
// restart of the daemon. Not safe for concurrent use.
type Section struct {
	conn   net.Conn
	daemon string
	opt    Options
}

// Enter types the line that begins a section, and stays there. That creates a section that is missing.
func (c *Client) Enter(ctx context.Context, daemon, line string) (*Section, error) {
	ctx, cancel := c.opt.bound(ctx)
	defer cancel()
	conn, err := c.connect(ctx, daemon)
	if err != nil {
		return nil, err
	}
	s := &Section{conn: conn, daemon: daemon, opt: c.opt}
	if err := s.Configure(ctx, "enable", "configure terminal", line); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Configure types lines into the section. The daemon refuses them if it was removed meanwhile. After an error the
// Section is only good for Close.
func (s *Section) Configure(ctx context.Context, lines ...string) error {
	ctx, cancel := s.opt.bound(ctx)
	defer cancel()
	one := newSession(ctx, s.conn, s.daemon, s.opt.MaxOutput)
	defer one.stop()
	out, err := one.run(lines...)
	if len(out) > 0 { // FRR only warns if the section is gone
		return refusal(s.daemon, lines[len(lines)-1], statusWarning, out)
	}
	return err
}

// Close ends the session.
func (s *Section) Close() { _ = s.conn.Close() }
