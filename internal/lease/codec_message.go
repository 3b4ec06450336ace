package lease

import (
	"net/netip"
	"slices"
)

// Encode appends the wire form of the request to b.
func (q *Request) Encode(b []byte) []byte {
	c := encoder(b)
	q.code(&c)
	return c.b
}

// DecodeRequest is the inverse of Encode. An error names the invalid field.
func DecodeRequest(b []byte) (q Request, err error) {
	c := decoder(b)
	q.code(&c)
	return decoded(&c, &q)
}

// Encode appends the wire form of the response to b.
func (a *Response) Encode(b []byte) []byte {
	c := encoder(b)
	a.code(&c)
	return c.b
}

// DecodeResponse is the inverse of Encode. An error names the invalid field.
func DecodeResponse(b []byte) (a Response, err error) {
	c := decoder(b)
	a.code(&c)
	return decoded(&c, &a)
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
	c := encoder(b)
	h.code(&c)
	return c.b
}

// DecodeHead is the inverse of Encode. An error names the invalid field.
func DecodeHead(b []byte) (h Head, err error) {
	c := decoder(b)
	h.code(&c)
	return decoded(&c, &h)
}

func (q *Request) code(c *coder) {
	c.small("kind", (*uint8)(&q.Kind))
	c.number("claim", &q.Claim, 1<<64-1)
	c.number("round", &q.Round, 1<<64-1)
	c.state("state of the voter", &q.StorageID)
	c.number("saves", &q.Saves, maxNumber)
	c.number("set", &q.Set, maxNumber)
	c.ballot("ballot", &q.Ballot)
	c.entries(&q.Entries)
	q.Next.code(c)
	c.duration("wait", &q.Wait, promised(MaxLength))
}

func (a *Response) code(c *coder) {
	c.number("claim", &a.Claim, 1<<64-1)
	c.number("round", &a.Round, 1<<64-1)
	c.small("verdict", (*uint8)(&a.Verdict))
	c.state("state of the voter", &a.StorageID)
	c.number("saves", &a.Saves, maxNumber)
	c.ballot("ballot", &a.Ballot)
	c.duration("wait", &a.Wait, promised(MaxLength))
	c.entries(&a.Entries)
	a.Set.code(c)
}

func (h *Head) code(c *coder) {
	c.state("state", &h.StorageID)
	c.number("saves", &h.Saves, maxNumber)
	h.Set.code(c)
	c.ballot("promised", &h.Promised)
	c.ballot("accepted", &h.Accepted)
	h.Next.code(c)
	c.flag("sealed", &h.Sealed)
	c.duration("longest lease", &h.Longest, MaxLength)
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
	n := c.count("entries", len(*es), maxServices)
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
		c.state(field, &m.StorageID)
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
