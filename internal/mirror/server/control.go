package server

import (
	"encoding/gob"
	"fmt"
	"net"
	"net/netip"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/subprocess"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/transport"
)

// srrd and the process speak gob over a unix socket, since versions of it with more fields understand
// each other. Both say how everything is, again and again; nothing is a command that could be lost.

// Socket is the name of the process's socket in srrd's run directory.
const Socket = "mirror.sock"

// Desired is what srrd wants.
type Desired struct {
	Cluster, Node string
	RouterID      routerid.ID
	PKI           string         // directory of this node's certificates
	Listen        netip.AddrPort // where other nodes write to the copies of this one
	Mirrors       []DesiredMirror
	Lists         []byte // CRLs in PEM, while srrd cannot write them to PKI
	ResyncRate    int64  // bytes a second that all resyncs together may send; 0: no limit
}

// DesiredMirror is what srrd wants of one mirror, and what the voters say of it.
type DesiredMirror struct {
	Service  string
	Device   string
	State    string                    // directory for what this node has to remember apart from the device
	Use                                // how programs find it
	Peers    map[string]netip.AddrPort // where other nodes serve their copies
	Data     string                    // what the voters have
	Lease    Lease                     // of this node
	Serve    bool                      // programs are to use it here
	Force    bool                      // else it is taken from them, whatever they do
	Attempt  uint64                    // another one each time that somebody wants them to
	Change   mirror.Change             // the voters are to have it, if this node has the disk
	Suspend  bool                      // requests are to wait for the next process
	Resync   uint64                    // epoch of a lease under which outdated replicas are to be resynced, also without Serve; 0: none
	Settings mirror.Settings
}

// Use is how programs use the disk: with neither, as /dev/srr/SERVICE.
type Use struct {
	Mount  string // directory
	Socket string // for programs that speak NBD, such as qemu
}

// Lease is the right of this node to the disk.
type Lease struct {
	Epoch uint64        // 0: it has none
	Until time.Duration // since the boot: when everything has to fail
	// Recorded: a majority of the voters has Data.
	Recorded bool
}

// Status is how everything is.
type Status struct {
	Software  string // version and build of the process
	HandsOver bool   // it obeys Want.Suspend, and passes its clients to a successor
	States    []State
	Binding   transport.Binding // of the mirror port; older versions leave it zero
}

// State is how one mirror is on this node.
type State struct {
	Service string
	Serving uint64 // the epoch under which programs can use it; 0: they cannot
	Used    uint64 // the epoch under which it is held here, perhaps still by programs; 0: it is not
	Busy    bool   // that is beginning, perhaps anew after the process was killed
	Tried   uint64 // the last Attempt
	Ended   string // why that has ended by itself, or did not begin
	Asked   string // what the voters are to have; empty: what they have
	Problem string // what is wrong with the copy of this node
	Device  string // on which the process has that copy open; empty: it has not
	Copies  []mirror.ReplicaState
	Verify  mirror.VerifyState // only with Copies
	Growth  Growth             // only while Serving

	Hangs     bool // requests to the device have not returned, so the process cannot end
	Suspended bool // Want.Suspend is carried out

	CanResync bool   // the process obeys Want.Resync, and the local replica is open and fit to be a source
	Resyncing uint64 // the epoch under which it does; Used is 0 meanwhile
}

// Faulty reports whether the Problem is one for people. The process hears of the voters later than srrd.
func (s *State) Faulty() bool { return s.Problem != "" && s.Problem != errNoRecordYet.Error() }

// Examine is disk.Examine for a device that the process may have open for this very mirror.
func (s *State) Examine(device string, overwrite bool) (int64, error) {
	if s.Device == device {
		return disk.Room(device)
	}
	return disk.Examine(device, overwrite)
}

// channel is a connection between srrd and the process.
type channel struct {
	conn *net.UnixConn
	out  *gob.Encoder
	in   *gob.Decoder
}

func newChannel(c *net.UnixConn) *channel {
	return &channel{conn: c, out: gob.NewEncoder(c), in: gob.NewDecoder(c)}
}

// sendTimeout is how long either side may take to read what it is sent.
const sendTimeout = 5 * time.Second

func (c *channel) send(v any) error {
	_ = c.conn.SetWriteDeadline(time.Now().Add(sendTimeout))
	return c.out.Encode(v)
}

func dial(path string) (*channel, error) {
	c, err := net.DialTimeout("unix", path, time.Second)
	if err != nil {
		return nil, fmt.Errorf("connect to the mirror process: %w", err)
	}
	u := c.(*net.UnixConn)
	if _, err := subprocess.Peer(u); err != nil {
		u.Close()
		return nil, err
	}
	return newChannel(u), nil
}
