package server_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/identity"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/follower"
	"srr/internal/mirror/server"
)

// TestFollower runs a real follower against real mirror processes. The scenarios mostly wait for the next point, so all
// run at once, whatever the number of CPUs.
func TestFollower(t *testing.T) {
	t.Parallel()
	var all sync.WaitGroup
	for name, scenario := range map[string]func(*testing.T){
		"token": testToken, "replaced": testReplaced, "revoked": testRevoked, "strangers": testStrangers, "older node": testOlderNode,
		"zeroing": testZeroing, "corruption": testCorruption, "other CA": testOtherCA, "renamed": testRenamed,
		"cut": testCut, "restart": testRestart, "failover": testFailover, "setup": testSetup, "wrong device": testWrongDevice,
		"missing history": testMissingHistory, "restored history": testRestoredHistory, "full history": testFullHistory,
		"open": testOpen, "adopted": testAdopted, "growth": testGrowth, "planned": testPlanned, "forced": testForced,
		"hung primary": testHungPrimary, "hung standby": testHungStandby, "new primary": testNewPrimary, "split source": testSplitSource,
		"forced without room": testForcedWithoutRoom, "open after an error": testOpenAfterError, "slow start": testSlowStart,
	} {
		all.Go(func() { runScenario(t, name, scenario) })
	}
	all.Wait()
}

const notAdmitted = "is not admitted"

// testToken: a token expires, and admits one host.
func testToken(t *testing.T) {
	s := newSite(t, nil)
	first, second := newDistant(t, newDevice(t, false)), newDistant(t, newDevice(t, false))
	wantError(t, first.setUp(s.admit(-time.Second)), notAdmitted)
	token := s.admit(time.Hour)
	check(t, first.setUp(token))
	check(t, second.setUp(token))
	first.run()
	first.catchUp(s)
	second.run()
	if status := second.awaitProblem(notAdmitted); status.ReceivedBytes != 0 {
		t.Errorf("a second host has received %d bytes with a used token, want none", status.ReceivedBytes)
	}
	wantError(t, newDistant(t, newDevice(t, false)).setUp(token), notAdmitted)
	settings, err := first.Load()
	check(t, err)
	if settings.Token != nil {
		t.Error("the follower has kept its token, want only its own key")
	}
}

// testReplaced: a new token ends the connection. With it, the follower continues without a full copy.
func testReplaced(t *testing.T) {
	s, d := followed(t, nil)
	old, was := d.catchUp(s), bytes.Clone(s.want)
	token := s.admit(time.Hour)
	s.scribble(2)
	d.awaitProblem(notAdmitted)
	d.expect(old.ID, was)
	check(t, d.setUp(token))
	d.run()
	d.catchUp(s)
	d.expectReceived(2)
	d.expect(old.ID, was)
}

// expectReceived fails if the process has received more than so many writes of scribble.
func (d *distant) expectReceived(writes int64) {
	d.t.Helper()
	if got, most := d.must(follower.VerbStatus, "").ReceivedBytes, writes*8*mirror.BlockSize; got > most {
		d.t.Errorf("the follower has received %d bytes, want at most %d", got, most)
	}
}

// testRevoked: nothing that is written after a revocation arrives, and the source cannot be stopped.
func testRevoked(t *testing.T) {
	s, d := followed(t, nil)
	was := bytes.Clone(s.want)
	s.propose(mirror.Change{Follower: mirror.FollowerChange{Remove: true}})
	s.scribble(10)
	status := d.awaitProblem(notAdmitted)
	d.expect(status.Last().ID, was)
	eventually(t, "the request to stop is refused", func() bool {
		status, _ := d.ask(follower.Request{Verb: follower.VerbStopSource, ID: "stop"})
		return strings.Contains(status.Stop.Problem, notAdmitted)
	})
	s.scribble(1)
}

func guestTLS(t *testing.T, source *server.Source) *tls.Config {
	hash, err := hex.DecodeString(source.Authorities[0])
	check(t, err)
	return identity.FollowerTLS([][sha256.Size]byte{[sha256.Size]byte(hash)}, "n1", "")
}

// testStrangers: only a signature of this session by the admitted key counts, and only in this protocol.
func testStrangers(t *testing.T) {
	s, d := followed(t, nil)
	settings, err := d.Load()
	check(t, err)
	own, other := ed25519.NewKeyFromSeed(settings.Seed), ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	proof := func(named, signer ed25519.PrivateKey, message []byte) server.Proof {
		return server.Proof{Key: named.Public().(ed25519.PublicKey), Signature: ed25519.Sign(signer, message)}
	}
	greet := func(proofs func([]byte) []server.Proof, hello server.FollowerHello) server.Welcome {
		w, _ := server.GreetAsGuest(t.Context(), s.primary.address, guestTLS(t, settings.Source), func(challenge []byte) any {
			return server.SignedHello{FollowerHello: hello, Proofs: proofs(challenge)}
		})
		return w
	}
	var earlier []byte
	valid := func(challenge []byte) []server.Proof {
		earlier = challenge
		return []server.Proof{proof(own, own, challenge)}
	}
	if w := greet(valid, server.FollowerHello{}); !w.Enrolled {
		t.Fatalf("the follower's own key gets %+v, want a welcome", w)
	}
	for name, proofs := range map[string]func([]byte) []server.Proof{
		"no signature":          func([]byte) []server.Proof { return nil },
		"another signer":        func(c []byte) []server.Proof { return []server.Proof{proof(own, other, c)} },
		"another session":       func([]byte) []server.Proof { return []server.Proof{proof(own, own, earlier)} },
		"another key":           func(c []byte) []server.Proof { return []server.Proof{proof(other, other, c)} },
		"a short key":           func([]byte) []server.Proof { return []server.Proof{{Key: []byte{1}}} },
		"the key as a token":    func(c []byte) []server.Proof { return []server.Proof{proof(other, other, c), proof(own, own, c)} },
		"an unsigned first key": func(c []byte) []server.Proof { return []server.Proof{proof(own, other, c), proof(other, other, c)} },
	} {
		w := greet(proofs, server.FollowerHello{Feed: true, Stop: "stop"})
		w.Error = ""
		if w != (server.Welcome{}) {
			t.Errorf("a client with %s gets %+v, want nothing but an error", name, w)
		}
	}
	if n := s.primary.State(service).StopRequest; n != 0 {
		t.Errorf("the source has taken %d requests to stop from strangers, want none", n)
	}
	if server.AskAsGuest(t.Context(), s.primary.address, guestTLS(t, settings.Source), service) == nil {
		t.Error("a client without a certificate gets a reply in the protocol of the nodes, want none")
	}
}

// testOlderNode: a listener without the protocol is what the released versions have.
func testOlderNode(t *testing.T) {
	s := newSite(t, nil)
	token := s.admit(time.Hour)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	go func() {
		_ = server.NewListener(s.pki.Store("old", 9), nil, slog.New(slog.DiscardHandler)).Serve(t.Context(), l)
	}()
	token.Source.Nodes = []server.SourceNode{{Name: "old", Addresses: []netip.AddrPort{l.Addr().(*net.TCPAddr).AddrPort()}}}
	wantError(t, newDistant(t, newDevice(t, false)).setUp(token), "old: its mirror process is of a version without followers")
}

// testCut: the session continues after a broken connection, without a comparison.
func testCut(t *testing.T) {
	s, d := followed(t, nil)
	before := d.must(follower.VerbStatus, "").ComparedBytes
	s.scribble(20)
	s.primary.CutFollower(service)
	d.awaitProblem("has ended")
	s.scribble(20)
	d.catchUp(s)
	if compared := d.must(follower.VerbStatus, "").ComparedBytes - before; compared != 0 {
		t.Errorf("%d bytes were compared after the cut, want none", compared)
	}
}

// testRestart: the points survive the process, and only the changes are sent.
func testRestart(t *testing.T) {
	s, d := followed(t, nil)
	old, was := d.catchUp(s), bytes.Clone(s.want)
	d.stop()
	s.scribble(3)
	d.run()
	d.catchUp(s)
	d.expectReceived(3)
	d.expect(old.ID, was)
	if got := d.must(follower.VerbStatus, "").ComparedBytes; got != 0 {
		t.Errorf("the follower has compared %d bytes after its restart, want none", got)
	}
}

// testFailover: the follower finds the next primary, and gets the writes that the former one has not sent.
func testFailover(t *testing.T) {
	s, d := followed(t, nil)
	s.awaitRecord("the voters have a point", func(r *mirror.Record) bool { return r.Follower.Point.ID != "" })
	d.stop()
	s.scribble(3)
	s.runOn(s.hosts[1])
	s.scribble(3)
	d.run()
	d.catchUp(s)
	d.expectReceived(6)
}

// testHungPrimary: the follower leaves a primary for which only the kernel responds, so that it can find a successor.
func testHungPrimary(t *testing.T) {
	s, d := followed(t, nil)
	func() {
		defer s.primary.FreezeVolume(service)()
		d.awaitProblem("timeout")
	}()
	d.catchUp(s)
}

// testHungStandby: a request to stop does not lapse at the primary while another node leaves it unanswered.
func testHungStandby(t *testing.T) {
	s, d := followed(t, nil)
	s.edit(func() { s.ignoreStop = true })
	defer s.hosts[1].Freeze()()
	var before uint64
	eventually(t, "the primary has taken three requests", func() bool {
		_, _ = d.ask(follower.Request{Verb: follower.VerbStopSource, ID: "stop"})
		requests := s.primary.State(service).StopRequest
		if requests < before {
			t.Fatal("the request has lapsed, want it renewed in time")
		}
		before = requests
		return requests >= 3
	})
}

// testNewPrimary: the disk has moved to a node that was added while the follower was away.
func testNewPrimary(t *testing.T) {
	s := newSite(t, nil)
	token := s.admit(time.Hour)
	token.Source.Nodes = token.Source.Nodes[1:]
	d := newDistant(t, newDevice(t, false))
	check(t, d.setUp(token))
	d.run()
	d.catchUp(s)
}

// testSplitSource: after a forced promotion, a node that merely sees no primary does not confirm the stop.
func testSplitSource(t *testing.T) {
	s, d := followed(t, nil)
	s.edit(func() {
		s.ignoreStop = true
		s.isSplit = true
	})
	d.force(d.catchUp(s).ID)
	d.await("all nodes have responded", func(s *follower.Status) bool { return s.Stop.Reached })
	if status, _ := d.ask(follower.Request{Verb: follower.VerbStatus}); !status.MustStop {
		t.Error("the source counts as stopped, while its primary still serves")
	}
}

func (d *distant) force(point string) {
	d.t.Helper()
	_, err := d.ask(follower.Request{Verb: follower.VerbPromote, Opened: follower.Opened{Point: point}, Force: true})
	check(d.t, err)
}

// testForcedWithoutRoom: the writes that an operator wants to be rid of have filled the history.
func testForcedWithoutRoom(t *testing.T) {
	s, d := followed(t, nil)
	point, was := d.catchUp(s), bytes.Clone(s.want)
	s.scribble(20)
	d.catchUp(s)
	d.isFull.Store(true)
	d.force(point.ID)
	d.expectServed(was)
}

// testOpenAfterError: an open point stays readable while each attempt to follow fails, here because the device is too small.
func testOpenAfterError(t *testing.T) {
	s, d := followed(t, (*mirror.Record).Upgrade)
	point, was := d.catchUp(s), bytes.Clone(s.want)
	c := d.open(point.ID)
	check(t, os.Truncate(d.Device, disk.Offset(diskSize)))
	s.propose(mirror.Change{Size: 2 * diskSize})
	d.awaitProblem(d.Device)
	if !bytes.Equal(readAll(t, c), was) {
		t.Error("the open point has other data than the disk had")
	}
}

// testSetup: a setup that is refused has changed nothing, and leaves the token valid.
func testSetup(t *testing.T) {
	s := newSite(t, nil)
	token := s.admit(time.Hour)
	d := newDistant(t, newDevice(t, false))
	check(t, os.Truncate(d.Device, diskSize/2))
	wantError(t, d.setUp(token), d.Device)
	data := bytes.Repeat([]byte("data"), deviceSize/4)
	check(t, os.WriteFile(d.Device, data, 0o600))
	wantError(t, d.setUp(token), "give --overwrite")
	expectFile(t, d.Device, data)
	d.Overwrite = true
	check(t, d.setUp(token))
	check(t, d.setUp(token))
	d.run()
	d.catchUp(s)

	other := newDistant(t, newDevice(t, false))
	other.History = d.History
	wantError(t, other.setUp(s.admit(time.Hour)), "the history of another device")
}

func contentOf(t *testing.T, path string) []byte {
	data, err := os.ReadFile(path)
	check(t, err)
	return data
}

func expectFile(t *testing.T, path string, want []byte) {
	t.Helper()
	if !bytes.Equal(contentOf(t, path), want) {
		t.Errorf("%s was written to, want it left alone", path)
	}
}

// refuses starts the follower, and expects that it reports a problem on both sides, and leaves its device alone.
func (d *distant) refuses(s *site, problem string) {
	d.t.Helper()
	was := contentOf(d.t, d.Device)
	s.scribble(5)
	d.run()
	d.awaitProblem(problem)
	eventually(d.t, "the source knows the problem", func() bool { return strings.Contains(s.feed().Fault, problem) })
	expectFile(d.t, d.Device, was)
}

// testWrongDevice: the path leads to a replica of the same mirror for a while.
func testWrongDevice(t *testing.T) {
	s, d := followed(t, nil)
	d.stop()
	check(t, os.Rename(d.Device, d.Device+".away"))
	check(t, os.WriteFile(d.Device, contentOf(t, s.hosts[1].location.Device), 0o600))
	d.refuses(s, "is not the device that this follower has set up")
	check(t, os.Rename(d.Device+".away", d.Device))
	d.catchUp(s)
}

// testMissingHistory: its file system is not mounted for a while.
func testMissingHistory(t *testing.T) {
	s, d := followed(t, nil)
	d.stop()
	check(t, os.Rename(d.History, d.History+".away"))
	check(t, os.Mkdir(d.History, 0o700))
	d.refuses(s, "check that its file system is mounted")
	check(t, os.Remove(d.History))
	check(t, os.Rename(d.History+".away", d.History))
	d.catchUp(s)
}

// testRestoredHistory: an older history does not fit the device. The remedy that the error names works.
func testRestoredHistory(t *testing.T) {
	s, d := followed(t, nil)
	catalog := filepath.Join(d.History, "catalog.json")
	backup := contentOf(t, catalog)
	for range 2 {
		s.scribble(5)
		d.catchUp(s)
	}
	d.stop()
	check(t, os.WriteFile(catalog, backup, 0o600))
	d.refuses(s, "restored or changed alone")
	check(t, os.RemoveAll(d.History))
	wantError(t, d.setUp(nil), "that its file system is mounted")
	d.Overwrite = true
	check(t, d.setUp(nil))
	d.run()
	d.catchUp(s)
	d.expectReceived(5)
}

// testFullHistory: the application and all points are unaffected, and the follower continues when there is room.
func testFullHistory(t *testing.T) {
	s, d := followed(t, nil)
	was := bytes.Clone(s.want)
	d.isFull.Store(true)
	s.scribble(20)
	status := d.awaitProblem("the history is full")
	eventually(t, "the source knows the problem", func() bool { return strings.Contains(s.feed().Fault, "the history is full") })
	s.scribble(20)
	d.expect(status.Last().ID, was)
	d.isFull.Store(false)
	d.catchUp(s)
	d.expect(status.Last().ID, was)
	if fault := s.feed().Fault; fault != "" {
		t.Errorf("the source still shows %q, want no fault", fault)
	}
}

// testOpen: an open point takes writes and stays as it is, while the replication continues.
func testOpen(t *testing.T) {
	s, d := followed(t, nil)
	point, was := d.catchUp(s), bytes.Clone(s.want)
	c := d.open(point.ID)
	scratch := site{t: t, client: c, random: s.random, want: bytes.Clone(was)}
	scratch.scribble(20)
	s.scribble(40)
	written := time.Now()
	d.await("a later point", func(s *follower.Status) bool { return s.Last().Confirmed.After(written) })
	for _, verb := range []follower.Verb{follower.VerbOpen, follower.VerbDrop, follower.VerbPromote} {
		_, err := d.ask(follower.Request{Verb: verb, Opened: follower.Opened{Point: point.ID}, Force: true})
		wantError(t, err, "srrctl follow close")
	}
	for _, verb := range []follower.Verb{follower.VerbPin, follower.VerbDrop} {
		_, err := d.ask(follower.Request{Verb: verb, Opened: follower.Opened{Point: "unknown"}})
		wantError(t, err, "there is no point unknown")
	}
	if !bytes.Equal(readAll(t, c), scratch.want) {
		t.Error("the open point has other data than its own writes over the point")
	}
	d.must(follower.VerbClose, "")
	d.expect(point.ID, was)
	d.must(follower.VerbDrop, point.ID)
	d.await("the dropped point is gone", func(s *follower.Status) bool { return s.Points[0].ID != point.ID })
	d.catchUp(s)
}

func adopted(r *mirror.Record) { r.Externalize(diskSize-3*mirror.SectorSize, mirror.SectorSize) }

// testAdopted: external metadata, small sectors, and a size that is no multiple of a block.
func testAdopted(t *testing.T) {
	s := newSite(t, adopted)
	wantError(t, newDistant(t, newDevice(t, false)).setUp(s.admit(time.Hour)), "give --metadata")
	d := newDistant(t, newDevice(t, true))
	check(t, os.Truncate(d.Device, int64(len(s.want))))
	d.follow(s)
	first, was := d.catchUp(s), bytes.Clone(s.want)
	s.scribble(20)
	d.catchUp(s)
	d.expect(first.ID, was)
	s.scribble(20)
	d.promote()
	expectFile(t, d.Device, s.want)
	d.expectServed(s.want)
}

// testGrowth: the follower waits for a device with room, and earlier points keep their size.
func testGrowth(t *testing.T) {
	for name, shape := range map[string]func(*mirror.Record){"internal": (*mirror.Record).Upgrade, "adopted": adopted} {
		t.Run(name, func(t *testing.T) {
			s, d := followed(t, shape)
			first, was := d.catchUp(s), bytes.Clone(s.want)
			check(t, os.Truncate(d.Device, disk.Offset(diskSize)))
			s.propose(mirror.Change{Size: 2 * diskSize})
			eventually(t, "the disk has grown", func() bool { return s.primary.State(service).Growth.Size == 2*diskSize })
			s.client.Cut()
			s.connect()
			s.want = readAll(t, s.client)
			s.scribble(20)
			d.awaitProblem(d.Device)
			eventually(t, "the source knows the problem", func() bool { return s.feed().Fault != "" })
			time.Sleep(1500 * time.Millisecond) // The follower has tried again.
			if s.feed().Fault == "" {
				t.Error("the source has forgotten the fault, want it kept until the follower attaches")
			}
			check(t, os.Truncate(d.Device, deviceSize))
			d.catchUp(s)
			if fault := s.feed().Fault; fault != "" {
				t.Errorf("the source still has the fault %q, want none", fault)
			}
			d.expect(first.ID, was)
		})
	}
}

// promote is a planned promotion, as by srrctl.
func (d *distant) promote() {
	d.t.Helper()
	var status follower.Status
	eventually(d.t, "the last writes have arrived", func() bool {
		status, _ = d.ask(follower.Request{Verb: follower.VerbStopSource, ID: "stop"})
		return status.Stop.Final != ""
	})
	d.must(follower.VerbPromote, status.Stop.Final)
	d.awaitExit()
}

// expectServed starts a cluster on the promoted device.
func (d *distant) expectServed(want []byte) *site {
	d.t.Helper()
	s := d.promotedSite()
	if !bytes.Equal(s.want, want) {
		d.t.Fatal("the promoted disk has other data than its point")
	}
	return s
}

// testPlanned: no write is lost, and the history is gone.
func testPlanned(t *testing.T) {
	s, d := followed(t, nil)
	_, err := d.ask(follower.Request{Verb: follower.VerbPromote, Opened: follower.Opened{Point: d.catchUp(s).ID}})
	wantError(t, err, "give the command again")
	s.scribble(40)
	d.promote()
	d.expectServed(s.want)
	if files, _ := os.ReadDir(d.History); len(files) > 0 {
		t.Errorf("the history still has %v, want nothing", files)
	}
}

// testForced: the source is stopped as soon as it complies. In the failback, the writes that were lost are a pinned point.
func testForced(t *testing.T) {
	old, d := followed(t, nil)
	point, was := d.catchUp(old), bytes.Clone(old.want)
	old.scribble(4)
	d.catchUp(old)
	old.edit(func() { old.ignoreStop = true })
	d.force(point.ID)
	lost := old.scribble(4)
	d.stop()
	d.run()
	promoted := d.expectServed(was)
	promoted.scribble(4)
	if !d.must(follower.VerbStatus, "").MustStop {
		t.Error("the follower has stopped asking, while the former source still runs")
	}
	old.edit(func() { old.ignoreStop = false })
	d.awaitExit()

	back := newDistant(t, old.hosts[0].location)
	back.Release = func(context.Context, string) error {
		old.takeLease()
		old.edit(func() {
			r, _ := mirror.Parse(old.record)
			r.BeginFollowing("n1", time.Now())
			old.record = r.String()
		})
		return nil
	}
	back.follow(promoted)
	back.catchUp(promoted)
	back.expectReceived(12)
	former := back.must(follower.VerbStatus, "").Points[0]
	if former.Pinned == "" {
		t.Error("the previous content of the device is not pinned")
	}
	if !former.Confirmed.IsZero() {
		t.Errorf("the previous content counts as the state of the source at %s, want it unconfirmed", former.Confirmed)
	}
	back.expect(former.ID, lost)
}

// testSlowStart: the first status of a new process has the points, although the history takes a moment to open.
func testSlowStart(t *testing.T) {
	_, d := followed(t, nil)
	d.stop()
	var once sync.Once
	d.Room = func(string) (int64, error) {
		once.Do(func() { time.Sleep(300 * time.Millisecond) })
		return 1 << 30, nil
	}
	d.run()
	if status := d.must(follower.VerbStatus, ""); status.Last() == nil {
		t.Error("the status has no point, want those of the history")
	}
}
