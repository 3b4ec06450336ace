package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"srr/internal/api"
	"srr/internal/base/sockets"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/owners"
	"srr/internal/transport"
)

// Request asks a node whether it could create a new replica on its device, without changing anything. With OfPrimary it
// addresses the running primary instead. Its field names are a wire format.
type Request struct {
	Service   string
	Size      int64 // of the mirror
	Overwrite bool  // existing data on the device may be destroyed
	Primary   bool  // the node must also be able to serve the disk to applications
	Inspect   bool  // only the Inspection is wanted
	Grow      bool  // only the Room of the device is wanted, which may hold the replica
	// Survey: only the Candidate is wanted. With Primary the node must be able to adopt its device.
	Survey bool `json:",omitempty"`
	// External: the mirror has external metadata.
	External bool `json:",omitempty"`
	// Filled: the device may have an earlier copy, and the mount point may have files, since it may be the source.
	Filled bool `json:",omitempty"`
	// Owners: only their local IDs are wanted, and in Unfit why the disk could not be mounted.
	Owners *api.Owners `json:",omitempty"`

	OfPrimary *PrimaryRequest `json:",omitempty"`

	from string // the requesting node, according to its certificate
}

// Response is the mirror process's reply to a Request.
type Response struct {
	Unfit string `json:"unfit,omitempty"` // why the device cannot be used; empty: it can
	// UnfitCode classifies Unfit. Send supplies it for older versions.
	UnfitCode mirror.FaultCode `json:"unfit_code,omitempty"`

	Room int64 `json:"room,omitempty"` // bytes of data that fit on it; older versions leave it 0
	// Erases says what is on a device that Request.Overwrite would erase; older versions leave it empty.
	Erases string `json:"erases,omitempty"`
	// Format is the latest on-disk format that the process supports; older versions leave it 0.
	Format int `json:"format,omitempty"`
	// External: the process supports external metadata.
	External  bool       `json:"external,omitempty"`
	Restores  bool       `json:"restores,omitempty"` // with Inspection: it supports a restore from the follower
	Candidate *Candidate `json:"candidate,omitempty"`

	Owners     *api.Owners `json:"owners,omitempty"`     // versions that cannot fill a disk leave it nil
	Inspection *Inspection `json:"inspection,omitempty"` // older versions leave it nil
	Progress   *Progress   `json:"progress,omitempty"`   // for a PrimaryRequest
	Source     *Source     `json:"source,omitempty"`     // with Inspection, from a version that can feed a follower
}

// requestTimeout is how long a node may take to be reached and to examine its device.
const requestTimeout = 10 * time.Second

// Send sends the request to the mirror process of a node, which may be the local one.
func (q Request) Send(ctx context.Context, id Identity, node string, at ...netip.AddrPort) (Response, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, requestTimeout, fmt.Errorf("no answer within %v", requestTimeout))
	defer cancel()
	conn, err := transport.Dial(ctx, sockets.Host{}, at, transport.NodeTLS(id, node), Protocol)
	if err != nil {
		return Response{}, err
	}
	defer conn.Close()
	var r reply
	if err = writeGreeting(conn, greeting{Question: &q}); err == nil {
		err = readGreeting(conn, &r)
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return Response{}, context.Cause(ctx)
	case r.Error != "":
		return Response{}, errors.New(r.Error)
	}
	r.UnfitCode = receivedCode(r.Unfit, r.UnfitCode)
	return r.Response, err
}

// handleRequest dispatches a Request; by default it examines the device of a mirror on this node.
func (p *process) handleRequest(q *Request) reply {
	if q.OfPrimary != nil {
		return p.handlePrimaryRequest(q.OfPrimary, q.from)
	}
	if q.Inspect {
		return reply{Response: Response{Inspection: p.inspect(q.Service), Source: p.source(q.Service), Restores: true}}
	}
	p.mu.Lock()
	u := p.units[q.Service]
	p.mu.Unlock()
	if u == nil {
		return reply{Error: "it does not have the disk configured"}
	}
	if q.Owners != nil {
		return u.examineForFill(*q.Owners)
	}
	var a Response
	var err error
	switch {
	case q.Survey:
		a.Candidate, err = u.survey(q)
	case q.Grow:
		a.Room, err = u.room(q)
	default:
		a.Room, err = u.examine(q)
		if err == nil && q.Overwrite {
			a.Erases = u.content()
		}
	}
	if err != nil {
		return reply{Response: Response{Unfit: err.Error(), UnfitCode: mirror.CodeOf(err)}}
	}
	return reply{Response: a}
}

// examineForFill responds to Request.Owners.
func (u *unit) examineForFill(wanted api.Owners) reply {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	local, err := owners.Local(ctx, wanted)
	if err != nil {
		return reply{Error: err.Error()}
	}
	u.mu.Lock()
	use := u.desired.Use
	u.mu.Unlock()
	a := Response{Owners: &local}
	if use.Mount != "" && errors.Is(use.checkHidden(), errNotEmpty) {
		a.Unfit = "the mount point " + use.Mount + " is not empty: stop what uses it, and rename it"
	}
	return reply{Response: a}
}

// content says what is on the device; empty: nothing.
func (u *unit) content() string {
	u.mu.Lock()
	l := u.desired.location()
	u.mu.Unlock()
	if what := l.Content(); what != "" {
		return what + " on " + l.Device
	}
	return ""
}

// examine returns the room on the device, or the reason why openReplica would not create a replica there.
func (u *unit) examine(q *Request) (int64, error) {
	u.opening.Lock()
	defer u.opening.Unlock()
	u.mu.Lock()
	device, use, recorded, node := u.desired.Device, u.desired.Use, u.desired.Data != "", u.node
	name, l := cmp.Or(u.desired.Name, q.Service), u.desired.location()
	u.mu.Unlock()
	if err := checkLayout(l, q.External); err != nil {
		return 0, err
	}
	if err := u.checkOwner(device); err != nil {
		return 0, err
	}
	s := u.state()
	if s.Device == device && !q.Overwrite {
		return 0, mirror.FaultOccupied.Errorf("%s already holds a replica of this disk: an out-of-date replica is resynced automatically, and --overwrite rebuilds it", device)
	}
	// The source may have been renamed, so that nothing else keeps the application from starting on an empty disk.
	if !q.Filled && !q.Overwrite && disk.HasCompleteFill(device) {
		return 0, mirror.FaultOccupied.Errorf("%s has the copy of an interrupted creation with --fill: "+
			"repeat that command, or erase the copy with --overwrite", device)
	}
	room, err := s.Examine(device, l.Metadata, q.Overwrite)
	if _, is := errors.AsType[*disk.ReplicaError](err); is {
		err = fmt.Errorf("%w. To compare it with the others, or continue from it: srrctl mirror accept %s %s", err, name, node)
		if recorded { // The disk has other replicas, and nothing else gives this node one.
			err = mirror.FaultOccupied.Errorf("%w. If nobody needs it, --overwrite erases it", err)
		}
	}
	if err == nil && q.Primary {
		use.Covers = q.Filled // otherwise a new disk is empty, so the files would be missed
		err = use.Check()
	}
	if err != nil {
		return 0, err
	}
	return room, l.Fit(room, q.Size)
}
