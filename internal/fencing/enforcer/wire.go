package enforcer

import (
	"encoding/gob"
	"fmt"
	"net"
	"os"
	"time"

	"srr/internal/base/subprocess"
	"srr/internal/fencing/watchdog"

	"golang.org/x/sys/unix"
)

// srrd and the enforcer speak gob over a unix socket, so that versions with different fields understand each other. The
// field names are therefore a wire format. Before that, srrd sends one byte with the file descriptor of the shared
// deadlines.

// socket is the name of the enforcer's socket in srrd's run directory.
const socket = "fence.sock"

// request is a message from srrd: the whole list if List is set, otherwise a ping.
type request struct {
	Number uint64 // sequence number of the latest list
	List   bool
	Units  []entry
	// Watchdog is valid if List is set.
	Watchdog watchdog.Settings
}

// entry is a unit with the index of its cell in the shared deadlines.
type entry struct {
	Unit Unit
	Cell int
}

// report is a message from the enforcer: first its version and units, then acknowledgements and reached steps.
type report struct {
	Software string
	Units    []Unit
	Number   uint64 // of the acknowledged request
	Unit     string // the unit that has reached the step Done
	Done     Step
	// Watchdog is in every report but those of a step; nil: the enforcer is of a version without one.
	Watchdog *watchdog.Status
	Unasked  bool // it reports a change of Watchdog, and acknowledges nothing
}

// link is a connection to an enforcer.
type link struct {
	conn  *net.UnixConn
	out   *gob.Encoder
	in    *gob.Decoder
	hello report // the enforcer's first message
}

func newLink(c *net.UnixConn) *link {
	return &link{conn: c, out: gob.NewEncoder(c), in: gob.NewDecoder(c)}
}

// helloTimeout is how long an enforcer may take to greet. It is short, since the enforcer has real-time priority.
const helloTimeout = time.Second

// dial connects to the enforcer at a path. If the process accepts but does not respond, it returns both a link and an
// error.
func dial(path string, memory *os.File) (*link, error) {
	c, err := net.DialTimeout("unix", path, helloTimeout)
	if err != nil {
		return nil, fmt.Errorf("connect to the enforcer: %w", err)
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
	err = within(c, helloTimeout, func() error {
		if _, _, err := l.conn.WriteMsgUnix([]byte{0}, rights, nil); err != nil {
			return err
		}
		return l.in.Decode(&l.hello)
	})
	if err != nil {
		return l, fmt.Errorf("the enforcer does not answer: %w", err)
	}
	return l, nil
}

// receiveSharedDeadlines reads the first byte of a connection, and maps the shared deadlines if they are attached.
func receiveSharedDeadlines(c *net.UnixConn) (*sharedDeadlines, error) {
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
	return openSharedDeadlines(f)
}
