package mirror

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// letters shows replicas: up to date (U), set aside (A), to be created (N), or outdated (_).
func letters(r *Record) (s string) {
	for _, c := range r.Copies {
		switch {
		case c.Good:
			s += "U"
		case c.Aside:
			s += "A"
		case c.New:
			s += "N"
		default:
			s += "_"
		}
	}
	return s
}

// TestOperators applies a sequence of operator changes, and checks after each why n2 may not start.
func TestOperators(t *testing.T) {
	n := 0
	id := func() string { n++; return fmt.Sprint("id", n) }
	r, err := Create([]string{"n1", "n2", "n3"}, "n1", 10<<20+5, "ext4", false, id)
	if err != nil || r.Size != 10<<20 {
		t.Fatalf("%+v, %v", r, err)
	}
	be := func(node string, c Replica) func() error {
		return func() error {
			c.Node, c.ID = node, r.Of(node).ID
			*r.Of(node) = c
			return nil
		}
	}
	for _, step := range []struct {
		what    string
		do      func() error
		refused string
		copies  string
		waits   string
	}{
		{"n1 has made its copy", be("n1", Replica{Good: true}), "", "UNN", "the replica of n2 has never completed a resync"},
		{"add the only good one", func() error { return r.Add("n1", id(), false) }, "only up-to-date replica", "UNN", "never complete"},
		{"accept one that was never made", func() error { return r.Accept("n2", time.Unix(2e9, 0)) }, "has no replica", "UNN", "never complete"},
		{"n2 has caught up", be("n2", Replica{Good: true}), "", "UUN", ""},
		{"n2 is lost", be("n2", Replica{Since: 1e9}), "", "U_N", "it waits for n1: the replica of n2 has been outdated since 2001-09-0"},
		{"accept n2", func() error { return r.Accept("n2", time.Unix(2e9, 0)) }, "", "AUN", ""},
		{"accept a good one", func() error { return r.Accept("n2", time.Unix(2e9, 0)) }, "nothing has to be accepted", "AUN", ""},
		{"discard a good one", func() error { return r.Discard("n2") }, "not set aside", "AUN", ""},
		{"discard n1", func() error { return r.Discard("n1") }, "", "_UN", ""},
		{"n1 has a new disk", func() error { return r.Add("n1", id(), true) }, "", "NUN", ""},
		{"n4 gets a copy", func() error { return r.Add("n4", id(), false) }, "", "NUNN", ""},
	} {
		err := step.do()
		if (err == nil) != (step.refused == "") || err != nil && !strings.Contains(err.Error(), step.refused) {
			t.Errorf("%s: %v, want %q", step.what, err, step.refused)
		}
		waits := ""
		if err := r.MayStart("n2"); err != nil {
			waits = err.Error()
		}
		if got := letters(&r); got != step.copies || !strings.Contains(waits, step.waits) || step.waits == "" && waits != "" {
			t.Errorf("%s: %s, and n2 waits for %q; want %s and %q", step.what, got, waits, step.copies, step.waits)
		}
	}
	if again, err := Parse(r.String()); err != nil || letters(&again) != "NUNN" {
		t.Errorf("%+v, %v", again, err)
	}
}

// TestFits: the voters accept the record with the most replicas and the longest names.
func TestFits(t *testing.T) {
	var nodes []string
	for i := range MaxReplicas {
		nodes = append(nodes, fmt.Sprint(i)+strings.Repeat("n", 62))
	}
	r, err := Create(nodes, nodes[0], 1<<50, "ext4", true, func() string { return "0123456789abcdef" })
	if err != nil {
		t.Fatal(err)
	}
	for i := range r.Copies {
		r.Copies[i].Since, r.Copies[i].Aside, r.Copies[i].Mixed = 1e10, true, true
	}
	r.Upgrade()
	if n := len(r.String()); n > 1024 { // lease.MaxData
		t.Errorf("%d bytes", n)
	}
	r.Clean, r.Losses, r.Upgraded = true, 1000, MaxGeneration
	for i := range r.Copies { // Only a replica that is not new has a generation.
		c := &r.Copies[i]
		c.New, c.Overwrite, c.Full, c.Generation = false, false, true, MaxGeneration
	}
	if n := len(r.String()); n > 1024 {
		t.Errorf("%d bytes with generations", n)
	}
	r.Verify = Verify{Began: 1e10, Next: 1 << 49, To: 1 << 50, Differing: 1 << 30, First: 1 << 48, After: 1 << 49}
	if r.StartVerify(time.Unix(1e10, 0), "") == nil || r.Grow(1<<51) == nil || len(r.String()) > MaxRecord {
		t.Errorf("%d bytes after a verification and a growth", len(r.String()))
	}
}

// TestDirtyBitmap: regions beyond a word, and none.
func TestDirtyBitmap(t *testing.T) {
	m := NewDirtyBitmap(130)
	if m.Next(0) != -1 || m.Count() != 0 {
		t.Error("an empty set has something")
	}
	for _, i := range []int{0, 63, 64, 129} {
		m.Set(i)
	}
	var got []int
	for i := m.Next(0); i >= 0; i = m.Next(i + 1) {
		got = append(got, i)
		if i == 129 {
			break
		}
	}
	if fmt.Sprint(got) != "[0 63 64 129]" || m.Count() != 4 || All(130).Count() != 130 {
		t.Errorf("%v, %d, %d", got, m.Count(), All(130).Count())
	}
	if g, err := NewGeometry(1<<45+5000, 1<<20); err != nil || g.Regions() > 1<<20 || g.Size%BlockSize != 0 {
		t.Errorf("%+v, %v", g, err)
	}
	if _, err := NewGeometry(100, 10); err == nil {
		t.Error("a disk without room for a block")
	}
}

// TestLostVoters: their latest record is unknown, so no replica is used before an operator accepts one.
func TestLostVoters(t *testing.T) {
	id := func() string { return "id" }
	r, err := Create([]string{"n1", "n2", "n3"}, "n1", 10<<20, "ext4", true, id)
	if err != nil {
		t.Fatal(err)
	}
	r.Of("n2").Good, r.Clean = true, true
	before := r.String()
	if r.After(0) || r.String() != before {
		t.Error("nothing was lost, and the record has changed")
	}
	if !r.After(7) || r.After(7) || letters(&r) != "AAA" || r.Clean || r.Make != "" {
		t.Errorf("%s: %s", letters(&r), r.String())
	}
	if err := r.MayStart("n1"); err == nil || !strings.Contains(err.Error(), "which replica is the newest") {
		t.Error(err)
	}
	if loss := r.Loss("n1"); !strings.Contains(loss, "which replica is the newest are lost") {
		t.Error(loss)
	}
	if err := r.Accept("n1", time.Unix(2e9, 0)); err != nil || letters(&r) != "UAA" || r.MayStart("n1") != nil || r.After(7) {
		t.Errorf("%v, %s", err, letters(&r))
	}
}

// TestLossWarns: accept warns of a replica that may be inconsistent, and of no other one. Lost voters may have recorded
// such a state.
func TestLossWarns(t *testing.T) {
	r := Record{Copies: []Replica{{Node: "n1", Good: true}, {Node: "n2", Since: 2e9}, {Node: "n3", Since: 2e9, Mixed: true}}}
	warns := func(node string) bool { return strings.Contains(r.Loss(node), "inconsistent") }
	if warns("n2") || !warns("n3") {
		t.Errorf("%s\n%s", r.Loss("n2"), r.Loss("n3"))
	}
	r.After(1)
	if !warns("n2") {
		t.Error(r.Loss("n2"))
	}
	if err := r.Accept("n3", time.Unix(3e9, 0)); err != nil || r.Of("n3").Mixed || !warns("n2") {
		t.Errorf("%v, %s", err, r.String())
	}
}

// TestAcceptKeepsNewer: an outdated replica may still be newer than the accepted one.
func TestAcceptKeepsNewer(t *testing.T) {
	r := Record{Copies: []Replica{{Node: "n1", Good: true}, {Node: "n2", Since: 200}, {Node: "n3", Since: 300}, {Node: "n4", Since: 200}, {Node: "n5", Since: 100}}}
	if loss := r.Loss("n2"); !strings.Contains(loss, "n3 is newer") || strings.Contains(loss, "n4") || strings.Contains(loss, "n5") {
		t.Error(loss)
	}
	if err := r.Accept("n2", time.Unix(400, 0)); err != nil || letters(&r) != "AUA__" || r.Of("n3").Since != 300 {
		t.Errorf("%v, %s", err, r.String())
	}
}

// TestAddKeepsAside: only Discard gives up the data of a replica that is set aside.
func TestAddKeepsAside(t *testing.T) {
	for _, overwrite := range []bool{false, true} {
		r := Record{Copies: []Replica{{Node: "n1", ID: "old", Aside: true}, {Node: "n2", Good: true}}}
		if err := r.Add("n1", "new", overwrite); err == nil || !strings.Contains(err.Error(), "discard") || r.Of("n1").ID != "old" {
			t.Errorf("%v, %s", err, r.String())
		}
	}
}
