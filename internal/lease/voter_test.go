package lease

import (
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var trio = Set{Version: 1, Members: []Member{member("n1"), member("n2"), member("n3")}}

func member(node string) Member {
	n := node[1] - '0'
	return Member{Node: node, Address: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, n}), 7070), StorageID: StorageID{n}}
}

// voter1 is the voter of n1, with its saved state.
type voter1 struct {
	*Voter
	head    Head
	entries map[string]Entry
}

func newVoter1() *voter1 {
	v := &voter1{head: Head{StorageID: StorageID{1}, Set: trio}, entries: map[string]Entry{}}
	v.Voter = NewVoter(0, v.head, nil, nil)
	return v
}

func (v *voter1) ask(now time.Duration, from string, q Request) Response {
	if q.StorageID == (StorageID{}) {
		q.StorageID, q.Set = StorageID{1}, 1
	}
	a, save := v.Handle(now, from, &q)
	if save.Head != nil {
		v.head = *save.Head
		for _, e := range save.Entries {
			v.entries[e.Service] = e
		}
	}
	return a
}

func (v *voter1) restart(now time.Duration) {
	var es []Entry
	for _, e := range v.entries {
		es = append(es, e)
	}
	v.Voter = NewVoter(now, v.head, es, nil)
}

func prepare(n uint64, node string, services ...string) Request {
	q := Request{Kind: Prepare, Ballot: Ballot{n, node}}
	for _, s := range services {
		q.Entries = append(q.Entries, Entry{Service: s})
	}
	return q
}

func write(n uint64, node, holder string, services ...string) Request {
	q := Request{Kind: Write}
	for _, s := range services {
		q.Entries = append(q.Entries, Entry{Service: s, Record: Record{Ballot: Ballot{n, node}, Revision: 1, Epoch: n, Holder: holder, Length: 10 * time.Second}})
	}
	return q
}

// TestVoter checks the responses of a voter to sequences of requests.
func TestVoter(t *testing.T) {
	const s = time.Second
	type step struct {
		now     time.Duration
		from    string // empty: the voter restarts
		q       Request
		want    Verdict
		waiting time.Duration
	}
	stopped := prepare(9, "n2", "web")
	stopped.Entries[0].Record.Epoch = 2
	short := write(2, "n1", "n1", "web")
	short.Entries[0].Record.Length = s
	for name, steps := range map[string][]step{
		"a lease lasts 5 % longer for others": {
			{1 * s, "n1", prepare(2, "n1", "web"), Yes, 0},
			{2 * s, "n1", write(2, "n1", "n1", "web"), Yes, 0},
			{3 * s, "n2", prepare(3, "n2", "web"), Wait, 9500 * time.Millisecond},
			{3 * s, "n1", write(2, "n1", "n1", "web"), Yes, 0}, // renews
			{13499 * time.Millisecond, "n2", prepare(3, "n2", "web"), Wait, time.Millisecond},
			{13500 * time.Millisecond, "n2", prepare(3, "n2", "web"), Yes, 0},
			{13600 * time.Millisecond, "n1", write(2, "n1", "n1", "web"), Preempted, 0},
		},
		"a service that was given back is free": {
			{1 * s, "n1", write(2, "n1", "n1", "web"), Yes, 0},
			{2 * s, "n1", write(3, "n1", "", "web"), Yes, 0},
			{2 * s, "n2", prepare(4, "n2", "web"), Yes, 0},
		},
		"a proof frees the epoch that it names": {
			{1 * s, "n1", write(2, "n1", "n1", "web"), Yes, 0},
			{2 * s, "n2", stopped, Yes, 0},
			{2 * s, "n3", write(10, "n3", "n3", "web"), Yes, 0},
			{2 * s, "n2", stopped, Wait, 10500 * time.Millisecond},
		},
		"all services or none": {
			{1 * s, "n1", write(2, "n1", "n1", "web"), Yes, 0},
			{2 * s, "n2", prepare(3, "n2", "db", "web"), Wait, 9500 * time.Millisecond},
			{2 * s, "n3", prepare(1, "n3", "db"), Yes, 0}, // it was never leased
		},
		"a restarted voter grants nothing until its promises are over, to nobody": {
			{1 * s, "n1", write(2, "n1", "n1", "web"), Yes, 0},
			{5 * s, "", Request{}, 0, 0},
			{5 * s, "n2", prepare(3, "n2", "other"), Wait, 10500 * time.Millisecond},
			{6 * s, "n1", prepare(3, "n1", "web"), Wait, 9500 * time.Millisecond},
			{6 * s, "n1", write(2, "n1", "n1", "web"), Yes, 9500 * time.Millisecond}, // but the holder can renew
			{15500 * time.Millisecond, "n2", prepare(3, "n2", "web"), Wait, s},
			{15500 * time.Millisecond, "n2", prepare(3, "n2", "other"), Yes, 0},
		},
		"nobody waits after a restart for a lease that had ended before": {
			{1 * s, "n1", write(2, "n1", "n1", "web"), Yes, 0},
			{12 * s, "n2", Request{Kind: Read}, Yes, 0},
			{12 * s, "", Request{}, 0, 0},
			{12 * s, "n2", prepare(3, "n2", "other"), Wait, 5250 * time.Millisecond}, // a recovery may have removed it
			{18 * s, "n2", prepare(3, "n2", "other"), Yes, 0},
			{19 * s, "n1", write(2, "n1", "n1", "web"), Yes, 0}, // the lease had lasted at other voters
			{20 * s, "", Request{}, 0, 0},
			{20 * s, "n2", prepare(4, "n2", "other"), Wait, 10500 * time.Millisecond},
		},
		"a lower ballot gets nothing": {
			{1 * s, "n2", prepare(5, "n2", "web"), Yes, 0},
			{1 * s, "n1", prepare(5, "n1", "web"), Preempted, 0}, // n1 < n2
			{1 * s, "n2", prepare(5, "n2", "web"), Preempted, 0},
			{1 * s, "n1", write(4, "n1", "n1", "web"), Preempted, 0},
			{1 * s, "", Request{}, 0, 0},
			{1 * s, "n1", write(4, "n1", "n1", "web"), Preempted, 0},
			{1 * s, "n2", write(5, "n2", "n2", "web"), Yes, 0},
		},
		"nonsense": {
			{1 * s, "n2", prepare(5, "n1", "web"), Refused, 0},
			{1 * s, "n2", write(5, "n1", "n1", "web"), Refused, 0},
			{1 * s, "n1", write(5, "n1", "n2", "web"), Refused, 0},
			{1 * s, "n1", short, Refused, 0},
			{1 * s, "n1", Request{Kind: 77}, Refused, 0},
			{1 * s, "n1", Request{Kind: Read, StorageID: StorageID{1}, Set: 2}, Moved, 0},
			{1 * s, "n1", Request{Kind: Read, StorageID: StorageID{2}, Set: 1}, WrongStorage, 0},
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := newVoter1()
			for i, st := range steps {
				if st.from == "" {
					v.restart(st.now)
					continue
				}
				if a := v.ask(st.now, st.from, st.q); a.Verdict != st.want || a.Wait != st.waiting {
					t.Fatalf("step %d: verdict %d, wait %v; want %d, %v", i+1, a.Verdict, a.Wait, st.want, st.waiting)
				}
			}
		})
	}
}

// TestRenewalWritesNothing: a lease at rest costs no disk write.
func TestRenewalWritesNothing(t *testing.T) {
	v := newVoter1()
	q := write(2, "n1", "n1", "web")
	v.ask(0, "n1", q)
	saves := v.head.Saves
	for i := range 600 {
		v.ask(time.Duration(i)*time.Second, "n1", q)
	}
	if v.head.Saves != saves || saves != 1 {
		t.Errorf("%d writes, then %d", saves, v.head.Saves)
	}
}

// TestOutdatedVoter: a voter that was restored from a backup rejects all requests once it detects that.
func TestOutdatedVoter(t *testing.T) {
	v := newVoter1()
	old := v.head
	a := v.ask(0, "n2", prepare(2, "n2", "web"))
	v.head, v.entries = old, nil
	v.restart(time.Minute)
	q := Request{Kind: Read, StorageID: StorageID{1}, Set: 1, Saves: a.Saves}
	for range 2 {
		if a := v.ask(time.Minute, "n2", q); a.Verdict != WrongStorage || !v.Outdated() {
			t.Errorf("verdict %d, outdated: %v", a.Verdict, v.Outdated())
		}
		q.Saves = 0
	}
}

// TestFullVoter: a voter with as many services as fit into a message accepts no more, and keeps serving the existing
// ones.
func TestFullVoter(t *testing.T) {
	v := newVoter1()
	for i := range MaxServices {
		v.slot(string(rune('a'+i%26)) + string(rune('a'+i/26%26)) + string(rune('a'+i/676)))
	}
	if a := v.ask(0, "n2", prepare(2, "n2", "zzzz")); a.Verdict != Refused {
		t.Errorf("a new service: verdict %d", a.Verdict)
	}
	if a := v.ask(0, "n2", prepare(2, "n2", "aaa")); a.Verdict != Yes {
		t.Errorf("a known service: verdict %d", a.Verdict)
	}
	if a := v.ask(0, "n2", write(2, "n2", "n2", "zzzz")); a.Verdict != Refused {
		t.Errorf("the record of a new service: verdict %d", a.Verdict)
	}
}

func TestCheck(t *testing.T) {
	m := func(nodes ...string) (ms []Member) {
		for _, n := range nodes {
			ms = append(ms, member(n))
		}
		return ms
	}
	shared := m("n1", "n2", "n3")
	shared[2].Address = shared[0].Address
	for want, members := range map[string][]Member{
		"": m("n1", "n2", "n3"),
		"only one voter: its loss stops every strict service; use three":                                                                       m("n1"),
		"two voters: the loss of either stops every strict service; add a witness, which can be any Linux host, a shared disk or a file share": m("n1", "n2"),
		"4 voters tolerate no more failures than 3: use an odd number from 3 to 7":                                                             m("n1", "n2", "n3", "n4"),
		"voter n2 is listed twice":                                      m("n1", "n2", "n2"),
		"voter n3 has the same address as another voter, 10.0.0.1:7070": shared,
		"voter n9 has no address":                                       append(m("n1", "n2"), Member{Node: "n9"}),
	} {
		got := ""
		if err := Check(members); err != nil {
			got = err.Error()
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Error(d)
		}
	}
}

// TestHasQuorum: a node knows whether it reaches a majority of the voters, even if it wants no lease.
func TestHasQuorum(t *testing.T) {
	a := NewProposer("n1", 0, trio)
	a.Heartbeat(0)
	for i, l := range a.Envelopes() {
		now := time.Duration(i+1) * time.Second
		v := NewVoter(0, Head{StorageID: l.To.StorageID, Set: trio}, nil, nil)
		answer, _ := v.Handle(now, "n1", &l.Request)
		a.HandleResponse(now, l.To.Node, &answer)
		if got, want := a.HasQuorum(time.Second), i > 0; got != want {
			t.Errorf("%d answers: %v", i+1, got)
		}
	}
	if a.HasQuorum(3 * time.Second) {
		t.Error("one answer since then is taken for a majority")
	}
}
