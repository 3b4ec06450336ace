package storagewitness

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"srr/internal/lease"
)

// The header is the first block. It has, in this order and with big-endian numbers: the magic, the format (2 bytes), the
// StorageID, the length of the cluster's name (2 bytes), that name, zeros, and a CRC-32 of all that in its last 4 bytes.
const (
	magic  = "SRR WITNESS\n"
	format = 1

	formatAt   = len(magic)
	idAt       = formatAt + 2
	lengthAt   = idAt + len(lease.StorageID{})
	nameAt     = lengthAt + 2
	checksumAt = blockSize - 4

	sbdMagic = "SBD_SBD_"
)

// clearRemedy says how an operator makes storage blank.
const clearRemedy = "clear it (remove the file, or overwrite the first and the last MiB of the device with zeros)"

// errBlank completes a sentence that begins with the path, like all errors of the storage.
var errBlank = errors.New("has not been initialised yet")

var errOtherData = errors.New("holds other data: check the path; if nothing needs that data, " + clearRemedy)

func encodeHeader(id lease.StorageID, cluster string) []byte {
	b := alignedBuffer(blockSize)
	copy(b, magic)
	binary.BigEndian.PutUint16(b[formatAt:], format)
	copy(b[idAt:], id[:])
	length := copy(b[nameAt:checksumAt], cluster)
	binary.BigEndian.PutUint16(b[lengthAt:], uint16(length))
	binary.BigEndian.PutUint32(b[checksumAt:], crc32.ChecksumIEEE(b[:checksumAt]))
	return b
}

// decodeHeader returns the StorageID of a block that is a header of the cluster.
func decodeHeader(b []byte, cluster string) (id lease.StorageID, err error) {
	version := binary.BigEndian.Uint16(b[formatAt:])
	nameEnd := nameAt + int(binary.BigEndian.Uint16(b[lengthAt:]))
	intact := binary.BigEndian.Uint32(b[checksumAt:]) == crc32.ChecksumIEEE(b[:checksumAt])
	switch {
	case isZero(b):
		return id, errBlank
	case bytes.HasPrefix(b, []byte(sbdMagic)):
		return id, errors.New("holds other data, the header of an SBD device: use other storage or, once sbd is disabled on all nodes, " + clearRemedy)
	case !bytes.HasPrefix(b, []byte(magic)):
		return id, errOtherData
	case version > format:
		return id, fmt.Errorf("has format %d, and this srrd knows only format %d: upgrade SRR on this node", version, format)
	case !intact || version != format || nameEnd > checksumAt:
		return id, errors.New("has a damaged header: " + clearRemedy + ", and admit it again with srrctl quorum replace")
	case string(b[nameAt:nameEnd]) != cluster:
		return id, fmt.Errorf("is the witness of the cluster %.64q: use other storage or, if that cluster no longer exists, %s", b[nameAt:nameEnd], clearRemedy)
	}
	return lease.StorageID(b[idAt:lengthAt]), nil
}

func isZero(b []byte) bool { return len(bytes.TrimRight(b, "\x00")) == 0 }
