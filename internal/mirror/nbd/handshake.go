package nbd

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
)

// The magic numbers of the handshake.
const (
	greetingMagic = 0x4e42444d41474943 // NBDMAGIC
	optionMagic   = 0x49484156454F5054 // IHAVEOPT
	answerMagic   = 0x3e889045565a9
)

// Flags of both sides: fixed newstyle, and no zeros after the reply to EXPORT_NAME.
const (
	flagFixedNewstyle = 1
	flagNoZeroes      = 2
)

type option uint32

const (
	optionExportName option = 1
	optionAbort      option = 2
	optionList       option = 3
	optionInfo       option = 6
	optionGo         option = 7
)

type answerType uint32

const (
	answerAck         answerType = 1
	answerServer      answerType = 2
	answerInfo        answerType = 3
	answerUnsupported answerType = 1<<31 + 1
	answerPolicy      answerType = 1<<31 + 2
	answerInvalid     answerType = 1<<31 + 3
	answerUnknown     answerType = 1<<31 + 6
)

// Kinds of information about an export.
const (
	infoExport    = 0
	infoBlockSize = 3
)

const (
	// maxOption limits the data of an option: the longest name, and all information requests about it.
	maxOption = 4096 + 4 + 2 + 2*math.MaxUint8
	// maxOptions is how many options a client may send before it has to select an export: qemu sends four.
	maxOptions = 64
)

// errAborted: the client ended the handshake without selecting an export.
var errAborted = errors.New("the client aborted the NBD handshake")

// handshake is the fixed newstyle negotiation with one client.
type handshake struct {
	r      *bufio.Reader
	w      io.Writer
	name   string      // of the only export; clients may leave it out
	size   int64       // of the disk
	sector uint32      // see sectorSize
	flags  uint16      // its transmissionFlags
	claim  func() bool // claims the disk for this client; false: it is in use

	noZeroes bool
}

// run returns nil when the client has the disk and begins with its requests.
func (h *handshake) run() error {
	hello := binary.BigEndian.AppendUint64(nil, greetingMagic)
	hello = binary.BigEndian.AppendUint64(hello, optionMagic)
	hello = binary.BigEndian.AppendUint16(hello, flagFixedNewstyle|flagNoZeroes)
	if _, err := h.w.Write(hello); err != nil {
		return err
	}
	var flags [4]byte
	if _, err := io.ReadFull(h.r, flags[:]); err != nil {
		return fmt.Errorf("read the client's flags: %w", err)
	}
	f := binary.BigEndian.Uint32(flags[:])
	if f&^(flagFixedNewstyle|flagNoZeroes) != 0 {
		return fmt.Errorf("the client has unknown flags: %#x", f)
	}
	h.noZeroes = f&flagNoZeroes != 0
	for range maxOptions {
		o, data, err := h.read()
		if err != nil {
			return err
		}
		if done, err := h.handleOption(o, data); done || err != nil {
			return err
		}
	}
	return fmt.Errorf("the client has sent %d options without selecting an export", maxOptions)
}

func (h *handshake) read() (option, []byte, error) {
	var b [16]byte
	if _, err := io.ReadFull(h.r, b[:]); err != nil {
		return 0, nil, fmt.Errorf("read an option: %w", err)
	}
	if magic := binary.BigEndian.Uint64(b[:]); magic != optionMagic {
		return 0, nil, fmt.Errorf("an option begins with %#x instead of %#x", magic, uint64(optionMagic))
	}
	length := binary.BigEndian.Uint32(b[12:])
	if length > maxOption {
		return 0, nil, fmt.Errorf("an option of %d bytes: the limit is %d", length, maxOption)
	}
	data := make([]byte, length)
	if _, err := io.ReadFull(h.r, data); err != nil {
		return 0, nil, fmt.Errorf("read the data of an option: %w", err)
	}
	return option(binary.BigEndian.Uint32(b[8:])), data, nil
}

// handleOption replies to one option. done is set when the handshake is over.
func (h *handshake) handleOption(o option, data []byte) (done bool, err error) {
	switch o {
	case optionExportName:
		return true, h.exportName(string(data))
	case optionAbort:
		_ = h.answer(o, answerAck, nil) // the client may have disconnected already
		return true, errAborted
	case optionList:
		if len(data) != 0 {
			return false, h.answer(o, answerInvalid, []byte("LIST takes no data"))
		}
		entry := binary.BigEndian.AppendUint32(nil, uint32(len(h.name)))
		if err := h.answer(o, answerServer, append(entry, h.name...)); err != nil {
			return false, err
		}
		return false, h.answer(o, answerAck, nil)
	case optionInfo, optionGo:
		return h.handleInfo(o, data)
	default:
		return false, h.answer(o, answerUnsupported, nil)
	}
}

// exportName handles EXPORT_NAME, which old clients use. It can only be refused by closing the connection.
func (h *handshake) exportName(name string) error {
	if !h.knows(name) {
		return fmt.Errorf("the client wants the disk %q: there is only %q", name, h.name)
	}
	if !h.claim() {
		return ErrBusy
	}
	b := h.export()
	if !h.noZeroes {
		b = append(b, make([]byte, 124)...)
	}
	_, err := h.w.Write(b)
	return err
}

// handleInfo replies to INFO and GO; only GO ends the handshake.
func (h *handshake) handleInfo(o option, data []byte) (done bool, err error) {
	name, err := parseInfo(data)
	switch {
	case err != nil:
		return false, h.answer(o, answerInvalid, []byte(err.Error()))
	case !h.knows(name):
		return false, h.answer(o, answerUnknown, fmt.Appendf(nil, "there is only %q", h.name))
	case o == optionGo && !h.claim():
		return false, h.answer(o, answerPolicy, []byte(ErrBusy.Error()))
	}
	export := binary.BigEndian.AppendUint16(nil, infoExport)
	blocks := binary.BigEndian.AppendUint16(nil, infoBlockSize)
	for _, size := range []uint32{h.sector, BlockSize, memorySize} { // smallest, preferred, longest
		blocks = binary.BigEndian.AppendUint32(blocks, size)
	}
	return o == optionGo, errors.Join(
		h.answer(o, answerInfo, append(export, h.export()...)),
		h.answer(o, answerInfo, blocks),
		h.answer(o, answerAck, nil))
}

// parseInfo returns the export name in INFO or GO. The information requests are ignored: all information is sent
// anyway.
func parseInfo(data []byte) (name string, err error) {
	if len(data) < 6 {
		return "", errors.New("too short")
	}
	length, rest := binary.BigEndian.Uint32(data), data[4:]
	if uint64(length)+2 > uint64(len(rest)) {
		return "", errors.New("the name is longer than the option")
	}
	name, rest = string(rest[:length]), rest[length:]
	if items := binary.BigEndian.Uint16(rest); 2*int(items) != len(rest)-2 {
		return "", errors.New("the list of items has another length than it says")
	}
	return name, nil
}

func (h *handshake) knows(name string) bool { return name == "" || name == h.name }

// export encodes the size and the transmission flags of the disk.
func (h *handshake) export() []byte {
	b := binary.BigEndian.AppendUint64(nil, uint64(h.size))
	return binary.BigEndian.AppendUint16(b, h.flags)
}

func (h *handshake) answer(o option, t answerType, data []byte) error {
	b := binary.BigEndian.AppendUint64(nil, answerMagic)
	b = binary.BigEndian.AppendUint32(b, uint32(o))
	b = binary.BigEndian.AppendUint32(b, uint32(t))
	b = binary.BigEndian.AppendUint32(b, uint32(len(data)))
	_, err := h.w.Write(append(b, data...))
	return err
}
