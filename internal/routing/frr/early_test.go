package frr

import "testing"

// TestOSPFdBeforeFirstSet: srrd is restarted, and reaches ospfd before its loop has said which
// addresses it has. Those that the last srrd left announced stay in ospfd's list.
func TestOSPFdBeforeFirstSet(t *testing.T) {
	x := newTested(t, "10.71.100.1")
	x.begin()
	x.Announcer = New(x.Options, Config{})
	x.OSPFdStarted()
	x.work()
	for x.sync.busy {
		x.work()
	}
	if x.server.has("no ip prefix-list") {
		t.Fatalf("the list was changed:\n%s", x.server.get())
	}
	x.set(prepared("10.71.100.1")...)
	for x.sync.busy {
		x.work()
	}
	if asking, unable := x.says("10.71.100.1"); asking || unable != nil || len(x.heard.taken) > 0 {
		t.Errorf("asking %t, %v, taken away: %v", asking, unable, x.heard.taken)
	}
}

// TestNewAddressWithoutConnection: an address that a reload adds while srrd is not connected to ospfd is not reported
// as removed.
func TestNewAddressWithoutConnection(t *testing.T) {
	x := newTested(t, "10.71.100.1")
	x.begin()
	x.OSPFdStopped()
	x.work()
	x.set(prepared("10.71.100.1", "10.71.100.7")...)
	x.begin()
	if len(x.heard.taken) > 0 {
		t.Errorf("taken away: %v", x.heard.taken)
	}
}
