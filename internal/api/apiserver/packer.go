package apiserver

import (
	"bytes"
	"compress/flate"
	"encoding/json"
)

// Packer compresses an event once for all streams that carry it. Each result is a byte-aligned deflate fragment (RFC
// 1951) without references to earlier data, so any concatenation of them is a valid stream. The zero value is ready for
// use. It is not safe for concurrent use.
type Packer struct {
	to bytes.Buffer
	w  *flate.Writer
}

// Event compresses a server-sent event with the given name and v as JSON data.
func (p *Packer) Event(name string, v any) ([]byte, error) {
	p.begin()
	_, _ = p.w.Write([]byte("event: " + name + "\ndata: ")) // writing to a buffer cannot fail
	e := json.NewEncoder(p.w)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil { // Encode appends the newline
		return nil, err
	}
	_, _ = p.w.Write([]byte("\n"))
	return p.end(), nil
}

func (p *Packer) begin() {
	p.to.Reset()
	if p.w == nil {
		p.w, _ = flate.NewWriter(&p.to, flate.BestSpeed) // the level is valid
	}
	p.w.Reset(&p.to)
}

func (p *Packer) end() []byte {
	_ = p.w.Flush()
	return bytes.Clone(p.to.Bytes())
}

// gzipHeader begins a compressed stream (RFC 1952). The stream never gets a trailer.
var gzipHeader = []byte{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff}

// packedHeartbeat keeps a packed stream alive. It is an event, since a script does not see comments.
var packedHeartbeat = func() []byte {
	var p Packer
	p.begin()
	_, _ = p.w.Write([]byte("event: alive\ndata:\n\n"))
	return p.end()
}()
