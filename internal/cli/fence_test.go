package cli

import (
	"context"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

// fakeFencer is a node with a watchdog and fence devices.
type fakeFencer struct {
	quorumLost
	switched []api.FenceRequest
}

func (f *fakeFencer) Fence(_ context.Context, r api.FenceRequest) (api.Reply, error) {
	if !r.Confirmed && !r.On {
		return api.Reply{}, &api.Refusal{Rule: "fencing", NeedsYes: true, Text: "this cuts the power", List: []string{"db stops"}}
	}
	f.switched = append(f.switched, r)
	return api.Reply{Text: "switched"}, nil
}

func newFencer(t *testing.T, devices ...api.FenceDevice) (*shell, *fakeFencer) {
	s, snap := newShell(t), apitest.Shop()
	snap.Quorum.Fencing = devices
	snap.Quorum.Watchdog = &api.Watchdog{Mode: "required", State: api.WatchdogArmed, Device: "/dev/dog", TimeoutSeconds: 5}
	s.fake.SetSnapshot(snap)
	f := &fakeFencer{quorumLost: quorumLost{Fake: s.fake}}
	_, s.env["SRR_SOCKET"] = apitest.Serve(t, f, f)
	return s, f
}

func TestFenceAsksFirst(t *testing.T) {
	s, f := newFencer(t)
	for _, c := range []struct {
		tty         bool
		typed, args string
		code        int
		says        string
	}{
		{true, "yes\n", "n2", exitOK, "db stops"},
		{true, "y\n", "n2", exitFailed, "nothing was done"},
		{true, "", "n2", exitFailed, "nothing was done"},
		{false, "yes\n", "n2", exitRefused, "db stops"},
		{false, "", "n2 --yes", exitOK, "switched"},
		{false, "", "n2 --on", exitOK, "switched"},
		{false, "", "--yes", exitUsage, "name the node"},
	} {
		s.tty, s.stdin, f.switched = c.tty, c.typed, nil
		code, out, errOut := s.run(t.Context(), strings.Fields("fence "+c.args)...)
		if code != c.code || !strings.Contains(out+errOut, c.says) || len(f.switched) == 1 != (c.code == exitOK) {
			t.Errorf("%+v: exit %d, switched %+v, %s%s", c, code, f.switched, out, errOut)
		}
	}
}

func TestFenceDevicesAreShown(t *testing.T) {
	ready := api.FenceDevice{Node: "n2", Agent: "fence_ipmilan", Power: "on", Verified: true}
	s, _ := newFencer(t, ready)
	if code, out, _ := s.run(t.Context(), "fence"); code != exitOK {
		t.Errorf("a ready device: exit %d, %s", code, out)
	}
	s, _ = newFencer(t, ready, api.FenceDevice{Node: "n3", Agent: "fence_apc", Fault: "no route"})
	if code, out, _ := s.run(t.Context(), "fence"); code != exitDegraded || !strings.Contains(out, "no route") {
		t.Errorf("a failing device: exit %d, %s", code, out)
	}
	for _, c := range [][2]string{
		{"status", "Fence devices: n2 ready, n3 failing"}, {"quorum", "fence_apc"}, {"quorum", "Watchdog: required, armed (/dev/dog, timeout 5s)"},
	} {
		if _, out, _ := s.run(t.Context(), c[0]); !strings.Contains(out, c[1]) {
			t.Errorf("%s lacks %q: %s", c[0], c[1], out)
		}
	}
}

func TestSlowFenceDevicesAreShown(t *testing.T) {
	s, _ := newFencer(t, api.FenceDevice{
		Node: "n2", Agent: "fence_apc + fence_apc", Power: "on", Verified: true, TookSeconds: 6.5, WindowSeconds: 5, TooSlow: true,
		Parts: []api.FencePart{{Agent: "fence_apc", OptionsFile: "/f/a", Power: "on"}, {Agent: "fence_apc", OptionsFile: "/f/b", Power: "on"}},
	})
	code, out, _ := s.run(t.Context(), "fence")
	for _, want := range []string{"too slow", "6.5s of 5.0s", "/f/a", "/f/b"} {
		if code != exitDegraded || !strings.Contains(out, want) {
			t.Errorf("exit %d, want %q: %s", code, want, out)
		}
	}
}

// TestOnBeforeFence: in that position --on names the node that is to run a command.
func TestOnBeforeFence(t *testing.T) {
	s, f := newFencer(t)
	if code, _, errOut := s.run(t.Context(), "--on", "n2", "fence"); code != exitUsage {
		t.Errorf("exit %d, want %d: %s", code, exitUsage, errOut)
	}
	if len(f.switched) > 0 {
		t.Errorf("switched %+v, want no request", f.switched)
	}
}
