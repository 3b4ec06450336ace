package server_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/follower"
	"srr/internal/mirror/history"
	"srr/internal/mirror/nbd"
	"srr/internal/mirror/nbd/nbdtest"
	"srr/internal/mirror/server"
	"srr/internal/pki/pkitest"
	"srr/internal/transport/porttest"
)

const (
	service  = "disk"
	diskSize = 4 << 20
	// deviceSize has room for a growth.
	deviceSize = 3 * diskSize
)

// site is a cluster of real mirror processes. The test plays srrd and the voters, and uses the disk by its NBD socket.
type site struct {
	t      *testing.T
	pki    *pkitest.PKI
	hosts  []*host
	client *nbdtest.Client
	random *rand.Rand
	want   []byte // the content of the disk

	mu         sync.Mutex // guards the following
	name       string     // of the service after a rename
	record     string
	primary    *host
	lease      server.Lease
	change     mirror.Change
	serve      bool
	ignoreStop bool // the follower's request has no effect
	isSplit    bool // the other nodes have taken a stop, and see no primary

	consent         server.Consent
	failsCompletion bool // of a restore
}

type host struct {
	*server.Process
	name     string
	id       routerid.ID
	pki      string
	address  netip.AddrPort
	location disk.Location
	socket   string
	applied  server.Desired
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("the error is %v, want one with %q", err, text)
	}
}

// scenarioSlots bounds the sites that run at once. They mostly wait, so there are more than -parallel would allow. Under
// the race detector, all together would delay a replica beyond its timeout.
var scenarioSlots = make(chan struct{}, 6)

func runScenario(t *testing.T, name string, scenario func(*testing.T)) {
	scenarioSlots <- struct{}{}
	defer func() { <-scenarioSlots }()
	t.Run(name, scenario)
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > 2*time.Minute { // several scenarios run at once, also under the race detector
			t.Fatalf("not within 2 min: %s", what)
		}
	}
}

// shortDir has room for the path of a socket.
func shortDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "follow")
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

func newDevice(t *testing.T, external bool) disk.Location {
	l := disk.Location{Device: filepath.Join(t.TempDir(), "device")}
	check(t, os.WriteFile(l.Device, nil, 0o600))
	check(t, os.Truncate(l.Device, deviceSize))
	if external {
		l.Metadata = l.Device + ".metadata"
	}
	return l
}

// logOf falls silent with the test, which the identity store of a process outlives.
func logOf(t *testing.T, name string) *slog.Logger {
	var level slog.LevelVar
	t.Cleanup(func() { level.Set(slog.LevelError + 1) })
	return slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: &level})).With("at", name)
}

// newSite serves a disk with some data on n1, with a replica on n2. shape may change its record first.
func newSite(t *testing.T, shape func(*mirror.Record)) *site {
	ids := 0
	r, err := mirror.Create([]string{"n1", "n2"}, "n1", diskSize, "", false, func() string { ids++; return fmt.Sprintf("%016x", ids) })
	check(t, err)
	if shape != nil {
		shape(&r)
	}
	s := startSite(t, &r, newDevice(t, r.External()), newDevice(t, r.External()))
	s.scribble(40)
	return s
}

// startSite serves the disk of a record on its first node.
func startSite(t *testing.T, r *mirror.Record, devices ...disk.Location) *site {
	s := &site{t: t, pki: pkitest.New(t, "shop"), record: r.String(), random: rand.New(rand.NewPCG(1, uint64(len(devices))))}
	for i, l := range devices {
		h := &host{name: r.Copies[i].Node, id: routerid.ID(i + 1), address: porttest.Reserve(t), location: l, socket: filepath.Join(shortDir(t), "disk")}
		h.Process = server.NewProcess(logOf(t, h.name))
		h.pki = s.pki.Node(h.name, h.id)
		s.hosts = append(s.hosts, h)
	}
	s.edit(func() {})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for clock.Pause(ctx, 10*time.Millisecond) {
			s.edit(s.respond)
		}
	})
	t.Cleanup(func() {
		s.takeLease()
		cancel()
		running.Wait()
		for _, h := range s.hosts {
			h.Close(service)
		}
	})
	s.runOn(s.hosts[0])
	s.want = readAll(t, s.client)
	return s
}

// edit changes the state of the cluster, and gives each process its part.
func (s *site) edit(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	peers := map[string]netip.AddrPort{}
	for _, h := range s.hosts {
		peers[h.name] = h.address
	}
	for _, h := range s.hosts {
		w := server.DesiredMirror{Service: service, Device: h.location.Device, Metadata: h.location.Metadata, Peers: peers, Data: s.record, Force: true}
		w.Name = s.name
		w.Socket = h.socket
		w.Consent = s.consent
		w.State = filepath.Dir(h.socket)
		w.Stopped = s.isSplit
		if h == s.primary {
			state := h.State(service)
			w.Lease = s.lease
			w.Attempt = s.lease.Epoch
			w.Serve = s.serve
			w.Force = false
			w.Change = s.change
			w.Stopped = !s.serve && state.Used == 0
			if w.Stopped && state.StopRequest != 0 {
				w.Resync = s.lease.Epoch
			}
		}
		o := server.Desired{Cluster: "shop", Node: h.name, RouterID: h.id, PKI: h.pki, Listen: h.address, Mirrors: []server.DesiredMirror{w}}
		if !reflect.DeepEqual(o, h.applied) {
			h.applied = o
			h.Apply(&o)
		}
	}
}

// respond stores the primary's proposal, and stops the disk if the follower asks for that.
func (s *site) respond() {
	s.answerRestore()
	if s.primary == nil {
		return
	}
	state := s.primary.State(service)
	if state.Asked != "" {
		s.record = state.Asked
		s.lease.Until++ // a renewal also confirms a record that has not changed
	}
	if r, _ := mirror.Parse(s.record); s.change.Made(&r) {
		s.change = mirror.Change{}
	}
	if state.StopRequest != 0 && !s.ignoreStop {
		s.serve = false
	}
	r, _ := mirror.Parse(s.record)
	if request := state.Promotion.Supersede; request.IsDue(&r) && !s.ignoreStop {
		s.serve = false
		if state.Used == 0 && state.Resyncing == 0 {
			r.Supersede(request.History, time.Now())
			s.record = r.String()
		}
	}
}

// takeLease ends the primary without a clean stop.
func (s *site) takeLease() {
	if s.client != nil {
		s.client.Cut()
	}
	s.edit(func() { s.primary = nil })
	for _, h := range s.hosts {
		eventually(s.t, h.name+" has released the disk", func() bool {
			state := h.State(service)
			return state.Used == 0 && state.Resyncing == 0
		})
	}
}

// runOn returns when a node serves the disk, and all replicas are up to date.
func (s *site) runOn(h *host) {
	s.takeLease()
	epoch := s.lease.Epoch + 1
	s.edit(func() {
		s.primary = h
		s.lease = server.Lease{Epoch: epoch, Until: clock.SinceBoot() + time.Hour, Recorded: true}
		s.serve = true
	})
	eventually(s.t, h.name+" has tried to serve the disk", func() bool { return h.State(service).Tried == epoch })
	if state := h.State(service); state.Serving == 0 {
		s.t.Fatalf("%s does not serve the disk: %+v", h.name, state)
	}
	s.awaitRecord("all replicas are up to date", func(r *mirror.Record) bool { return r.Copies[0].Good && r.Copies[len(r.Copies)-1].Good })
	s.connect()
}

// connect waits while the server has not noticed the end of the previous client.
func (s *site) connect() {
	var err error
	eventually(s.t, "the disk has no other client", func() bool {
		s.client, err = nbdtest.Dial(s.primary.socket, service)
		return err == nil || !strings.Contains(err.Error(), nbd.ErrBusy.Error())
	})
	check(s.t, err)
}

func (s *site) awaitRecord(what string, holds func(*mirror.Record) bool) {
	s.t.Helper()
	eventually(s.t, what, func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		r, _ := mirror.Parse(s.record)
		return holds(&r)
	})
}

// propose has the primary change the record.
func (s *site) propose(c mirror.Change) {
	s.edit(func() { s.change = c })
	s.awaitRecord("the voters have the change", c.Made)
	s.edit(func() { s.change = mirror.Change{} })
}

// admit returns a token, for a point each second.
func (s *site) admit(valid time.Duration) *follower.Token {
	token := follower.NewToken(s.primary.Source(service))
	s.propose(mirror.Change{Follower: mirror.FollowerChange{Key: token.Fingerprint(), Expires: time.Now().Add(valid).Unix(), Every: 1}})
	parsed, err := follower.ParseToken(token.String())
	check(s.t, err)
	return parsed
}

// scribble writes or zeroes some ranges, of which the first ends with the disk. It returns the new content.
func (s *site) scribble(writes int) []byte {
	sector := mirror.BlockSize
	if len(s.want)%sector != 0 {
		sector = mirror.SectorSize
	}
	for i := range writes {
		data := make([]byte, (1+s.random.IntN(8))*sector)
		off := len(s.want) - len(data)
		if i > 0 {
			off = s.random.IntN(off/sector) * sector
		}
		if i%8 == 7 {
			check(s.t, s.client.Zero(int64(off), int64(len(data)), false, false))
		} else {
			_, _ = rand.NewChaCha8([32]byte{byte(s.random.Uint32()), byte(s.random.Uint32())}).Read(data)
			check(s.t, s.client.WriteAt(data, int64(off), false))
		}
		copy(s.want[off:], data)
	}
	check(s.t, s.client.Flush())
	return bytes.Clone(s.want)
}

func (s *site) feed() server.Feed { return s.primary.State(service).Feed }

func readAll(t *testing.T, c *nbdtest.Client) []byte {
	t.Helper()
	data := make([]byte, c.Size())
	for off := 0; off < len(data); off += 1 << 20 {
		_, err := c.ReadAt(data[off:min(off+1<<20, len(data))], int64(off))
		check(t, err)
	}
	return data
}

// distant is a real follower.
type distant struct {
	t *testing.T
	follower.Setup
	isFull atomic.Bool
	exited chan struct{}
	stop   func()
}

func newDistant(t *testing.T, l disk.Location) *distant {
	d := &distant{t: t}
	d.Setup = follower.Setup{Device: l.Device, Metadata: l.Metadata, History: t.TempDir()}
	d.Dir = shortDir(t)
	d.Room = func(string) (int64, error) {
		if d.isFull.Load() {
			return 0, nil
		}
		return 1 << 30, nil
	}
	return d
}

// followed returns a site, and its follower with a current point.
func followed(t *testing.T, shape func(*mirror.Record)) (*site, *distant) {
	s := newSite(t, shape)
	d := newDistant(t, newDevice(t, s.primary.location.Metadata != ""))
	d.follow(s)
	d.catchUp(s)
	return s, d
}

func (d *distant) setUp(token *follower.Token) error {
	d.Token = token
	return d.Start(d.t.Context())
}

func (d *distant) follow(s *site) {
	d.t.Helper()
	check(d.t, d.setUp(s.admit(time.Hour)))
	d.run()
}

func (d *distant) run() {
	ctx, cancel := context.WithCancel(context.Background())
	exited := make(chan struct{})
	home := d.Home
	go func() {
		defer close(exited)
		if err := follower.Run(ctx, home, logOf(d.t, "follower")); err != nil {
			d.t.Errorf("the follower has failed: %v", err)
		}
	}()
	d.exited = exited
	d.stop = func() {
		cancel()
		<-exited
	}
	d.t.Cleanup(d.stop)
	d.await("the follower responds", func(*follower.Status) bool { return true })
}

func (d *distant) ask(q follower.Request) (follower.Status, error) { return d.Send(d.t.Context(), q) }

func (d *distant) must(verb follower.Verb, point string) follower.Status {
	d.t.Helper()
	status, err := d.ask(follower.Request{Verb: verb, Opened: follower.Opened{Point: point}})
	check(d.t, err)
	return status
}

func (d *distant) await(what string, holds func(*follower.Status) bool) (status follower.Status) {
	d.t.Helper()
	eventually(d.t, what, func() bool {
		var err error
		status, err = d.ask(follower.Request{Verb: follower.VerbStatus})
		return err == nil && holds(&status)
	})
	return status
}

func (d *distant) awaitProblem(text string) follower.Status {
	d.t.Helper()
	return d.await("the follower reports: "+text, func(s *follower.Status) bool { return strings.Contains(s.Problem, text) })
}

func (d *distant) awaitExit() {
	d.t.Helper()
	select {
	case <-d.exited:
	case <-time.After(30 * time.Second):
		d.t.Fatal("the follower still runs after its promotion")
	}
}

// catchUp waits for a point that is later than all writes, checks its content, and pins it.
func (d *distant) catchUp(s *site) history.Point {
	d.t.Helper()
	now := time.Now()
	status := d.await("a current point", func(s *follower.Status) bool { return s.Last() != nil && s.Last().Confirmed.After(now) })
	d.must(follower.VerbPin, status.Last().ID)
	d.expect(status.Last().ID, s.want)
	return *status.Last()
}

func (d *distant) open(point string) *nbdtest.Client {
	d.t.Helper()
	socket := filepath.Join(d.Dir, "point")
	_, err := d.ask(follower.Request{Verb: follower.VerbOpen, Opened: follower.Opened{Point: point, Socket: socket}})
	check(d.t, err)
	c, err := nbdtest.Dial(socket, d.Name)
	check(d.t, err)
	d.t.Cleanup(c.Cut)
	return c
}

// expect compares a point with a state of the disk.
func (d *distant) expect(point string, want []byte) {
	d.t.Helper()
	c := d.open(point)
	if !bytes.Equal(readAll(d.t, c), want) {
		d.t.Fatalf("the point %s has other data than the disk had", point)
	}
	check(d.t, c.Close())
	d.must(follower.VerbClose, "")
}

// promotedSite serves the follower's device in a cluster of its own.
func (d *distant) promotedSite() *site {
	l := disk.Location{Device: d.Device, Metadata: d.Metadata}
	h, err := l.ReadHead()
	check(d.t, err)
	r, err := mirror.Rebuild("dr1", map[string]mirror.Head{"dr1": h}, "fedcba9876543210")
	check(d.t, err)
	return startSite(d.t, &r, l)
}
