package server_test

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/identity"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/follower"
)

// testZeroing: a zeroing arrives as a range, waits for room in the history, and leaves the earlier point intact.
func testZeroing(t *testing.T) {
	s, d := followed(t, nil)
	old, was := d.catchUp(s), bytes.Clone(s.want)
	before := d.must(follower.VerbStatus, "").ReceivedBytes
	d.isFull.Store(true)
	check(t, s.client.Zero(1<<20, diskSize-1<<20, false, false))
	clear(s.want[1<<20:])
	d.awaitProblem("full")
	d.isFull.Store(false)
	d.catchUp(s)
	d.expect(old.ID, was)
	if got := d.must(follower.VerbStatus, "").ReceivedBytes - before; got != 0 {
		t.Errorf("the follower has received %d bytes, want none", got)
	}
}

// testCorruption: both sides report what a verification finds in the copy.
func testCorruption(t *testing.T) {
	s, d := followed(t, nil)
	device, err := os.OpenFile(d.Device, os.O_WRONLY|os.O_SYNC, 0)
	check(t, err)
	defer device.Close()
	_, err = device.WriteAt([]byte("corrupt"), disk.Offset(1<<20))
	check(t, err)
	s.propose(mirror.Change{Verify: time.Now().Unix()})
	eventually(t, "the source reports one block", func() bool { return s.feed().Corrected == mirror.BlockSize })
	d.await("the point is marked", func(s *follower.Status) bool { return s.Points[0].Suspect })
	d.catchUp(s)
}

// testOtherCA: a follower that knows none of the present CAs accepts a node only by its key.
func testOtherCA(t *testing.T) {
	s := newSite(t, nil)
	token := s.admit(time.Hour)
	unknown := strings.Repeat("00", sha256.Size)
	token.Source.Authorities = []string{unknown}
	token.Source.Nodes[0].Key = unknown
	d := newDistant(t, newDevice(t, false))
	wantError(t, d.setUp(token), "give this follower a new token")
	own, err := tls.LoadX509KeyPair(filepath.Join(s.primary.pki, identity.FileNode), filepath.Join(s.primary.pki, identity.FileNodeKey))
	check(t, err)
	token.Source.Nodes[0].Key = fmt.Sprintf("%x", sha256.Sum256(own.Leaf.RawSubjectPublicKeyInfo))
	check(t, d.setUp(token))
	d.run()
	d.catchUp(s)
}

// testRenamed: a connected follower learns the new name of the disk.
func testRenamed(t *testing.T) {
	s, d := followed(t, nil)
	s.edit(func() { s.name = "renamed" })
	d.await("the follower has the new name", func(s *follower.Status) bool { return s.Service == "renamed" })
}
