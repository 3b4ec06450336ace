package votes

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	"srr/internal/lease"
)

// slowStore stores a batch at once, and acknowledges it when the test says so.
type slowStore struct {
	values  map[string]json.RawMessage
	durable chan struct{}
}

func (s *slowStore) Put(batch map[string]json.RawMessage) <-chan struct{} {
	for k, v := range batch {
		s.values[k] = v
		if v == nil {
			delete(s.values, k)
		}
	}
	return s.durable
}

func newSlowStore() *slowStore {
	return &slowStore{map[string]json.RawMessage{"node": []byte(`{}`)}, make(chan struct{})}
}

func (s *slowStore) keeper(t *testing.T, damaged bool) (k *DurableVoter, log *strings.Builder) {
	log = &strings.Builder{}
	return NewDurableVoter(DurableVoterOptions{Store: s, Found: s.values, Damaged: damaged, Clock: func() time.Duration { return time.Minute }, Log: slog.New(slog.NewTextHandler(log, nil))}), log
}

// TestDurableVoter: a voter keeps its identity across a restart, and becomes a new one if its state cannot be trusted.
func TestDurableVoter(t *testing.T) {
	for name, tt := range map[string]struct {
		spoil   func(*slowStore)
		damaged bool
		log     string // empty: it keeps its identity
	}{
		"restart":      {func(*slowStore) {}, false, ""},
		"damaged file": {func(*slowStore) {}, true, "its file was damaged"},
		"no JSON text": {func(s *slowStore) { s.values["lease/web"] = []byte(`7`) }, false, "lease/web in the state"},
		"cut off":      {func(s *slowStore) { s.values["lease/"] = []byte(`"AQE="`) }, false, "cut off"},
		"other name":   {func(s *slowStore) { s.values["lease/db"] = s.values["lease/web"] }, false, `it belongs to \"web\"`},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSlowStore()
			k, log := s.keeper(t, false)
			if log.Len() > 0 {
				t.Errorf("a new voter complains: %s", log)
			}
			state := k.voter.Head().StorageID
			begin(t, k)
			tt.spoil(s)
			before := maps.Clone(s.values)
			again, log := s.keeper(t, tt.damaged)
			same := again.voter.Head().StorageID == state && len(again.voter.Entries()) == 1
			if same != (tt.log == "") || !strings.Contains(log.String(), tt.log) {
				t.Errorf("the same: %v; %s", same, log)
			}
			if !same && (len(s.values) != len(before)+1 || s.values["node"] == nil || s.values["lease/web"] != nil) {
				t.Errorf("a new voter keeps %s", s.values)
			}
			aside := fmt.Sprintf("damaged/%x/", [len(state)]byte(again.voter.Head().StorageID))
			if kept := s.values[aside+"lease/web"]; !same && string(kept) != string(before["lease/web"]) {
				t.Errorf("the old vote was not kept aside: %s", s.values)
			}
		})
	}
}

// begin admits the voter to a set of its own, and obtains a promise.
func begin(t *testing.T, k *DurableVoter) {
	t.Helper()
	state := k.voter.Head().StorageID
	set := lease.Set{Version: 1, Members: []lease.Member{{Node: "n1", Address: address, StorageID: state}}}
	for _, q := range []lease.Request{
		{Kind: lease.Begin, StorageID: state, Next: set},
		{Kind: lease.Prepare, StorageID: state, Set: 1, Ballot: lease.Ballot{Counter: 1, Node: "n1"}, Entries: []lease.Entry{{Service: "web"}}},
	} {
		if a, _ := k.Handle("n1", &q); a.Verdict != lease.Yes {
			t.Fatalf("%d: verdict %d", q.Kind, a.Verdict)
		}
	}
}

// TestHangingDisk: a response waits for the writes on which it depends, and for no others, also on one connection. It
// reports no write count that a crash could take back.
func TestHangingDisk(t *testing.T) {
	s := newSlowStore()
	k, _ := s.keeper(t, false)
	begin(t, k)
	delivered := make(chan lease.Response, 8)
	r := newResponder(k, "n1", func(batch []lease.Response) {
		for _, resp := range batch {
			delivered <- resp
		}
	})
	send := func(claim uint64, kind lease.Kind, service string, revision uint64) {
		record := lease.Record{Ballot: lease.Ballot{Counter: 1, Node: "n1"}, Revision: revision, Epoch: 1, Holder: "n1", Length: time.Minute}
		r.handle(&lease.Request{Kind: kind, Claim: claim, StorageID: k.voter.Head().StorageID, Set: 1, Entries: []lease.Entry{{Service: service, Record: record}}})
		r.flush()
	}
	send(1, lease.Write, "web", 1)
	send(2, lease.Write, "db", 1)
	if len(delivered) > 0 {
		t.Fatalf("a response precedes its write: %+v", <-delivered)
	}
	go r.run(t.Context())
	expect := func(claim, saves uint64) {
		t.Helper()
		if resp := <-delivered; resp.Claim != claim || resp.Verdict != lease.Yes || resp.Saves > saves {
			t.Fatalf("%+v, want claim %d with at most %d saves", resp, claim, saves)
		}
	}
	durable := k.voter.Head().Saves
	close(s.durable)
	expect(1, durable)
	expect(2, durable)

	s.durable = make(chan struct{})
	send(3, lease.Write, "db", 2)
	send(4, lease.Write, "web", 1)
	send(5, lease.Renew, "db", 2)
	if len(delivered) != 2 {
		t.Fatalf("%d responses while the disk hangs, want 2", len(delivered))
	}
	expect(4, durable)
	expect(5, durable)
	k.clock = func() time.Duration { return time.Hour }
	resp, wait := k.Handle("n1", &lease.Request{Kind: lease.Read, StorageID: k.voter.Head().StorageID, Set: 1})
	if !isClosed(wait) || resp.WriteFault() != lease.StuckWrite {
		t.Errorf("the heartbeat does not report the hung disk: %+v", resp)
	}
	close(s.durable)
	expect(3, durable+1)
}

// TestPutBack: a voter that learns of a higher write count than its own becomes a new voter.
func TestPutBack(t *testing.T) {
	s := newSlowStore()
	k, log := s.keeper(t, false)
	begin(t, k)
	state := k.voter.Head().StorageID
	a, _ := k.Handle("n2", &lease.Request{Kind: lease.Read, StorageID: state, Set: 1, Saves: 99})
	if a.Verdict != lease.WrongStorage || k.voter.Head().StorageID == state || len(s.values) != 4 || !strings.Contains(log.String(), "old backup") {
		t.Errorf("verdict %d, then %v; %s", a.Verdict, s.values, log)
	}
}
