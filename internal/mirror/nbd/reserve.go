package nbd

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"
)

// Reserve claims the disk at a socket as a client that sends no requests, until the result is closed. If the server
// already has a client, it fails with ErrBusy and does not disturb that client.
func Reserve(path string, timeout time.Duration) (io.Closer, error) {
	conn, err := net.DialTimeout("unix", path, timeout)
	if err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(timeout))
	if err := selectExport(conn); err != nil {
		conn.Close()
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return conn, nil
}

// selectExport sends GO for the default export, and reads all its replies.
func selectExport(conn io.ReadWriter) error {
	be := binary.BigEndian
	var greeting [18]byte
	if _, err := io.ReadFull(conn, greeting[:]); err != nil {
		return err
	}
	const length = 6 // of an empty name and an empty list
	b := be.AppendUint32(nil, flagFixedNewstyle|flagNoZeroes)
	b = be.AppendUint32(be.AppendUint32(be.AppendUint64(b, optionMagic), uint32(optionGo)), length)
	if _, err := conn.Write(append(b, make([]byte, length)...)); err != nil {
		return err
	}
	for {
		var head [20]byte
		if _, err := io.ReadFull(conn, head[:]); err != nil {
			return err
		}
		if _, err := io.CopyN(io.Discard, conn, int64(be.Uint32(head[16:]))); err != nil {
			return err
		}
		switch kind := answerType(be.Uint32(head[12:])); kind {
		case answerInfo:
		case answerAck:
			return nil
		case answerPolicy:
			return ErrBusy
		default:
			return fmt.Errorf("the server answers with type %#x", uint32(kind))
		}
	}
}
