package history

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
)

var seeds = flag.Int("seeds", 60, "how many schedules to simulate")

// world is a cluster whose commits, exchanges, partitions and restarts interleave at random.
type world struct {
	*rand.Rand
	t       *testing.T
	now     time.Duration
	nodes   map[string]*simNode
	names   []string
	commits []*commit
	// reckless allows false --down, and commits that die between two stores. Only then may the history fork.
	reckless     bool
	acknowledged []*Entry
	forged       []ID // signed by a removed server, which has only met servers that know of its removal
	serial       int
}

type simNode struct {
	log         *Log
	journal     []Signed
	reservation Reservation
	side        int
}

// commit is one in progress. It reserves the present servers one by one, and then stores on them one by one.
type commit struct {
	author, token     string
	base              *Entry
	signed            Signed
	present           []string
	reserved, written int
}

func (w *world) accept(n *simNode, batch []Signed) {
	var accepted []Signed
	n.log, accepted, _ = n.log.Add(batch, anyRoot)
	n.journal = append(n.journal, accepted...)
}

func (n *simNode) servers() []string { return n.log.Trust(n.log.Head()).Servers() }

// exchange is also open to guests, so it needs no trust.
func (w *world) exchange(a, b *simNode) {
	if a.side == b.side {
		w.accept(b, a.log.Missing(b.log.Have(), nil))
		w.accept(a, b.log.Missing(a.log.Have(), nil))
	}
}

func (w *world) pick(names []string) string { return names[w.IntN(len(names))] }

func (w *world) begin(author string) {
	n := w.nodes[author]
	for range 2 {
		for _, name := range n.servers() {
			w.exchange(n, w.nodes[name])
		}
	}
	servers := n.servers()
	present := slices.DeleteFunc(slices.Clone(servers), func(name string) bool { return w.nodes[name].side != n.side })
	var down []string
	if w.reckless && w.IntN(2) == 0 {
		down = servers
	}
	if !slices.Contains(servers, author) || len(Blockers(servers, present, down, nil)) > 0 {
		return
	}
	w.serial++
	c := &commit{author: author, token: fmt.Sprint(w.serial), base: n.log.Head(), present: present}
	victim := w.pick(servers)
	switch kind := w.IntN(8); {
	case kind == 0 && len(servers) > 2 && victim != w.names[0] && author == w.names[0]: // One remover, so no mutual removal.
		c.signed = removal(n.log, author, victim)
	case len(n.log.Tips()) > 1:
		return
	case kind == 1 && len(servers) < MaxServers:
		m := server(100 + w.serial)
		r := Next(author, c.base)
		r.Trust = n.log.Trust(c.base)
		r.Trust.Members = append(r.Trust.Members, m)
		slices.SortFunc(r.Trust.Members, func(a, b Member) int { return bytes.Compare([]byte(a.Name), []byte(b.Name)) })
		c.signed = signedBy(keyOf(author), r)
		w.nodes[m.Name], w.names = &simNode{log: &Log{}, side: n.side}, append(w.names, m.Name)
		w.exchange(n, w.nodes[m.Name])
	default:
		c.signed = edit(author, c.base, c.token)
	}
	w.commits = append(w.commits, c)
}

// advance takes one step, and reports whether the commit is over.
func (w *world) advance(c *commit) (over bool) {
	author := w.nodes[c.author]
	if c.reserved < len(c.present) {
		n := w.nodes[c.present[c.reserved]]
		if n.side != author.side || n.log.Head().ID != c.base.ID || !n.reservation.Acquire(w.now, c.token) {
			for _, name := range c.present {
				w.nodes[name].reservation.Release(c.token)
			}
			return true
		}
		c.reserved++
		return false
	}
	if w.reckless && w.IntN(4*len(c.present)) == 0 {
		return true // The committer dies.
	}
	n := w.nodes[c.present[c.written]]
	w.accept(n, []Signed{c.signed})
	n.reservation.Release(c.token)
	c.written++
	if c.written == len(c.present) && author.log.Entry(c.signed.ID()) != nil {
		w.acknowledged = append(w.acknowledged, author.log.Entry(c.signed.ID()))
	}
	return c.written == len(c.present)
}

func (w *world) step() {
	w.now += time.Millisecond
	n := w.nodes[w.pick(w.names)]
	switch event := w.IntN(20); {
	case event == 0:
		sides := 1 + w.IntN(3)
		for _, name := range w.names {
			w.nodes[name].side = w.IntN(sides) * w.IntN(2)
		}
	case event == 1:
		restarted, _, err := (&Log{}).Add(n.journal, anyRoot)
		if err != nil || restarted.Head().ID != n.log.Head().ID || len(restarted.Entries()) != len(n.log.Entries()) {
			w.t.Fatalf("a restart has changed the log: %v", err)
		}
		if w.reckless {
			n.reservation = Reservation{}
		}
	case event == 2 && w.reckless:
		w.now += ReservationTime
	case event == 3:
		w.forge(n)
	case event < 6:
		w.begin(w.names[0])
	case event < 8:
		w.begin(w.pick(w.names))
	case event < 11:
		w.exchange(n, w.nodes[w.pick(w.names)])
	case len(w.commits) > 0:
		i := w.IntN(len(w.commits))
		for range 1 + w.IntN(len(w.names)) {
			if w.advance(w.commits[i]) {
				w.commits = slices.Delete(w.commits, i, i+1)
				break
			}
		}
	}
}

// forge has a removed server sign from the root. A reckless world also delivers that to a server that has missed the removal.
func (w *world) forge(n *simNode) {
	revoked := n.log.Revoked()
	if len(revoked) == 0 {
		return
	}
	s := edit(revoked[w.IntN(len(revoked))].Name, n.log.Entries()[0], fmt.Sprint("forged ", w.now))
	if w.reckless {
		n = w.nodes[w.pick(w.names)]
	}
	w.accept(n, []Signed{s})
	w.forged = append(w.forged, s.ID())
}

func (w *world) settle() {
	first := w.nodes[w.names[0]]
	for range 3 {
		for _, name := range w.names {
			w.nodes[name].side = first.side
			w.exchange(first, w.nodes[name])
		}
	}
}

func (w *world) verify() (forked bool) {
	for _, c := range w.commits {
		for !w.advance(c) {
		}
	}
	w.settle()
	first := w.nodes[w.names[0]]
	if tips := first.log.Tips(); len(tips) > 1 {
		forked = true
		if !w.reckless {
			w.t.Fatal("the history has forked")
		}
		keep := tips[w.IntN(len(tips))]
		r := Next(w.names[0], keep, slices.DeleteFunc(tips, func(e *Entry) bool { return e == keep })...)
		r.Trust = first.log.Trust(keep)
		w.accept(first, []Signed{signedBy(keyOf(w.names[0]), r)})
		w.settle()
	}
	l := first.log
	for _, name := range w.names {
		if other := w.nodes[name].log; other.Head().ID != l.Head().ID || len(other.Tips()) != 1 {
			w.t.Fatalf("%s has not converged: revision %d of %d, %d tips", name, other.Head().Number, l.Head().Number, len(other.Tips()))
		}
	}
	for _, e := range w.acknowledged {
		if l.Entry(e.ID) == nil && (!w.reckless || len(l.Revoked()) == 0) {
			w.t.Fatalf("the acknowledged revision %d is lost", e.Number)
		}
	}
	for _, e := range l.Entries() {
		if removal := l.Revocation(e.authorKey); removal != nil && !l.Descends(removal.ID, e.ID) {
			w.t.Fatalf("revision %d of %s is in the history, although its removal does not descend from it", e.Number, e.Author)
		}
		if !w.reckless && slices.Contains(w.forged, e.ID) {
			w.t.Fatalf("a forged revision of %s is in the history", e.Author)
		}
		for _, m := range e.Revoked {
			if slices.Contains(first.servers(), m.Name) {
				w.t.Fatalf("%s is revoked, and a server", m.Name)
			}
		}
	}
	return forked
}

// TestSchedules runs clusters of 2 to 32 servers. One seed runs as -run 'TestSchedules/^17$'.
func TestSchedules(t *testing.T) {
	acknowledged, forks, removals := 0, 0, 0
	played := 0
	for seed := range seedtest.Count(*seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			played++
			w := &world{Rand: rand.New(rand.NewPCG(uint64(seed), 44)), t: t, nodes: map[string]*simNode{}, reckless: seed%2 == 1}
			l := found([]int{2, 3, 3, 3, 4, 5, 5, 7, 3, 32}[seed/2%10])
			for _, name := range l.Trust(l.Head()).Servers() {
				w.nodes[name], w.names = &simNode{log: l, journal: []Signed{l.Head().Signed}}, append(w.names, name)
			}
			for range 250 {
				w.step()
			}
			if w.verify() {
				forks++
			}
			acknowledged, removals = acknowledged+len(w.acknowledged), removals+len(w.nodes[w.names[0]].log.Revoked())
		})
	}
	t.Logf("%d commits, %d forks, %d removals", acknowledged, forks, removals)
	playsAllSeeds := !testing.Short() && played == *seeds
	if playsAllSeeds && acknowledged > 0 && forks+removals == 0 {
		t.Error("the schedules reach neither a fork nor a removal")
	}
}
