package server

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/subprocess"
	"srr/internal/mirror/nbd"
)

// A process of another build is replaced without an I/O error, and without a resync:
//
//  1. srrd sets Suspend. The old process stops reading requests, completes those that run, and has the
//     voters record a clean end. For that it still needs srrd. It keeps the connections of its clients.
//  2. It reports Suspended, and srrd starts the successor.
//  3. The successor receives the connections through handoverSocket, and kills the old process.
//  4. The successor begins under the same lease, and resumes the connections.
//
// If srrd withdraws Suspend or exits before step 3, the old process does step 4 itself.

// handoverSocket is the name of the socket for the successor, in srrd's run directory.
const handoverSocket = "mirror-handover.sock"

// suspension holds the sockets of a suspended frontend. Either may be nil.
type suspension struct {
	epoch    uint64
	listener *os.File
	client   *nbd.Session
}

func (s suspension) files() (files []*os.File) {
	if s.listener != nil {
		files = append(files, s.listener)
	}
	if s.client != nil {
		files = append(files, s.client.File)
	}
	return files
}

func (s suspension) close() {
	for _, f := range s.files() {
		f.Close()
	}
}

// suspensions holds the suspended frontends of a process, by service.
type suspensions struct {
	// sending is held from a handover until the successor has killed this process or given up: a request
	// that was read here meanwhile would be missing there.
	sending sync.Mutex

	mu  sync.Mutex
	all map[string]suspension
}

func (s *suspensions) put(service string, one suspension) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[string]suspension{}
	}
	s.all[service] = one
}

// take removes the suspension of a service. One of another epoch is closed, and an empty one returned.
func (s *suspensions) take(service string, epoch uint64) suspension {
	s.sending.Lock()
	defer s.sending.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	one := s.all[service]
	delete(s.all, service)
	if one.epoch != epoch {
		one.close()
		return suspension{}
	}
	return one
}

// drop disconnects the client of a service that is not resumed.
func (s *suspensions) drop(service string) { s.take(service, 0).close() }

func (s *suspensions) epochs() map[string]uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	epochs := map[string]uint64{}
	for service, one := range s.all {
		epochs[service] = one.epoch
	}
	return epochs
}

// transfer is a suspension on the wire. The list of them is sent as gob behind its length; then follow
// the file descriptors in the same order, each with one byte.
type transfer struct {
	Service          string
	Epoch            uint64
	Listener, Client bool
	Unread           []byte
}

// send hands all suspensions to a successor, provided that suspended returns true. It returns when the successor closes
// the connection.
func (s *suspensions) send(conn *net.UnixConn, suspended func() bool) error {
	s.sending.Lock()
	defer s.sending.Unlock()
	if !suspended() {
		return errors.New("the disks are not suspended")
	}
	var list []transfer
	var files []*os.File
	s.mu.Lock()
	for service, one := range s.all {
		t := transfer{Service: service, Epoch: one.epoch, Listener: one.listener != nil, Client: one.client != nil}
		if t.Client {
			t.Unread = one.client.Unread
		}
		list, files = append(list, t), append(files, one.files()...)
	}
	s.mu.Unlock()
	var text bytes.Buffer
	if err := gob.NewEncoder(&text).Encode(list); err != nil {
		return err
	}
	if _, err := conn.Write(append(binary.BigEndian.AppendUint64(nil, uint64(text.Len())), text.Bytes()...)); err != nil {
		return err
	}
	for _, f := range files {
		if _, _, err := conn.WriteMsgUnix([]byte{0}, unix.UnixRights(int(f.Fd())), nil); err != nil {
			return err
		}
	}
	_, _ = io.Copy(io.Discard, conn)
	return errors.New("the successor has given up")
}

// receive is the other side of send. After an error the process has to exit.
func (s *suspensions) receive(conn *net.UnixConn) error {
	_ = conn.SetReadDeadline(time.Now().Add(sendTimeout))
	var length uint64
	var text bytes.Buffer
	var list []transfer
	err := binary.Read(conn, binary.BigEndian, &length)
	if err == nil {
		_, err = io.CopyN(&text, conn, int64(length))
	}
	if err == nil {
		err = gob.NewDecoder(&text).Decode(&list)
	}
	for _, t := range list {
		one := suspension{epoch: t.Epoch}
		if t.Listener && err == nil {
			one.listener, err = receiveFile(conn)
		}
		if t.Client && err == nil {
			one.client = &nbd.Session{Unread: t.Unread}
			one.client.File, err = receiveFile(conn)
		}
		s.put(t.Service, one)
	}
	return err
}

func receiveFile(conn *net.UnixConn) (*os.File, error) {
	control := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, err := conn.ReadMsgUnix(make([]byte, 1), control)
	if err != nil {
		return nil, err
	}
	if messages, _ := unix.ParseSocketControlMessage(control[:n]); len(messages) == 1 {
		if fds, _ := unix.ParseUnixRights(&messages[0]); len(fds) == 1 {
			return os.NewFile(uintptr(fds[0]), "handed over"), nil
		}
	}
	return nil, errors.New("a file descriptor is missing")
}

// inherit takes the clients of the predecessor, and kills it. A predecessor that cannot hand over has no
// such socket, and is left alone.
func (p *process) inherit(path string) error {
	old, err := dial(path)
	if err != nil {
		return nil
	}
	defer old.conn.Close()
	if err := p.suspended.receive(old.conn); err != nil {
		return fmt.Errorf("receive the clients of the previous mirror process: %w", err)
	}
	subprocess.KillPeer(old.conn, p.log)
	p.inheritedAt = time.Now()
	return nil
}

// justInherited reports whether the predecessor had the devices open until a moment ago.
func (p *process) justInherited() bool { return time.Since(p.inheritedAt) < openTime }

// serveSuccessor hands the clients over to a successor, which on success kills this process before the call returns.
func (p *process) serveSuccessor(conn *net.UnixConn) {
	_, err := subprocess.Peer(conn)
	if err == nil {
		err = p.suspended.send(conn, p.isSuspended)
	}
	p.log.Warn("the disks were not handed over to a new mirror process", "err", err)
}
