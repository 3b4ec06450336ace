package storage

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"srr/internal/agent/mirrored"
	"srr/internal/api"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
)

func TestPlanGrowth(t *testing.T) {
	const mib = 1 << 20
	room := func(n int64) server.Response { return server.Response{Room: n, Format: mirror.LatestFormat} }
	current := mirror.Record{Size: 64 * mib, Upgraded: 1}
	for name, x := range map[string]struct {
		record  mirror.Record
		wanted  int64
		second  server.Response
		failed  error
		size    int64
		refusal string
	}{
		"the smallest device": {record: current, second: room(100*mib + 512), size: 100 * mib},
		"a given size":        {record: current, wanted: 80*mib + 1, second: room(100 * mib), size: 80 * mib},
		"the present size":    {record: current, wanted: 64 * mib, second: room(64 * mib), size: 64 * mib},
		"a pending resize":    {record: mirror.Record{Size: 64 * mib, Upgraded: 1, Resize: true}, second: room(64 * mib), size: 64 * mib},
		"not enlarged":        {record: current, second: room(64*mib + 512), refusal: "[the device of n2 has room for 64 MiB"},
		"too small":           {record: current, wanted: 101 * mib, second: room(100 * mib), refusal: "[the device of n2 has room for 100 MiB"},
		"smaller":             {record: current, wanted: 32 * mib, second: room(100 * mib), refusal: "cannot shrink"},
		"less than a block":   {record: current, wanted: 1, second: room(100 * mib), refusal: "cannot shrink to 1 B"},
		"format 1":            {record: mirror.Record{Size: 64 * mib}, second: room(100 * mib), refusal: "srrctl mirror upgrade"},
		"an older version":    {record: current, second: server.Response{Unfit: "in use"}, refusal: "n2 runs the mirror process of an older version"},
		"unreachable":         {record: current, failed: errors.New("no route"), refusal: "n2 could not be asked: no route"},
		"no device":           {record: current, second: server.Response{Unfit: "no such file", Format: mirror.LatestFormat}, refusal: "on n2, no such file"},
	} {
		g := growth{service: "disk", nodes: []string{"n1", "n2"}}
		err := g.plan(&x.record, x.wanted, []server.Response{room(200 * mib), x.second}, []error{nil, x.failed})
		text := fmt.Sprint(err)
		if r, is := errors.AsType[*api.Refusal](err); is {
			text = fmt.Sprint(r.Text, r.List)
		}
		if (err == nil) != (x.refusal == "") || !strings.Contains(text, x.refusal) || err == nil && g.size != x.size {
			t.Errorf("%s: %d bytes, %s", name, g.size, text)
		}
	}
}

// TestGrowthReply: it claims only what has happened, and says what the operator has to do.
func TestGrowthReply(t *testing.T) {
	const size = 1 << 30
	mount, grown := mirrored.Spec{Mount: "/srv"}, server.State{Growth: server.Growth{Size: size}}
	away := func(good bool) server.State {
		return server.State{Growth: grown.Growth, Copies: []mirror.ReplicaState{{Copy: mirror.Replica{Node: "n2", Good: good}}}}
	}
	for want, x := range map[string]struct {
		spec         mirrored.Spec
		state        server.State
		resize, over bool
	}{
		"the primary does not serve that yet": {mount, server.State{}, true, false},
		"its file system has not grown yet":   {mount, grown, true, false},
		"install the package":                 {mount, server.State{Growth: server.Growth{Size: size, Problem: "install the package"}}, true, false},
		"file system at /srv has grown":       {mount, grown, false, true},
		"of type btrfs":                       {mount, server.State{Growth: server.Growth{Size: size, Skipped: "btrfs"}}, false, true},
		"enlarge what is on /dev/srr/disk":    {mirrored.Spec{}, grown, false, true},
		"when it reconnects":                  {mirrored.Spec{Socket: "/run/disk"}, grown, false, true},
		"the replica of n2 grows":             {mount, away(false), false, true},
		"when it is connected":                {mount, away(true), false, false},
	} {
		g := growth{service: "disk", spec: &x.spec, size: size}
		if reply, over := g.reply(&x.state, x.resize); over != x.over || reply.Pending != x.resize || !strings.Contains(fmt.Sprint(reply), want) {
			t.Errorf("want %q: %+v, over: %t", want, reply, over)
		}
	}
}
