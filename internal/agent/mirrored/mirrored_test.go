package mirrored

import (
	"testing"

	"srr/internal/mirror/server"
)

func TestWatchOfAdoptedDisk(t *testing.T) {
	var lost, served watch
	if !lost.observe(&server.State{}) {
		t.Error("the watch of a disk that was never used continues, want it to end")
	}
	if served.observe(&server.State{Used: 1, Serving: 1}) {
		t.Error("the watch of a served disk ends, want it to continue")
	}
	if served.observe(&server.State{}) {
		t.Error("the watch ends before a new mirror process knows the disk, want it to continue")
	}
}
