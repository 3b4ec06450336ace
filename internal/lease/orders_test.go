package lease

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/base/seedtest"
)

// scene is two proposers for the same service, three voters, and the messages in flight.
type scene struct {
	now    time.Duration
	voters []*Voter
	askers []*Proposer
	claims []*Claim
	mail   []mail
	path   []string
}

// mail is a request or its response.
type mail struct {
	asker, voter int
	question     *Request
	answer       *Response
}

func (m *mail) key() string {
	if m.answer != nil {
		a := *m.answer
		a.StorageID = StorageID{}
		return fmt.Sprintf("%da%s", m.asker, a.Encode(nil))
	}
	q := *m.question
	q.StorageID = StorageID{}
	return fmt.Sprintf("%dq%s", m.asker, q.Encode(nil))
}

func newScene(voters int) *scene {
	s := &scene{now: time.Second}
	set := Set{Version: 1}
	for i := range voters {
		set.Members = append(set.Members, Member{Node: fmt.Sprint("v", i), Address: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}), 1), StorageID: StorageID{byte(i + 1)}})
	}
	for i := range voters {
		s.voters = append(s.voters, NewVoter(0, Head{StorageID: StorageID{byte(i + 1)}, Set: set}, nil, nil))
	}
	for _, name := range []string{"a", "b"} {
		a := NewProposer(name, 0, set)
		s.askers = append(s.askers, a)
		s.claims = append(s.claims, a.Claim(s.now, ClaimSpec{Services: []string{"s"}, Length: MinLength}))
	}
	s.post()
	for { // both read first, which changes nothing: any order will do
		i := slices.IndexFunc(s.mail, func(m mail) bool { return m.answer != nil || m.question.Kind == Read })
		if i < 0 {
			return s
		}
		s.deliver(i)
	}
}

// post puts the proposers' requests in flight.
func (s *scene) post() {
	for i, a := range s.askers {
		for _, l := range a.Envelopes() {
			s.mail = append(s.mail, mail{i, index(a.set.Members, l.To.Node), &l.Request, nil})
		}
	}
}

// clone copies everything that a step may change.
func (s *scene) clone() *scene {
	c := &scene{now: s.now, mail: slices.Clone(s.mail), path: slices.Clip(s.path)}
	for _, v := range s.voters {
		w := *v
		w.services = maps.Clone(v.services)
		for name, seat := range w.services {
			copied := *seat
			w.services[name] = &copied
		}
		c.voters = append(c.voters, &w)
	}
	for i, a := range s.askers {
		b, claim := *a, *s.claims[i]
		b.saves, b.lastResponse, b.claims = maps.Clone(a.saves), maps.Clone(a.lastResponse), slices.Clone(a.claims)
		claim.proposer, claim.newest, claim.tally.votes, claim.promises = &b, slices.Clone(claim.newest), slices.Clone(claim.tally.votes), maps.Clone(claim.promises)
		for j := range b.claims {
			b.claims[j] = &claim
		}
		c.askers, c.claims = append(c.askers, &b), append(c.claims, &claim)
	}
	return c
}

// key is equal for equivalent scenes, up to a permutation of the voters.
func (s *scene) key() string {
	voters := make([]string, len(s.voters))
	for i, v := range s.voters {
		var b strings.Builder
		fmt.Fprint(&b, v.quiet)
		for _, seat := range v.services {
			fmt.Fprintf(&b, "%s%d", seat.Encode(nil), seat.until)
		}
		for _, c := range s.claims {
			fmt.Fprint(&b, c.tally.votes[i])
		}
		var letters []string
		for j := range s.mail {
			if s.mail[j].voter == i {
				letters = append(letters, s.mail[j].key())
			}
		}
		slices.Sort(letters)
		voters[i] = b.String() + strings.Join(letters, "|")
	}
	slices.Sort(voters)
	var b strings.Builder
	for _, c := range s.claims {
		fmt.Fprint(&b, c.phase, c.next, c.promises.top(0), c.ballot, c.taken, c.written, c.until, c.tally.round, c.tally.floor)
		for _, e := range slices.Concat(c.newest, c.proposal) {
			b.Write(e.Encode(nil))
		}
	}
	return b.String() + strings.Join(voters, "#")
}

// deliver delivers one message.
func (s *scene) deliver(i int) {
	m := s.mail[i]
	s.mail = slices.Delete(s.mail, i, i+1)
	if m.answer != nil {
		s.path = append(s.path, fmt.Sprintf("%s hears v%d: %+v", s.askers[m.asker].node, m.voter, *m.answer))
		s.askers[m.asker].HandleResponse(s.now, fmt.Sprint("v", m.voter), m.answer)
		s.post()
		s.mail = slices.DeleteFunc(s.mail, s.idle)
		return
	}
	s.path = append(s.path, fmt.Sprintf("v%d is asked by %s: %+v", m.voter, s.askers[m.asker].node, *m.question))
	a, _ := s.voters[m.voter].Handle(s.now, s.askers[m.asker].node, m.question)
	s.mail = slices.DeleteFunc(s.mail, s.idle)
	a.Saves = 0 // so that scenes that differ in nothing else are equal
	s.mail = append(s.mail, mail{m.asker, m.voter, nil, &a})
}

// idle reports whether a message can have no effect any more: a stale response, or a request whose response would be
// stale, to a voter that has promised or accepted a newer one.
func (s *scene) idle(m mail) bool {
	counts := s.claims[m.asker].tally.counts
	if m.answer != nil {
		return !counts(m.answer.Round)
	}
	seat := s.voters[m.voter].services["s"]
	if counts(m.question.Round) || seat == nil {
		return false
	}
	if m.question.Kind == Prepare {
		return m.question.Ballot.Compare(seat.Promised) <= 0
	}
	r := &m.question.Entries[0].Record
	return r.Ballot.Compare(seat.Promised) < 0 || r.compare(&seat.Record) <= 0
}

// TestEveryOrder delivers the messages of two proposers and three voters in every possible order, with any of them
// lost. The two never hold the service at once.
func TestEveryOrder(t *testing.T) {
	seedtest.Long(t)
	seen, held := map[string]bool{}, 0
	for todo := []*scene{newScene(3)}; len(todo) > 0; {
		s := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if k := s.key(); seen[k] {
			continue
		} else {
			seen[k] = true
		}
		a, b := s.claims[0].Held(s.now), s.claims[1].Held(s.now)
		if a && b {
			t.Fatalf("both hold it:\n%s", strings.Join(s.path, "\n"))
		}
		if a || b {
			held++
		}
		for i := range s.mail {
			next := s.clone()
			next.deliver(i)
			todo = append(todo, next)
		}
	}
	t.Logf("%d scenes, somebody holds it in %d", len(seen), held)
	if held == 0 {
		t.Error("nobody ever holds it")
	}
}
