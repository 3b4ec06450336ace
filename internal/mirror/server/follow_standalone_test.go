package server_test

import (
	"bytes"
	"testing"

	"srr/internal/mirror/follower"
)

// reinstall leaves only the device and the history, and starts a standalone copy.
func (d *distant) reinstall() {
	d.stop()
	check(d.t, d.Forget())
	d.Name = ""
	check(d.t, d.setUp(nil))
	d.run()
	d.awaitProblem("has no source")
}

// TestStandaloneCopy: the device and the history suffice to open and promote, also without room. A token continues them.
func TestStandaloneCopy(t *testing.T) {
	t.Parallel()
	s, d := followed(t, nil)
	point, was := d.catchUp(s), bytes.Clone(s.want)
	if d.MayStandAlone() {
		t.Error("a follower with a source takes an empty token, want a refusal")
	}
	second := follower.Setup{Home: follower.Home{Dir: shortDir(t)}, Device: d.Device, History: d.History}
	wantError(t, second.Start(t.Context()), "in use")
	second.History = t.TempDir()
	second.Overwrite = true
	wantError(t, second.Start(t.Context()), "does not have the history")

	d.reinstall()
	d.expect(point.ID, was)
	s.scribble(20)
	d.Name = ""
	d.follow(s)
	d.catchUp(s)

	d.isFull.Store(true)
	d.reinstall()
	opened := site{t: t, client: d.open(point.ID), random: s.random, want: bytes.Clone(was)}
	if want := opened.scribble(20); !bytes.Equal(readAll(t, opened.client), want) {
		t.Error("the open point lacks writes, want all of them")
	}
	d.must(follower.VerbClose, "")
	d.force(point.ID)
	d.awaitExit()
	d.expectServed(was)
}
