package daemon

import (
	"slices"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/medium"
	"srr/internal/node"
)

func TestReportsShareOneSnapshot(t *testing.T) {
	record := func(report uint32, flags medium.NodeFlags) []node.Input {
		body := &medium.Node{Flags: flags, Evidence: medium.NodeEvidence{Report: report}}
		return []node.Input{node.Medium{Event: medium.Seen{Record: medium.Record{Author: 2, Node: body}}}}
	}
	var p publisher
	p.observe(record(1, 0), time.Second)
	if p.due == 0 {
		t.Error("the first record of a node is not shown")
	}
	p.due, p.last = 0, 2*time.Second

	const at = time.Minute
	p.observe([]node.Input{node.Report{}}, at)
	p.observe(record(2, 0), at+time.Second)
	if p.due != 0 || p.idle(at+time.Second) {
		t.Error("a snapshot is made for a single report")
	}
	p.observe(record(3, 0), at+reportBatchDelay)
	if !p.idle(at + reportBatchDelay) {
		t.Error("further reports hold the snapshot up")
	}
	p.observe(record(4, medium.Drained), at+reportBatchDelay)
	if p.due == 0 {
		t.Error("a change that comes with a report is not shown at once")
	}
}

// TestOwnReportEndsReuse: evidence of a peer goes stale without any input, and snapshots are reused at rest.
func TestOwnReportEndsReuse(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.1]}\n")
	d.host.Step(node.Report{})
	p := publisher{coreVersion: d.core.Output().Version}
	p.core.Gate.State, p.core.Services = api.GateOpen, slices.Repeat([]api.Service{{Runs: api.Running}}, 1000)
	if !p.reusable(medium.ReportEvery, d.core.Output().Version) {
		t.Fatal("the snapshot is not reused at rest")
	}
	d.host.Step(node.Report{})
	if p.reusable(medium.ReportEvery, d.core.Output().Version) {
		t.Error("the snapshot is reused after a report")
	}
}
