package enforcer

import (
	"encoding/gob"
	"fmt"
	"net"
	"os"
	"time"

	"srr/internal/base/subprocess"

	"golang.org/x/sys/unix"
)

// srrd and the fence speak gob over a unix socket, since versions of it with more fields
// understand each other. Before that srrd sends one byte, and with it the board.

// socket is the name of the fence's socket in the run directory of srrd.
const socket = "fence.sock"

// order is what srrd sends: the whole list, or only a question whether somebody is there.
type order struct {
	Number uint64 // of the list, or of the last one
	List   bool
	Units  []entry
}

// entry is a unit with the place of its deadlines on the board.
type entry struct {
	Unit Unit
	Cell int
}

// news is what the fence sends: first what it is and guards, then what it has taken or done.
type news struct {
	Software string
	Units    []Unit
	Number   uint64 // of the order that this answers
	Unit     string // that has come to a step
	Done     Step
}

// link is a connection to a fence.
type link struct {
	conn *net.UnixConn
	out  *gob.Encoder
	in   *gob.Decoder
	is   news // what it said first
}

func newLink(c *net.UnixConn) *link {
	return &link{conn: c, out: gob.NewEncoder(c), in: gob.NewDecoder(c)}
}

// helloTime is how long a fence may take to answer: it comes before everything else.
const helloTime = time.Second

// dial connects to the fence at a path. With an error there may still be a link: to a
// process that says nothing.
func dial(path string, memory *os.File) (*link, error) {
	c, err := net.DialTimeout("unix", path, helloTime)
	if err != nil {
		return nil, fmt.Errorf("connect to the fence: %w", err)
	}
	l := newLink(c.(*net.UnixConn))
	if _, err := subprocess.Peer(l.conn); err != nil {
		c.Close()
		return nil, err
	}
	var rights []byte
	if memory != nil {
		rights = unix.UnixRights(int(memory.Fd()))
	}
	_ = c.SetDeadline(time.Now().Add(helloTime))
	if _, _, err = l.conn.WriteMsgUnix([]byte{0}, rights, nil); err == nil {
		err = l.in.Decode(&l.is)
	}
	if err != nil {
		return l, fmt.Errorf("the fence does not answer: %w", err)
	}
	return l, c.SetDeadline(time.Time{})
}

// receiveBoard takes the first byte of a connection, and the board, if there is one.
func receiveBoard(c *net.UnixConn) (*board, error) {
	first, rights := make([]byte, 1), make([]byte, unix.CmsgSpace(4))
	_, n, _, _, err := c.ReadMsgUnix(first, rights)
	if err != nil || n == 0 {
		return nil, err
	}
	messages, err := unix.ParseSocketControlMessage(rights[:n])
	if err != nil {
		return nil, err
	}
	fds, err := unix.ParseUnixRights(&messages[0])
	if err != nil {
		return nil, err
	}
	f := os.NewFile(uintptr(fds[0]), "board")
	defer f.Close()
	return openBoard(f)
}
