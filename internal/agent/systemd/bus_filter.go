package systemd

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/url"
	"slices"
	"strings"
)

// The message format of the D-Bus specification.
const (
	fixedHeader = 16      // byte order, type, flags, version, body length, serial, length of the header fields
	maxMessage  = 1 << 27 // bytes
	typeSignal  = 4
)

// Strings in a signal. Each ends with a zero byte.
var (
	unitPathPrefix    = []byte("/org/freedesktop/systemd1/unit/")
	unitInterface     = []byte("org.freedesktop.systemd1.Unit\x00")
	propertiesChanged = []byte("PropertiesChanged\x00")
	jobRemoved        = []byte("JobRemoved\x00")
)

// signalFilter is a connection to systemd that hides all signals except JobRemoved from the D-Bus library.
//
// systemd sends all signals to every client of its private socket: at a daemon-reload, several for each
// unit of the host. The library decodes each in full, with dozens of system calls. On a slow host that
// starves srrd's loop until its addresses expire, and a systemd that reloads restarts nothing.
type signalFilter struct {
	net.Conn
	// changed gets the name of a unit whose properties have changed, or its jobDone. It must not wait.
	changed func(unit string)

	in      *bufio.Reader
	message []byte // reused
	unread  []byte // the bytes that the library has yet to read
}

func newSignalFilter(c net.Conn, changed func(unit string)) *signalFilter {
	return &signalFilter{Conn: c, changed: changed, in: bufio.NewReaderSize(c, 32<<10)}
}

func (f *signalFilter) Read(p []byte) (n int, err error) {
	for len(f.unread) == 0 {
		f.unread, err = f.next()
		if err != nil {
			return 0, err
		}
	}
	n = copy(p, f.unread)
	f.unread = f.unread[n:]
	return n, nil
}

// next reads a message, or a line of the authentication. It returns nothing for a signal that it has consumed.
func (f *signalFilter) next() ([]byte, error) {
	first, err := f.in.Peek(1)
	if err != nil {
		return nil, err
	}
	var order binary.ByteOrder
	switch first[0] {
	case 'l':
		order = binary.LittleEndian
	case 'B':
		order = binary.BigEndian
	default: // no authentication line of a server begins with l or B
		return f.in.ReadSlice('\n')
	}
	fixed, err := f.in.Peek(fixedHeader)
	if err != nil {
		return nil, err
	}
	header := (fixedHeader + uint64(order.Uint32(fixed[12:])) + 7) &^ 7
	size := header + uint64(order.Uint32(fixed[4:]))
	if size > maxMessage {
		return nil, errors.New("read from systemd: the message is too long")
	}
	f.message = slices.Grow(f.message[:0], int(size))[:size]
	if _, err := io.ReadFull(f.in, f.message); err != nil {
		return nil, err
	}
	if f.message[1] == typeSignal && f.consume(f.message[fixedHeader:header], f.message[header:]) {
		return nil, nil
	}
	return f.message, nil
}

// consume handles a signal, and reports false for one that the library needs. It searches the header
// fields without parsing them: a false match costs only a needless query or decoding.
func (f *signalFilter) consume(fields, body []byte) bool {
	_, path, ofUnit := bytes.Cut(fields, unitPathPrefix)
	if !ofUnit {
		isJob := bytes.Contains(fields, jobRemoved)
		if isJob && f.changed != nil {
			f.reportJob(body)
		}
		return !isJob
	}
	name := body[min(4, len(body)):] // of the interface, after its length
	if f.changed != nil && bytes.Contains(fields, propertiesChanged) && bytes.HasPrefix(name, unitInterface) {
		escaped, _, _ := bytes.Cut(path, []byte{0})
		if unit, err := url.PathUnescape(strings.ReplaceAll(string(escaped), "_", "%")); err == nil { // "_2e" is "."
			f.changed(unit)
		}
	}
	return true
}

// jobDone returns the name under which the successful jobs of a unit can be subscribed to.
func jobDone(unit string) string { return "job of " + unit }

// reportJob reads the body of JobRemoved: the ID, and then the path, the unit and the result. Each string follows its
// length, which is below 256 and aligned to four bytes.
func (f *signalFilter) reportJob(body []byte) {
	var texts []string
	for at := 4; at+4 <= len(body); {
		end := min(at+4+int(body[at]|body[at+3]), len(body)) // in either byte order
		texts = append(texts, string(body[at+4:end]))
		at = (end + 4) &^ 3
	}
	if len(texts) == 3 && texts[2] == "done" {
		f.changed(jobDone(texts[1]))
	}
}
