package server

import (
	"cmp"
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

// srrd and the mirror process exchange gob over a unix socket, because gob tolerates added fields. Field names are
// therefore a wire format: never rename them. Both sides repeatedly send their complete state, so there are no commands
// that could be lost.

// Socket is the name of the process's socket in srrd's run directory.
const Socket = "mirror.sock"

// Desired is the state that srrd wants the mirror process to reach.
type Desired struct {
	Cluster, Node string
	RouterID      routerid.ID
	PKI           string                  // directory of this node's certificates
	Listen        netip.AddrPort          // where primaries connect to this node's replicas
	Links         map[string][]netip.Addr // see transport.Links
	Mirrors       []DesiredMirror
	Lists         []byte // CRLs in PEM, while srrd cannot write them to PKI
	ResyncRate    int64  // bytes a second that all resyncs together may send; 0: no limit
}

// DesiredMirror is the desired state of one mirror, with its lease and record.
type DesiredMirror struct {
	Service  string // the ID of the service, which a rename does not change
	Name     string // of the service, for messages; older versions leave it empty
	Device   string
	State    string                    // directory for this node's state outside the device
	Use                                // how applications access the disk
	Peers    map[string]netip.AddrPort // where other nodes serve their replicas
	Data     string                    // the voters' record; see mirror.Parse
	Lease    Lease                     // of this node
	Serve    bool                      // serve the disk to applications on this node
	Force    bool                      // without Serve: release the disk even if it is in use
	Attempt  uint64                    // changes with each call of Client.Serve
	Change   mirror.Change             // to be proposed to the voters if this node is the primary
	Suspend  bool                      // hold requests for the next process
	Resync   uint64                    // epoch of a lease under which outdated replicas are to be resynced, also without Serve; 0: none
	Stopped  bool                      // an operator or the follower has stopped the service, and this node sees it run nowhere
	Consent  Consent                   // to a restore from the follower
	Settings mirror.Settings
	Mkfs     []string // options for the creation of the file system

	StoppedFor string // the tag of the tentative request for which the service is to stay stopped; see StopTag

	Metadata     string // as in disk.Location. Older versions ignore it, and refuse the record of such a mirror
	DRBDMetadata string // DRBD's external metadata, as for drbd.MetaDisk
}

func (w *DesiredMirror) location() disk.Location {
	return disk.Location{Device: w.Device, Metadata: w.Metadata}
}

func (w *DesiredMirror) name() string { return cmp.Or(w.Name, w.Service) }

// Use is how applications access the disk. With neither field set, it is the block device /dev/srr/SERVICE.
type Use struct {
	Mount        string // directory
	MountOptions string // as for mount -o
	Socket       string // for applications that speak NBD, such as qemu
	Covers       bool   // the mount may hide files, as that of an adopted device has done before
}

// Lease is this node's right to be the primary.
type Lease struct {
	Epoch uint64        // 0: it has none
	Until time.Duration // time since boot at which all I/O must fail
	// Recorded: a majority of the voters has Data.
	Recorded bool
}

// Status is the complete state that the mirror process reports.
type Status struct {
	Software  string // version and build of the process
	HandsOver bool   // it supports DesiredMirror.Suspend, and passes its clients to a successor
	States    []State
	Binding   transport.Binding // of the mirror port; older versions leave it zero
}

// State is the state of one mirror on this node.
type State struct {
	Service string
	Serving uint64 // the epoch under which applications can use it; 0: they cannot
	Used    uint64 // the epoch under which this node holds it, perhaps still in use; 0: none
	Busy    bool   // serving is starting, perhaps again after the process was killed
	Tried   uint64 // the last Attempt
	Ended   string // why serving ended by itself, or did not start
	Asked   string // the record proposed to the voters; empty: none
	Problem string // the fault of the local replica
	Device  string // on which the process has the local replica open; empty: none
	Copies  []mirror.ReplicaState
	Verify  mirror.VerifyState // only with Copies
	Growth  Growth             // only while Serving
	Feed    Feed               // only with Copies
	// StopRequest counts the follower's requests to stop the service; 0: none has arrived recently.
	StopRequest uint64
	Restore     RestoreStep // the last one that a restore has asked for
	Promotion   Promotion

	// EndedCode and ProblemCode classify Ended and Problem. The Client supplies them for older versions.
	EndedCode, ProblemCode mirror.FaultCode

	Diskless   bool   // the local replica has failed, and applications are served by the others
	Reconnects uint64 // of the kernel's device, since it was opened

	Hangs     bool // requests to the device have not returned, so the process cannot end
	Suspended bool // DesiredMirror.Suspend has taken effect

	CanResync bool   // the process supports DesiredMirror.Resync, and the local replica is open and fit as a source
	Resyncing uint64 // the epoch under which it resyncs without serving; Used is 0 meanwhile
}

// Faulty reports whether Problem needs an operator. A missing record does not: the process gets it later than srrd.
func (s *State) Faulty() bool { return s.Problem != "" && needsOperator(s.ProblemCode) }

func needsOperator(c mirror.FaultCode) bool {
	return c != mirror.FaultNoRecordYet && c != mirror.FaultFollowing
}

// Examine is disk.Examine for a device that the process may have open for this very mirror.
func (s *State) Examine(device, metadata string, overwrite bool) (int64, error) {
	l := disk.Location{Device: device, Metadata: metadata}
	if s.Device == device {
		return l.Room()
	}
	return l.Examine(overwrite)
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

// sendTimeout is how long either side may take to read a message.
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
