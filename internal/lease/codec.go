package lease

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
)

// Limits of messages and stored values. The decoder refuses anything larger.
const (
	// MaxMessage is the size of the largest message: all services of a voter, each at its maximum size.
	MaxMessage = MaxServices * (MaxData + 256)
	MaxName    = 64   // bytes in the name of a node or service
	MaxData    = 1024 // bytes in Record.Data; enough for the largest mirror
	maxNumber  = math.MaxUint64 / 4
)

// The first byte of every encoded value is its format. Format 2 adds the fields of a storage witness, and is used only
// for values that need them, so that other clusters stay compatible with earlier versions.
const (
	format = 1
	// LatestFormat is the highest format that this version reads.
	LatestFormat = 2
)

// usualMessage is the buffer size in bytes for a renewal or its response.
const usualMessage = 96

// coder visits the fields of a value in order, and either appends them to b or consumes them from it, so that each
// message is described once. Encoding must not modify the value: several requests share their entries.
type coder struct {
	b      []byte
	decode bool
	paired bool // format 2
	err    error
}

// encoder appends to b.
func encoder(b []byte) coder { return coder{b: append(slices.Grow(b, usualMessage), format)} }

// pairEncoder is encoder, with format 2 if the value needs it.
func pairEncoder(b []byte, paired bool) coder {
	c := encoder(b)
	if paired {
		c.paired = true
		c.b[len(c.b)-1] = LatestFormat
	}
	return c
}

func decoder(b []byte) coder {
	c := coder{decode: true}
	switch {
	case len(b) == 0:
		c.err = errors.New("empty")
	case len(b) > MaxMessage:
		c.err = fmt.Errorf("%d bytes: the limit is %d", len(b), MaxMessage)
	case b[0] < format || b[0] > LatestFormat:
		c.err = fmt.Errorf("format %d: needs another version of srrd", b[0])
	default:
		c.b = b[1:]
		c.paired = b[0] == LatestFormat
	}
	return c
}

// decoded returns the value, or an error if the message was invalid or has trailing bytes.
func decoded[T any](c *coder, v *T) (none T, err error) {
	if len(c.b) > 0 {
		c.fail("end", "%d bytes too many", len(c.b))
	}
	if c.err != nil {
		return none, c.err
	}
	return *v, nil
}

// fail keeps the first error, and nothing more is read after it.
func (c *coder) fail(field, why string, args ...any) {
	if c.err == nil {
		c.err, c.b = fmt.Errorf("%s: "+why, append([]any{field}, args...)...), nil
	}
}

func (c *coder) number(field string, v *uint64, most uint64) {
	if !c.decode {
		c.b = binary.AppendUvarint(c.b, *v)
		return
	}
	n, size := binary.Uvarint(c.b)
	switch {
	case size <= 0:
		c.fail(field, "truncated or not a number")
	case n > most:
		c.fail(field, "%d is more than %d", n, most)
	default:
		*v, c.b = n, c.b[size:]
	}
}

func (c *coder) small(field string, v *uint8) {
	n := uint64(*v)
	c.number(field, &n, math.MaxUint8)
	if c.decode {
		*v = uint8(n)
	}
}

func (c *coder) flag(field string, v *bool) {
	n := uint64(0)
	if *v {
		n = 1
	}
	c.number(field, &n, 1)
	if c.decode {
		*v = n == 1
	}
}

func (c *coder) duration(field string, v *time.Duration, most time.Duration) {
	n := uint64(*v)
	c.number(field, &n, uint64(most))
	if c.decode {
		*v = time.Duration(n)
	}
}

// count is the length of a list. Each element takes at least a byte, so that a short message
// cannot ask for a long list.
func (c *coder) count(field string, n, most int) int {
	v := uint64(n)
	c.number(field, &v, uint64(most))
	if c.decode && v > uint64(len(c.b)) {
		c.fail(field, "%d elements in %d bytes", v, len(c.b))
	}
	if c.err != nil {
		return 0
	}
	return int(v)
}

func (c *coder) text(field string, v *string, most int) {
	n := c.count(field, len(*v), most)
	if !c.decode {
		c.b = append(c.b, *v...)
		return
	}
	*v, c.b = string(c.b[:n]), c.b[n:]
}

// name codes the name of a node or service, which may be empty.
func (c *coder) name(field string, v *string) {
	c.text(field, v, MaxName)
	for i := 0; c.decode && i < len(*v); i++ {
		if b := (*v)[i]; (b < 'a' || b > 'z') && (b < '0' || b > '9') && b != '-' && b != '_' && b != '.' {
			c.fail(field, "%q is not a valid name", *v)
			return
		}
	}
}

func (c *coder) storageID(field string, v *StorageID) {
	switch {
	case !c.decode:
		c.b = append(c.b, v[:]...)
	case len(c.b) < len(v):
		c.fail(field, "cut off")
	default:
		c.b = c.b[copy(v[:], c.b):]
	}
}

func (c *coder) ballot(field string, v *Ballot) {
	c.number(field, &v.Counter, maxNumber)
	c.name(field, &v.Node)
}
