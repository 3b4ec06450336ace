package lease

import (
	"net/netip"
	"slices"
)

// Encode appends the wire form of the request to b.
func (req *Request) Encode(b []byte) []byte {
	c := pairEncoder(b, req.Reserved > 0 || req.Tested || req.Next.needsFormat2())
	req.code(&c)
	return c.b
}

// DecodeRequest is the inverse of Encode. An error names the invalid field.
func DecodeRequest(b []byte) (req Request, err error) {
	c := decoder(b)
	req.code(&c)
	return decoded(&c, &req)
}

// Encode appends the wire form of the response to b.
func (resp *Response) Encode(b []byte) []byte {
	c := pairEncoder(b, resp.Reserved > 0 || resp.Tested || resp.Set.needsFormat2())
	resp.code(&c)
	return c.b
}

// DecodeResponse is the inverse of Encode. An error names the invalid field.
func DecodeResponse(b []byte) (resp Response, err error) {
	c := decoder(b)
	resp.code(&c)
	return decoded(&c, &resp)
}

// Encode appends the stored form of the entry to b.
func (e *Entry) Encode(b []byte) []byte {
	c := encoder(b)
	e.code(&c)
	return c.b
}

// DecodeEntry is the inverse of Encode. An error names the invalid field.
func DecodeEntry(b []byte) (e Entry, err error) {
	c := decoder(b)
	e.code(&c)
	return decoded(&c, &e)
}

// Encode appends the stored form of the head to b.
func (h *Head) Encode(b []byte) []byte {
	c := pairEncoder(b, h.Conceded || h.Set.needsFormat2() || h.Next.needsFormat2())
	h.code(&c)
	return c.b
}

// DecodeHead is the inverse of Encode. An error names the invalid field.
func DecodeHead(b []byte) (h Head, err error) {
	c := decoder(b)
	h.code(&c)
	return decoded(&c, &h)
}

func (req *Request) code(c *coder) {
	c.small("kind", (*uint8)(&req.Kind))
	c.number("claim", &req.Claim, 1<<64-1)
	c.number("round", &req.Round, 1<<64-1)
	c.storageID("state of the voter", &req.StorageID)
	c.number("saves", &req.Saves, maxNumber)
	c.number("set", &req.Set, maxNumber)
	c.ballot("ballot", &req.Ballot)
	c.entries(&req.Entries)
	req.Next.code(c)
	c.duration("wait", &req.Wait, ReservedFor(MaxLength))
	if c.paired {
		c.duration("reserved", &req.Reserved, ReservedFor(MaxLength))
		c.flag("tested", &req.Tested)
	}
}

func (resp *Response) code(c *coder) {
	c.number("claim", &resp.Claim, 1<<64-1)
	c.number("round", &resp.Round, 1<<64-1)
	c.small("verdict", (*uint8)(&resp.Verdict))
	c.storageID("state of the voter", &resp.StorageID)
	c.number("saves", &resp.Saves, maxNumber)
	c.ballot("ballot", &resp.Ballot)
	c.duration("wait", &resp.Wait, ReservedFor(MaxLength))
	c.entries(&resp.Entries)
	resp.Set.code(c)
	if c.paired {
		c.duration("reserved", &resp.Reserved, ReservedFor(MaxLength))
		c.flag("tested", &resp.Tested)
	}
}

func (h *Head) code(c *coder) {
	c.storageID("state", &h.StorageID)
	c.number("saves", &h.Saves, maxNumber)
	h.Set.code(c)
	c.ballot("promised", &h.Promised)
	c.ballot("accepted", &h.Accepted)
	h.Next.code(c)
	c.flag("sealed", &h.Sealed)
	c.duration("longest lease", &h.Longest, MaxLength)
	if c.paired {
		c.flag("conceded", &h.Conceded)
	}
}

func (e *Entry) code(c *coder) {
	c.name("service", &e.Service)
	c.ballot("promised", &e.Promised)
	r := &e.Record
	c.ballot("ballot", &r.Ballot)
	c.number("revision", &r.Revision, maxNumber)
	c.number("epoch", &r.Epoch, maxNumber)
	c.name("holder", &r.Holder)
	c.duration("length", &r.Length, MaxLength)
	c.text("data", &r.Data, MaxData)
	if c.decode && c.err == nil && e.Service == "" {
		c.fail("service", "no name")
	}
}

// entries must be sorted by service, which rules out duplicates.
func (c *coder) entries(es *[]Entry) {
	n := c.count("entries", len(*es), MaxServices)
	if c.decode && n > 0 {
		*es = make([]Entry, n)
	}
	for i := range *es {
		e := &(*es)[i]
		e.code(c)
		if c.err != nil {
			return
		}
		if c.decode && i > 0 && e.Service <= (*es)[i-1].Service {
			c.fail("entries", "%q comes after %q", e.Service, (*es)[i-1].Service)
			return
		}
	}
}

func (s *Set) code(c *coder) {
	c.number("version", &s.Version, maxNumber>>changeBits) // so that its floor does not overflow
	c.members("voters", &s.Members, MaxVoters)
	c.members("former voters", &s.Former, MaxVoters)
	c.members("lost voters", &s.Lost, maxLost)
	c.duration("longest lease of lost voters", &s.Longest, MaxLength)
	if c.paired {
		s.codePair(c)
	}
}

func (s *Set) needsFormat2() bool { return s.Storage.IsStorage() || s.Carries > 0 }

func (s *Set) codePair(c *coder) {
	c.number("carries", &s.Carries, s.Version>>changeBits)
	c.name("storage witness", &s.Storage.Node)
	c.text("storage witness", &s.Storage.Device, MaxDevice)
	c.storageID("storage witness", &s.Storage.StorageID)
	var absent []Member
	if s.Absent.Node != "" {
		absent = []Member{s.Absent}
	}
	c.members("absent voter", &absent, 1)
	if !c.decode || c.err != nil {
		return
	}
	if absent != nil {
		s.Absent = absent[0]
	}
	switch {
	case s.Storage.IsStorage() && len(s.Hosts()) != 2:
		c.fail("storage witness", "it needs two servers")
	case !s.Storage.IsStorage() && (s.Storage != Member{} || absent != nil):
		c.fail("storage witness", "no device")
	}
}

func (c *coder) members(field string, ms *[]Member, most int) {
	n := c.count(field, len(*ms), most)
	if c.decode && n > 0 {
		*ms = make([]Member, n)
	}
	for i := range *ms {
		m := &(*ms)[i]
		c.name(field, &m.Node)
		address, _ := m.Address.MarshalBinary()
		text := string(address)
		c.text(field, &text, 64)
		c.storageID(field, &m.StorageID)
		if !c.decode || c.err != nil {
			continue
		}
		if err := m.Address.UnmarshalBinary([]byte(text)); err != nil || m.Address == (netip.AddrPort{}) || m.Node == "" {
			c.fail(field, "a voter without a name or address")
		} else if slices.Contains((*ms)[:i], *m) {
			c.fail(field, "%s is listed twice", m.Node)
		}
	}
}
