package server

import (
	"errors"
	"fmt"

	"srr/internal/mirror/disk"
)

// Candidate describes a node's device for a mirror with external metadata. Its field names are a wire format.
type Candidate struct {
	disk.Survey
	// Mirror is the identity of the mirror to which the existing metadata belongs; empty: there is none.
	Mirror string `json:",omitempty"`
	// Marks: DRBD's metadata shows the writes of that mirror.
	Marks bool `json:",omitempty"`
	// Origin is set if that mirror has adopted this device from DRBD.
	Origin *disk.Origin `json:",omitempty"`
}

// survey handles a Request with Survey. It writes nothing.
func (u *unit) survey(q *Request) (*Candidate, error) {
	u.opening.Lock()
	defer u.opening.Unlock()
	u.mu.Lock()
	w := u.desired
	held := u.replica != nil && u.replica.disk.Location() == w.location()
	u.mu.Unlock()
	if w.Metadata == "" {
		return nil, errors.New("the service has no mirror.metadata: every node of this mirror needs that key")
	}
	if err := u.checkOwner(w.Device); err != nil {
		return nil, err
	}
	s, err := w.location().Survey(held)
	if err != nil {
		return nil, err
	}
	if h, err := disk.ReadHead(w.Device); err == nil {
		return nil, fmt.Errorf("%s holds a replica of mirror %s with its header, so its data do not begin at the first byte", w.Device, h.Mirror)
	}
	if w.DRBDMetadata != "" {
		if err := s.ReadDRBD(w.DRBDMetadata); err != nil {
			return nil, err
		}
	}
	c := &Candidate{Survey: *s}
	if h, err := w.location().ReadHead(); err == nil {
		c.Mirror = h.Mirror
		c.Marks = w.location().MarksDRBD()
		c.Origin = w.location().Origin()
	}
	if q.Primary && !held {
		err = errors.Join(w.location().CheckMetadata(true), w.Check())
	}
	if q.Primary && w.DRBDMetadata != "" {
		err = errors.Join(err, disk.CheckMetaDisk(w.DRBDMetadata))
	}
	return c, err
}
