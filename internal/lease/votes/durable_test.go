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
		if s.values[k] = v; v == nil {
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

// TestHangingDisk: no response is sent before all earlier promises are durable, not even one that needs no write.
func TestHangingDisk(t *testing.T) {
	s := newSlowStore()
	k, _ := s.keeper(t, false)
	begin(t, k)
	_, durable := k.Handle("n2", &lease.Request{Kind: lease.Read, StorageID: k.voter.Head().StorageID, Set: 1})
	select {
	case <-durable:
		t.Error("it answers")
	default:
	}
	close(s.durable)
	<-durable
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
