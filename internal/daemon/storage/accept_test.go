package storage

import (
	"errors"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
)

// TestAccept: without --yes it shows the replicas, and with it the disk can start on the chosen node.
func TestAccept(t *testing.T) {
	const id = "0123456789abcdef"
	head := func(copy string, generation uint64) *server.Inspection {
		return &server.Inspection{Head: &mirror.Head{Mirror: id, ID: copy, Geometry: mirror.Geometry{Size: 1 << 20, Region: 1 << 20}, Epoch: 40, Generation: generation}}
	}
	record := func(own string, generation uint64) string {
		r := mirror.Record{Mirror: id, Losses: 3, Copies: []mirror.Replica{{Node: "n1", ID: own, Good: true, Generation: generation}, {Node: "n2", ID: "b", Good: true}, {Node: "n3"}}}
		return r.String()
	}
	diverged := mirror.Record{Mirror: id, Losses: 3, Copies: []mirror.Replica{{Node: "n1", ID: "a", Aside: true}, {Node: "n2", ID: "b", Good: true}}}
	for name, c := range map[string]struct {
		data, node string
		others     map[string]string
		says       []string
		accepted   bool
	}{
		"no record":  {"", "n1", nil, []string{"no record", "n1: generation 7, epoch 40", "n2: generation 9, epoch 40; NEWER", "n3: down; unless"}, true},
		"not listed": {record("other", 0), "n1", nil, []string{"does not list"}, true},
		"stale":      {record("a", 9), "n1", nil, []string{"snapshot", "it had reached generation 9", "n3: down"}, true},
		"up to date": {record("a", 7), "n1", nil, []string{"nothing has to be accepted"}, false},
		"set aside":  {diverged.String(), "n1", nil, []string{"n1 was set aside", "epoch 40; up to date, but may lack writes that n1 has"}, true},
		"no replica": {"", "n3", nil, []string{"no replica was found on n3", "n2: generation 9"}, false},
		"old name":   {"", "n1", map[string]string{id: "former"}, []string{"n2 has this mirror as the service former"}, false},
	} {
		s := survey{found: map[string]*server.Inspection{"n1": head("a", 7), "n2": head("b", 9)}, silent: map[string]string{"n3": "down"}}
		s.found["n2"].Others = c.others
		j, kept := job(api.MirrorAccept, c.node), lease.Value{Data: c.data, Recoveries: 3}
		_, err := s.accept(j, kept)
		if err == nil {
			t.Fatalf("%s: accepted without --yes", name)
		}
		text := err.Error()
		if r, is := errors.AsType[*api.Refusal](err); is {
			text += "\n" + strings.Join(r.List, "\n")
		}
		for _, want := range c.says {
			if !strings.Contains(text, want) {
				t.Errorf("%s: no %q in\n%s", name, want, text)
			}
		}
		j.Accepted = true
		kept.Data, err = s.accept(j, kept)
		if (err == nil) != c.accepted {
			t.Errorf("%s: %v", name, err)
		}
		if err != nil {
			continue
		}
		r, err := mirror.Parse(mirrorData(kept))
		if err != nil || r.MayStart("n1") != nil || r.Stale(r.Of("n1"), 7) || !r.Lists("n1", *s.found["n1"].Head) || !r.Of("n2").Aside {
			t.Errorf("%s: %s, %v", name, kept.Data, err)
		}
	}
}

// TestLastCurrentReplicaStays: the record calls both good, but that of n2 was restored from a snapshot.
func TestLastCurrentReplicaStays(t *testing.T) {
	r := mirror.Record{Mirror: "m", Copies: []mirror.Replica{{Node: "n1", ID: "a", Good: true}, {Node: "n2", ID: "b", Good: true, Generation: 9}}}
	for _, do := range []string{api.MirrorAdd, api.MirrorRemove} {
		for generation, refused := range map[uint64]bool{8: true, 9: false} {
			c := job(do, "n1")
			c.replicas.found = map[string]*server.Inspection{"n2": {Head: &mirror.Head{Mirror: "m", ID: "b", Generation: generation}}}
			edit, err := onN1(t, r.String()).mirrorEdit(c)
			if err == nil {
				_, err = edit(lease.Value{Data: r.String()})
			}
			if (err != nil) != refused {
				t.Errorf("%s with n2 at generation %d: %v", do, generation, err)
			}
		}
	}
}

// TestAcceptNamesTheSafeWayFirst: a good replica that is only unreachable has the writes that accept would lose.
func TestAcceptNamesTheSafeWayFirst(t *testing.T) {
	r := mirror.Record{Mirror: "0123456789abcdef", Copies: []mirror.Replica{{Node: "n1", ID: "a"}, {Node: "n2", ID: "b", Good: true}}}
	s := survey{silent: map[string]string{"n2": "down"}}
	_, err := s.accept(job(api.MirrorAccept, "n1"), lease.Value{Data: r.String()})
	if refusal, is := errors.AsType[*api.Refusal](err); !is || !strings.HasPrefix(refusal.Advice, "bring n2 back") {
		t.Errorf("%#v", err)
	}
}

// TestAcceptInterruptedResync: the target of a resync has a current generation, and inconsistent data.
func TestAcceptInterruptedResync(t *testing.T) {
	s := survey{found: map[string]*server.Inspection{
		"n1": {Head: &mirror.Head{Mirror: "0123456789abcdef", ID: "a", Epoch: 4, Generation: 7}},
		"n2": {Head: &mirror.Head{Mirror: "0123456789abcdef", ID: "b", Epoch: 5, Generation: 9, Resyncing: true}},
	}}
	const inconsistent = "n2: generation 9, epoch 5; INCONSISTENT (interrupted resync)"
	for node, want := range map[string]string{
		"n1": "n1: generation 7, epoch 4\n" + inconsistent,
		"n2": "n1: generation 7, epoch 4; no interrupted resync, unlike that of n2\n" + inconsistent,
	} {
		_, err := s.accept(job(api.MirrorAccept, node), lease.Value{})
		r, is := errors.AsType[*api.Refusal](err)
		if !is || strings.Join(r.List, "\n") != want || strings.Contains(r.Text, "is inconsistent") != (node == "n2") {
			t.Errorf("%s: %#v", node, err)
		}
	}
}

// TestAcceptBeforeFirstStart: the adopted device was changed while the record still lists its replica as new.
func TestAcceptBeforeFirstStart(t *testing.T) {
	r := mirror.Record{Mirror: "m", Copies: []mirror.Replica{{Node: "n1", ID: "a", Good: true, New: true, Overwrite: true}}}
	r.Externalize(4<<20, mirror.SectorSize)
	h := r.NewHead(&r.Copies[0], mirror.Geometry{Size: r.Size}).Distrust("mounted")
	j := job(api.MirrorAccept, "n1")
	j.Accepted = true
	data, err := survey{found: map[string]*server.Inspection{"n1": {Head: &h}}}.accept(j, lease.Value{Data: r.String()})
	if got, _ := mirror.Parse(data); err != nil || got.MayStartFrom("n1", h.Generation) != nil || got.Of("n1").Overwrite {
		t.Errorf("%s, %v", data, err)
	}
}

// TestAcceptWaitsOnlyForLocalProcess: that one may be starting, while another node may be gone for good.
func TestAcceptWaitsOnlyForLocalProcess(t *testing.T) {
	for _, isLocal := range []bool{true, false} {
		j := job(api.MirrorAccept, "n1")
		j.isLocal = isLocal
		_, err := survey{silent: map[string]string{"n1": "connection refused"}}.accept(j, lease.Value{})
		refusal, isRefused := errors.AsType[*api.Refusal](err)
		if !isRefused {
			t.Fatalf("local %v: the error is %v, want a refusal", isLocal, err)
		}
		if refusal.Transient != isLocal {
			t.Errorf("local %v: transient is %v, want the same", isLocal, refusal.Transient)
		}
		if refusal.Rule != "mirror" {
			t.Errorf("local %v: the rule is %q, want the released \"mirror\"", isLocal, refusal.Rule)
		}
	}
}
