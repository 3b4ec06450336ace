package history

import (
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"srr/internal/base/routerid"
)

func keyOf(name string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

func server(i int) Member {
	name, a := fmt.Sprintf("n%02d", i), netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)})
	return Member{
		Name: name, RouterID: routerid.FromAddr(a), Peer: netip.AddrPortFrom(a, 1), Vote: netip.AddrPortFrom(a, 2),
		TLSKey: []byte(name), RecordKey: keyOf(name).Public().(ed25519.PublicKey),
	}
}

func signedBy(key ed25519.PrivateKey, r Revision) Signed {
	s, _ := Sign(r, func(message []byte) ([]byte, error) { return ed25519.Sign(key, message), nil })
	return s
}

func anyRoot(Signed) bool { return true }

// found returns a log with the servers n01 and up.
func found(servers int) *Log {
	t := &Trust{}
	for i := range servers {
		t.Members = append(t.Members, server(i+1))
	}
	l, _, _ := (&Log{}).Add([]Signed{signedBy(keyOf("ca"), Revision{Cluster: "c", Number: 1, Trust: t})}, anyRoot)
	return l
}

func edit(author string, base *Entry, text string) Signed {
	r := Next(author, base)
	r.Documents = map[string]ID{"service/web": Hash(text)}
	return signedBy(keyOf(author), r)
}

func removal(l *Log, author, name string) Signed {
	r := Next(author, l.Head())
	r.Trust = l.Trust(l.Head())
	r.Revoked = []Member{*r.Trust.Member(name)}
	r.Trust.Members = slices.DeleteFunc(r.Trust.Members, func(m Member) bool { return m.Name == name })
	return signedBy(keyOf(author), r)
}

func with(t *testing.T, l *Log, batch ...Signed) *Log {
	t.Helper()
	next, _, err := l.Add(batch, anyRoot)
	if err != nil {
		t.Fatal(err)
	}
	return next
}

func TestRejected(t *testing.T) {
	l := found(3)
	root := l.Head()
	l = with(t, l, removal(l, "n01", "n03"))
	changed := func(change func(*Revision)) Signed {
		r := Next("n01", l.Head())
		change(&r)
		return signedBy(keyOf("n01"), r)
	}
	for name, c := range map[string]struct {
		signed Signed
		want   error
	}{
		"a stranger":         {edit("n09", l.Head(), "x"), nil},
		"another's name":     {signedBy(keyOf("n01"), Next("n02", l.Head())), nil},
		"removed":            {edit("n03", l.Head(), "x"), nil},
		"from an old parent": {edit("n03", root, "x"), ErrRevoked},
		"a second root":      {found(2).Head().Signed, ErrOtherRoot},
		"no parent":          {changed(func(r *Revision) { r.Parents = append(r.Parents, ID{1}) }), ErrNoParent},
		"a gap":              {changed(func(r *Revision) { r.Number++ }), nil},
		"another cluster":    {changed(func(r *Revision) { r.Cluster = "d" }), nil},
		"no server":          {changed(func(r *Revision) { r.Trust = &Trust{} }), nil},
		"a later format":     {Signed{Body: []byte(`{"format":2,"parents":7}`)}, ErrLaterFormat},
		"malformed":          {Signed{Body: []byte(`{`)}, nil},
	} {
		if next, accepted, err := l.Add([]Signed{c.signed}, anyRoot); next != l || accepted != nil || err == nil || c.want != nil && !errors.Is(err, c.want) {
			t.Errorf("%s: accepted %d, %v", name, len(accepted), err)
		}
	}
	if next, _, _ := (&Log{}).Add([]Signed{root.Signed}, func(Signed) bool { return false }); next.Head() != nil {
		t.Error("an untrusted root is accepted")
	}
}

// TestQuarantine: a server that has heard the removed one first ends where the others are.
func TestQuarantine(t *testing.T) {
	l := found(3)
	removed := removal(l, "n01", "n03")
	late := with(t, l, edit("n03", l.Head(), "evil"))
	late = with(t, late, edit("n02", late.Head(), "on top"), removed)
	if late.Head().ID != removed.ID() || len(late.Tips()) != 1 || len(late.Quarantined()) != 2 || len(late.Head().Manifest()) != 0 {
		t.Errorf("head %d, %d tips, %d quarantined", late.Head().Number, len(late.Tips()), len(late.Quarantined()))
	}
	step := with(t, late, edit("n01", late.Head(), "a step of the removal"))
	command := Next("n01", step.Head())
	command.User = "root"
	if !step.QuarantineIsRecent() || with(t, step, signedBy(keyOf("n01"), command)).QuarantineIsRecent() || with(t, l, removed).QuarantineIsRecent() {
		t.Error("the quarantine must be reported until an operator commits, and only where revisions were dropped")
	}
}

// TestBranches: each side keeps its head. Revocations and the newer CA hold on both, and after the resolution.
func TestBranches(t *testing.T) {
	l := found(4)
	rotation := Next("n02", l.Head())
	rotation.Trust = l.Trust(l.Head())
	rotation.Trust.Authority = Authority{Generation: 2, Issuer: []byte("new")}
	a, b := with(t, l, removal(l, "n01", "n03")), with(t, l, signedBy(keyOf("n02"), rotation))
	b = with(t, b, removal(b, "n02", "n04"))
	headA, headB := a.Head(), b.Head()
	a, b = with(t, a, b.Missing(a.Have(), nil)...), with(t, b, a.Missing(b.Have(), nil)...)
	if a.Head() != headA || b.Head() != headB || len(a.Tips()) != 2 {
		t.Fatal("a side has left its branch")
	}
	merge := Next("n01", headA, headB)
	merge.Trust = a.Trust(headA)
	resolved := with(t, b, signedBy(keyOf("n01"), merge))
	for _, side := range []*Log{a, b, resolved} {
		if trust := side.Trust(side.Head()); !slices.Equal(trust.Servers(), []string{"n01", "n02"}) || trust.Authority.Generation != 2 {
			t.Errorf("servers %v, CA %d", trust.Servers(), trust.Authority.Generation)
		}
	}
	if len(resolved.Tips()) != 1 || resolved.Head().Number != 4 {
		t.Errorf("%d tips, head %d", len(resolved.Tips()), resolved.Head().Number)
	}
}

func TestBlockers(t *testing.T) {
	servers := []string{"a", "b", "c"}
	for _, c := range []struct{ reachable, down, affected, want []string }{
		{reachable: []string{"a", "b"}},
		{reachable: []string{"a"}, want: []string{"b", "c"}},
		{reachable: []string{"a"}, down: []string{"b"}, want: []string{"c"}},
		{reachable: []string{"a"}, down: []string{"b", "c"}},
		{reachable: []string{"a", "b"}, affected: []string{"c"}, want: []string{"c"}},
		{reachable: []string{"a", "b"}, affected: []string{"c"}, down: []string{"c"}},
	} {
		if got := Blockers(servers, c.reachable, c.down, c.affected); !slices.Equal(got, c.want) {
			t.Errorf("%+v: %v", c, got)
		}
	}
	if Blockers(servers[:2], servers[:1], nil, nil) == nil {
		t.Error("one of two is a majority")
	}
}

func FuzzAdd(f *testing.F) {
	l := found(2)
	f.Add(removal(l, "n01", "n02").Body)
	f.Add(edit("n01", l.Head(), "x").Body)
	f.Fuzz(func(t *testing.T, body []byte) {
		s := Signed{Body: body}
		s.Signature = ed25519.Sign(keyOf("n01"), s.Message())
		next, _, _ := l.Add([]Signed{s}, anyRoot)
		if next.Head() == nil || next.Trust(next.Head()) == nil || len(next.Missing(next.Have(), nil)) != 0 {
			t.Error("the log is damaged")
		}
	})
}

// TestRemovedLearnsNoMore: a former member gets the revisions up to its removal, and none after it.
func TestRemovedLearnsNoMore(t *testing.T) {
	old := found(3)
	l := with(t, old, removal(old, "n01", "n03"))
	removed := l.Head()
	l = with(t, l, edit("n01", removed, "x"))
	if got := l.Missing(old.Have(), removed); len(got) != 1 || got[0].ID() != removed.ID {
		t.Errorf("%d revisions", len(got))
	}
}

// TestWitnessCannotSign: that holds even if a record key was pinned for it.
func TestWitnessCannotSign(t *testing.T) {
	l := found(2)
	r := Next("n01", l.Head())
	r.Trust = l.Trust(l.Head())
	r.Trust.Member("n02").RouterID = 0
	l = with(t, l, signedBy(keyOf("n01"), r))
	if _, accepted, _ := l.Add([]Signed{edit("n02", l.Head(), "x")}, anyRoot); accepted != nil {
		t.Error("the revision of a witness is accepted")
	}
}
