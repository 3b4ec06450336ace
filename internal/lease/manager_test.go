package lease

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

// testCluster is a few nodes with a voter each. Messages are delivered instantly, unless a node is cut off.
type testCluster struct {
	t       *testing.T
	now     time.Duration
	voters  map[string]*Voter
	nodes   map[string]*Manager
	cut     map[string]bool
	stalled map[string]uint64 // by voter: its disk completes no write after this count
	wants   map[string]map[string]Want
	status  map[string]map[string]Status                  // by node and unit
	corrupt func(*Response)                               // alters the responses of n1's voter; may be nil
	rewrite func(to string, req *Request, resp *Response) // alters any response; may be nil
}

func newTestCluster(t *testing.T) *testCluster {
	b := &testCluster{
		t: t, now: time.Hour, voters: map[string]*Voter{}, nodes: map[string]*Manager{}, cut: map[string]bool{}, stalled: map[string]uint64{},
		wants: map[string]map[string]Want{}, status: map[string]map[string]Status{},
	}
	var file []Member
	for i, name := range []string{"n1", "n2", "pi"} {
		file = append(file, Member{Node: name, Address: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}), 1)})
	}
	for i, m := range file {
		b.voters[m.Node] = NewVoter(b.now, Head{StorageID: StorageID{byte(i + 1)}}, nil, file)
		b.start(m.Node, file)
	}
	return b
}

func (b *testCluster) start(node string, file []Member) {
	b.nodes[node] = NewManager(b.now, NewProposer(node, uint64(len(b.status)+1)<<32, Set{Members: file}), file, Timing{Length: 10 * time.Second})
	b.wants[node], b.status[node] = map[string]Want{}, map[string]Status{}
}

// pass lets time go by.
func (b *testCluster) pass(d time.Duration) {
	for end := b.now + d; b.now < end; b.now += 5 * time.Millisecond {
		for _, node := range slices.Sorted(maps.Keys(b.nodes)) {
			h := b.nodes[node]
			h.Tick(b.now)
			for ls := h.Envelopes(); len(ls) > 0; ls = h.Envelopes() {
				for _, l := range ls {
					if !b.cut[node] && !b.cut[l.To.Node] || node == l.To.Node {
						a, _ := b.voters[l.To.Node].Handle(b.now, node, &l.Request)
						if durable, stalled := b.stalled[l.To.Node]; stalled && a.Saves > durable {
							continue
						}
						if b.corrupt != nil && l.To.Node == "n1" {
							b.corrupt(&a)
						}
						if b.rewrite != nil {
							b.rewrite(l.To.Node, &l.Request, &a)
						}
						h.HandleResponse(b.now, l.To.Node, &a)
					}
				}
				h.Tick(b.now)
			}
			for _, c := range h.Changes(b.now) {
				b.status[node][c.Unit] = c.Status
			}
		}
		b.check()
	}
}

func (b *testCluster) check() {
	holders := ""
	for _, node := range slices.Sorted(maps.Keys(b.nodes)) {
		if s := b.status[node]["db"]; s.Held && b.now < s.Deadlines.End {
			holders += node + " "
		}
	}
	if len(holders) > len("n1 ") {
		b.t.Fatalf("held by %sat %s", holders, b.now)
	}
}

func (b *testCluster) want(node string, free bool) {
	b.wants[node]["db"] = Want{Services: []string{"db", "disk"}, Free: free}
	b.nodes[node].Set(b.now, b.wants[node])
}

func (b *testCluster) drop(node string) {
	delete(b.wants[node], "db")
	b.nodes[node].Set(b.now, b.wants[node])
}

func (b *testCluster) expect(node, want string) {
	b.t.Helper()
	s := b.status[node]["db"]
	got := ""
	switch {
	case s.Ending:
		got = fmt.Sprintf("ending %d", s.Epochs["db"])
	case s.Held:
		got = fmt.Sprintf("held %d", s.Epochs["db"])
	case s.Holder != "":
		got = "waits for " + s.Holder
	}
	if got != want {
		b.t.Errorf("%s at %s: %q, want %q (%+v)", node, b.now, got, want, s)
	}
}

// TestMove: after the bootstrap one node acquires the lease, and a waiting node gets it as soon as it is released.
func TestMove(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(time.Second)
	b.expect("n1", "held 1")
	b.want("n2", false)
	b.pass(time.Minute)
	b.expect("n1", "held 1")
	b.expect("n2", "waits for n1")
	b.want("n2", true) // it learns of the stop before the voters do
	b.pass(50 * time.Millisecond)
	b.drop("n1")
	b.pass(30 * time.Millisecond)
	b.expect("n2", "held 2")
	b.expect("n1", "")
}

// TestManyLeases: they are renewed less often, and outlast a cut of 2.4 s all the same, whenever it begins.
func TestManyLeases(t *testing.T) {
	for units, want := range map[int]int{manyClaims - 1: 6, manyClaims: 4} {
		b := newTestCluster(t)
		for i := range units {
			name := fmt.Sprint("s", i)
			b.wants["n1"][name] = Want{Services: []string{name}, Free: true}
		}
		b.nodes["n1"].Set(b.now, b.wants["n1"])
		b.pass(3 * time.Second)
		ends := map[time.Duration]bool{}
		for range 60 {
			b.pass(100 * time.Millisecond)
			ends[b.status["n1"]["s0"].Deadlines.End] = true
		}
		if len(ends) != want {
			t.Errorf("%d leases are renewed %d times in 6 s, want %d", units, len(ends), want)
		}
		for range 10 {
			b.cut["n1"] = true
			b.pass(2400 * time.Millisecond)
			b.cut["n1"] = false
			for range 31 {
				b.pass(100 * time.Millisecond)
				if b.status["n1"]["s0"].Ending {
					t.Fatalf("one of %d leases ends at %s", units, b.now)
				}
			}
		}
	}
}

// TestCutOff: a holder without a quorum is told to stop at half of its lease, and no other node gets it before the end.
func TestCutOff(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(2 * time.Second)
	b.want("n2", true)
	b.cut["n1"] = true
	b.pass(4 * time.Second)
	b.expect("n1", "held 1")
	b.nodes["n1"].HasQuorum(b.now)
	if !b.nodes["n2"].HasQuorum(b.now) {
		t.Error("n2 reaches a majority")
	}
	b.pass(2 * time.Second)
	b.expect("n1", "ending 1")
	if b.nodes["n1"].HasQuorum(b.now) {
		t.Error("n1 reaches no majority")
	}
	b.pass(3 * time.Second)
	b.expect("n2", "waits for n1")
	b.pass(2 * time.Second)
	b.expect("n1", "")
	b.expect("n2", "held 2")
}

// TestNotAdopted: the lease of a previous srrd whose services no longer run is free at once.
func TestNotAdopted(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(2 * time.Second)
	left := b.status["n1"]["db"]
	b.want("n2", true)
	b.pass(time.Second)
	b.expect("n2", "waits for n1")
	b.start("n1", b.nodes["n1"].file)
	b.nodes["n1"].Adopt(b.now, "db", []string{"db", "disk"}, Held{Epochs: left.Epochs, At: left.Deadlines})
	b.nodes["n1"].Set(b.now, nil)
	b.status["n1"] = map[string]Status{}
	b.pass(1500 * time.Millisecond)
	b.expect("n2", "held 2")
	b.expect("n1", "")
}

// TestRestart: the lease of a previous srrd is continued without a gap, with the same epoch.
func TestRestart(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(2 * time.Second)
	left := b.status["n1"]["db"]
	b.pass(3 * time.Second) // killed before, in truth: its lease is 3 s older than it could be
	file := b.nodes["n1"].file
	b.start("n1", file)
	b.nodes["n1"].Adopt(b.now, "db", []string{"db", "disk"}, Held{Epochs: left.Epochs, At: left.Deadlines})
	b.want("n1", true)
	for _, c := range b.nodes["n1"].Changes(b.now) {
		b.status["n1"][c.Unit] = c.Status
	}
	b.expect("n1", "held 1")
	b.pass(time.Minute)
	b.expect("n1", "held 1")
}

// TestNoReacquire: a unit that can no longer start here keeps its lease while that lasts, and then leaves it to others.
func TestNoReacquire(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(2 * time.Second)
	left := b.status["n1"]["db"]
	b.start("n1", b.nodes["n1"].file)
	b.nodes["n1"].Adopt(b.now, "db", []string{"db", "disk"}, Held{Epochs: left.Epochs, At: left.Deadlines})
	b.nodes["n1"].Set(b.now, map[string]Want{"db": {Services: []string{"db", "disk"}, NoReacquire: true}})
	b.pass(time.Minute)
	b.expect("n1", "held 1")
	b.cut["n1"] = true
	b.pass(11 * time.Second)
	b.cut["n1"] = false
	b.pass(time.Minute)
	b.expect("n1", "")
}

// TestAsksNobody: a node that does not renew, because its disk hangs, still sees its lease reach the half and the end.
// That includes an adopted lease.
func TestAsksNobody(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(2 * time.Second)
	left := b.status["n1"]["db"]
	quiet := func(until time.Duration) {
		for ; b.now < until; b.now += 50 * time.Millisecond {
			for _, c := range b.nodes["n1"].Changes(b.now) {
				b.status["n1"][c.Unit] = c.Status
			}
		}
	}
	began := b.now
	quiet(left.Deadlines.Stop - 100*time.Millisecond)
	b.expect("n1", "held 1")
	quiet(left.Deadlines.Stop + 100*time.Millisecond)
	b.expect("n1", "ending 1")
	quiet(left.Deadlines.End + 100*time.Millisecond)
	b.expect("n1", "")

	b.now = began
	b.start("n1", b.nodes["n1"].file)
	b.nodes["n1"].Adopt(b.now, "db", []string{"db", "disk"}, Held{Epochs: left.Epochs, At: left.Deadlines})
	quiet(left.Deadlines.Kill - 100*time.Millisecond)
	b.expect("n1", "held 1")
	quiet(left.Deadlines.End + 100*time.Millisecond)
	b.expect("n1", "")
}

// TestSavesOfAnother: a voter's claim about the write count of another is ignored. The other would take itself for a
// restored backup, and discard its promises.
func TestSavesOfAnother(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(time.Second)
	other := b.voters["n2"].Head()
	b.nodes["n1"].HandleResponse(b.now, "pi", &Response{StorageID: other.StorageID, Saves: other.Saves + 1, Verdict: Yes})
	b.pass(time.Second)
	if b.voters["n2"].Outdated() {
		t.Error("n2 does not vote any more because of what pi has said")
	}
}

// TestRestartWithAnotherLength: an adopted lease keeps its deadlines, and has the configured length from its first
// renewal on.
func TestRestartWithAnotherLength(t *testing.T) {
	for _, length := range []time.Duration{2 * time.Second, time.Minute} {
		b := newTestCluster(t)
		b.want("n1", true)
		b.pass(2 * time.Second)
		left := b.status["n1"]["db"]
		b.pass(3 * time.Second)
		file := b.nodes["n1"].file
		b.start("n1", file)
		b.nodes["n1"] = NewManager(b.now, NewProposer("n1", 1<<40, Set{Members: file}), file, Timing{Length: length})
		b.nodes["n1"].Adopt(b.now, "db", []string{"db", "disk"}, Held{Epochs: left.Epochs, At: left.Deadlines})
		for _, c := range b.nodes["n1"].Changes(b.now) {
			b.status["n1"][c.Unit] = c.Status
		}
		b.expect("n1", "held 1")
		if s := b.status["n1"]["db"]; s.Deadlines != left.Deadlines {
			t.Errorf("%s: %+v, want %+v", length, s.Deadlines, left.Deadlines)
		}
		b.want("n1", true)
		b.pass(2 * length)
		b.expect("n1", "held 1")
		if d := b.status["n1"]["db"].Deadlines; d.End-d.Stop != length/2 {
			t.Errorf("%s: %+v", length, d)
		}
	}
}

// TestShorterLeaseAndDeath: srrd restarts with a shorter lease, writes it to the voters, and dies before updating the
// enforcer. The services run until the former lease ends, and no other node gets it earlier.
func TestShorterLeaseAndDeath(t *testing.T) {
	for _, restart := range []bool{false, true} {
		b := newTestCluster(t)
		file := b.nodes["n1"].file
		b.nodes["n1"] = NewManager(b.now, NewProposer("n1", 1<<40, Set{Members: file}), file, Timing{Length: time.Minute})
		b.want("n1", true)
		b.pass(time.Minute)
		left := b.status["n1"]["db"]
		b.nodes["n1"] = NewManager(b.now, NewProposer("n1", 1<<41, Set{Members: file}), file, Timing{Length: 2 * time.Second})
		b.nodes["n1"].Adopt(b.now, "db", []string{"db", "disk"}, Held{Epochs: left.Epochs, At: left.Deadlines})
		b.pass(5 * time.Millisecond)
		delete(b.nodes, "n1")
		b.want("n2", true)
		b.pass(20 * time.Second)
		for node, v := range b.voters {
			if restart {
				b.voters[node] = NewVoter(b.now, v.Head(), v.Entries(), file)
			}
		}
		b.pass(left.Deadlines.End - b.now)
		b.expect("n2", "waits for n1")
		b.pass(time.Minute)
		b.expect("n2", "held 2")
	}
}

// foreign is a voter that has another set, with the same names.
func (b *testCluster) foreign(members []Member) *Voter {
	others := slices.Clone(members)
	for i := range others {
		others[i].StorageID = StorageID{byte(i + 100)}
	}
	return NewVoter(b.now, Head{StorageID: others[2].StorageID, Set: Set{Version: 5, Members: others}}, nil, nil)
}

// TestDiskOfAnother: a voter gets the disk of a namesake from another cluster. No node adopts its set.
func TestDiskOfAnother(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(time.Second)
	b.voters["pi"] = b.foreign(b.nodes["n1"].Voters().Members)
	b.pass(time.Minute)
	b.expect("n1", "held 1")
	if v := b.nodes["n2"].Voters().Version; v != 1 {
		t.Error(v)
	}
	if pi := b.nodes["n1"].VoterStatuses(b.now)[2]; !pi.StorageLost {
		t.Errorf("it counts as a voter: %+v", pi)
	}
	again := slices.Clone(b.nodes["n1"].Voters().Members)
	again[2].StorageID = StorageID{}
	_ = b.nodes["n1"].Change(b.now, again)
	b.pass(2 * time.Second)
	if problem, _ := b.nodes["n1"].Changing(); !strings.Contains(problem, "pi belongs to a different set") {
		t.Errorf("%q", problem)
	}
}

// TestLongAway: all voters were replaced while a node was down. It learns the new set from a majority of the names it
// knows.
func TestLongAway(t *testing.T) {
	b := newTestCluster(t)
	b.pass(time.Second)
	b.nodes = map[string]*Manager{"n1": b.nodes["n1"]}
	members := b.nodes["n1"].Voters().Members
	for _, node := range []string{"n2", "pi"} {
		b.voters[node] = b.foreign(members)
	}
	b.pass(5 * time.Second)
	if v := b.nodes["n1"].Voters().Version; v != 5 {
		t.Error(v)
	}
}

// TestVoterOfOthers: the set that a host remembers from another cluster is not adopted, and the host is not admitted
// until it is wiped.
func TestVoterOfOthers(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(time.Second)
	members := slices.Clone(b.nodes["n1"].Voters().Members)
	b.voters["old"] = b.foreign(members)
	members[2] = Member{Node: "old", Address: netip.MustParseAddrPort("10.0.0.9:1")}
	if err := b.nodes["n1"].Change(b.now, members); err != nil {
		t.Fatal(err)
	}
	b.pass(2 * time.Second)
	if problem, _ := b.nodes["n1"].Changing(); !strings.Contains(problem, "old belongs to a different set") {
		t.Errorf("%q", problem)
	}
	b.pass(time.Minute)
	b.expect("n1", "held 1")
	if v := b.nodes["n1"].Voters().Version; v != 1 {
		t.Error(v)
	}
}

// TestFilesDiffer: there is no bootstrap, and both lists are reported, until the configurations agree.
func TestFilesDiffer(t *testing.T) {
	b := newTestCluster(t)
	v := b.voters["n2"]
	file := v.listed
	v.listed = []Member{file[0], file[1], {Node: "x", Address: file[2].Address}}
	b.pass(5 * time.Second)
	if why := b.nodes["n1"].BootstrapConflict(); !strings.Contains(why, "of n2 names the voters "+listed(v.listed)) || !strings.Contains(why, listed(file)) {
		t.Errorf("%q", why)
	}
	v.listed = file
	b.pass(time.Minute)
	if b.nodes["n1"].BootstrapConflict() != "" {
		t.Error("the files agree, and nothing is founded")
	}
}

// TestPreemptedAfterRestart: a holder keeps renewing while the voter that preempts it promises no ballot, and wins that
// voter back later.
func TestPreemptedAfterRestart(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(2 * time.Second)
	b.voters["pi"].services["db"].Promised = Ballot{Counter: 50, Node: "n2"}
	b.back("n2", "pi")
	b.pass(7 * time.Second)
	b.expect("n1", "held 1")
	b.pass(10 * time.Second)
	b.cut["n2"] = true
	b.pass(time.Minute)
	b.expect("n1", "held 1")
}

// TestAbandonedLeaseExpires: it is neither renewed nor released, so the next node waits for its end.
func TestAbandonedLeaseExpires(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(time.Second)
	b.want("n2", true)
	b.nodes["n1"].Set(b.now, map[string]Want{"db": {Services: []string{"db", "disk"}, Abandoned: true}})
	b.pass(b.status["n1"]["db"].Deadlines.End - b.now)
	b.expect("n2", "waits for n1")
	b.pass(time.Second)
	b.expect("n2", "held 2")
}
