package status_test

import (
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/mirror"
	"srr/internal/node"
	"srr/internal/node/selection"
	"srr/internal/service"
	"srr/internal/status"
)

// diskOnN1 is the service disk as its primary shows it, with these replicas and changes to the core's view.
func (c *cluster) diskOnN1(change func(*node.Snapshot), copies ...mirror.Replica) *api.Service {
	c.Helper()
	h, record := c.world.Host("n1"), mirror.Record{Mirror: "m", Size: 1 << 30, Copies: copies}
	src := &status.Source{Core: h.Core().Snapshot(), RouterID: h.ID, Name: h.Name, Now: h.Wall(), Boot: h.Now().Boot}
	src.Disk = func(string) *status.Disk { return &status.Disk{Heard: true, Data: record.String()} }
	if change != nil {
		change(&src.Core)
	}
	s := c.views["n1"].Snapshot(src)
	svc, err := s.FindService("disk")
	if err != nil {
		c.Fatal(err)
	}
	return svc
}

func TestReplicasAsRedundancy(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service disk pref=n1:300,n2:200")
	n1, n2, n3 := mirror.Replica{Node: "n1", Good: true}, mirror.Replica{Node: "n2", Good: true}, mirror.Replica{Node: "n3", Good: true}
	for reason, copies := range map[string][]mirror.Replica{
		"the standby n2 has no replica of disk":                {n1, n3},
		"the replica of disk on the standby n2 is out of date": {n1, {Node: "n2", Since: 5}, n3},
	} {
		if v := c.diskOnN1(nil, copies...).Protected; v.Answer != api.AnswerNo || v.Reason != reason {
			t.Errorf("%+v, want no: %s", v, reason)
		}
	}
	if svc := c.diskOnN1(nil, n1, n2, n3); svc.Protected.Answer == api.AnswerNo || svc.Mirror.Marks() != "[UUU]" {
		t.Errorf("healthy: %s, %+v", svc.Mirror.Marks(), svc.Protected)
	}

	for lacks, want := range map[string]string{"waits for n2": selection.BarOutOfDate.String(), "": ""} {
		svc := c.diskOnN1(func(s *node.Snapshot) {
			i := &s.Instances[0]
			i.State, i.Reason, i.Detail, i.Lacks = service.Stopped, service.NotEligible, selection.BarOutOfDate.String(), lacks
		}, n1, n2, n3)
		if got := svc.Instances[0].Detail; got != want {
			t.Errorf("with a replica that lacks %q, the reason is %q", lacks, got)
		}
	}

	c.do("power-off n3")
	c.after(6 * time.Second)
	m := c.diskOnN1(nil, n1, n2, n3, mirror.Replica{Node: "n4", Good: true}).Mirror
	if m.Marks() != "[UU??]" || m.Good() != 2 || m.Of("n3").State != api.CopyGood {
		t.Errorf("n3 is off, and n4 was never heard: %s, %+v", m.Marks(), m.Copies)
	}
}
