package opaque

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/base/timerheap"
	"srr/internal/medium"
)

var seeds = flag.Uint64("seeds", 300, "how many random schedules to run")

// TestRandomOspfd drives the core with an ospfd that responds late, refuses, is purged by others, revives old LSAs,
// changes areas and dies. After the faults end, each record is flooded once, in its latest version and with the right
// scope, and the reported records match the database.
func TestRandomOspfd(t *testing.T) {
	for seed := range seedtest.Count(*seeds) {
		o := newRandomOspfd(seed, seed%2 == 0)
		o.connect()
		for range 400 {
			o.act()
		}
		if err := o.calm(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// randomOspfd is a randomized model of ospfd, with its client.
type randomOspfd struct {
	r       *rand.Rand
	c       *Core
	now     time.Time
	there   map[Name]LSA
	ending  map[Name]time.Time // at MaxAge: removed then
	ends    *timerheap.Heap[Name, time.Time]
	terse   bool // as from FRR 10.4 on, see show and remove
	quiet   bool // sends no notifications, as FRR does from 10.4 on after an area has gone
	polled  int  // how often that was noticed, and noticed to have ended
	asked   []Request
	answers []Response
	notes   []Notification
	areas   bool // a second one
	refuse  bool // sometimes
	refused error

	incarnation uint64
	counter     uint64
	wanted      []medium.Record
	view        map[medium.Key]medium.Version
	highest     map[medium.Key]medium.Version // ever shown since this began
}

func newRandomOspfd(seed uint64, terse bool) *randomOspfd {
	o := &randomOspfd{
		r: rand.New(rand.NewPCG(seed, 7)), now: start, there: map[Name]LSA{}, incarnation: 1, refuse: true,
		terse: terse, ending: map[Name]time.Time{}, ends: timerheap.New[Name](time.Time.Compare),
		view: map[medium.Key]medium.Version{}, highest: map[medium.Key]medium.Version{},
	}
	options := options()
	options.Place = func() uint16 { return uint16(o.r.Uint32()) }
	o.c = New(options, &Signatures{})
	return o
}

func (o *randomOspfd) connect() {
	o.asked, o.answers, o.notes = nil, nil, nil
	if err := o.c.Open(o.now); err != nil {
		panic(err)
	}
	o.step()
}

// lose ends the connection: the client's LSAs are flushed.
func (o *randomOspfd) lose(err error) {
	o.take(o.c.Lost(err))
	for k := range o.there {
		if k.Author == self {
			o.remove(k)
		}
	}
	o.connect()
}

func (o *randomOspfd) step() {
	o.discard()
	out, err := o.c.Step(o.now)
	o.take(out)
	if err != nil {
		o.lose(err)
		return
	}
	o.asked = append(o.asked, out.Requests...)
}

func (o *randomOspfd) take(out Output) {
	for _, e := range out.Events {
		switch e := e.(type) {
		case medium.Seen:
			o.view[e.Record.Key()] = e.Record.Version
		case medium.Gone:
			delete(o.view, e.Key)
		case medium.Refused:
			o.refused = e.Err
		case medium.Polled:
			o.polled++
		case medium.Up:
			o.incarnation = max(o.incarnation, e.OwnHighest) + 1
			o.wanted = nil
			o.want()
		}
	}
}

// want changes the wanted records. The node record is always there.
func (o *randomOspfd) want() {
	services := []string{"", "a", "b", "c"}
	o.wanted = slices.Clone(o.wanted)
	for k := range 1 + o.r.IntN(3) {
		s := services[o.r.IntN(len(services))]
		if k == 0 && len(o.wanted) == 0 {
			s = ""
		}
		o.wanted = slices.DeleteFunc(o.wanted, func(r medium.Record) bool { return r.Key().Service == s })
		if o.r.IntN(5) == 0 && s != "" {
			continue
		}
		o.counter++
		r := record(self, o.incarnation, o.counter)
		if s == "" {
			r.Instance, r.Node = nil, &medium.Node{Name: "n"}
		} else {
			r.Instance.Service = s
		}
		o.wanted = append(o.wanted, r)
	}
	o.c.Set(o.now, o.wanted)
}

// tell notifies a change of the database.
func (o *randomOspfd) tell(n Notification) {
	if !o.quiet {
		o.notes = append(o.notes, n)
	}
}

// show puts an LSA into the database, in place of one of the same name. Up to FRR 10.3
// that one is deleted first.
func (o *randomOspfd) show(l LSA) {
	old, replaces := o.there[l.Name]
	_, ending := o.ending[l.Name]
	if !o.terse && (replaces || ending) {
		o.tell(Delete{l.Name})
	}
	delete(o.ending, l.Name)
	l.Seq = max(old.Seq, l.Seq) + 1
	o.there[l.Name] = l
	o.tell(Update{LSA: l})
}

// remove: an LSA reaches MaxAge. That is notified, but by FRR up to 10.3 not if the author is this router, whose copy
// is in the database as it was.
func (o *randomOspfd) remove(k Name) {
	delete(o.there, k)
	o.ending[k] = o.now.Add(time.Duration(o.r.IntN(60_000)) * time.Millisecond)
	o.ends.Set(k, o.ending[k])
	if o.terse || k.Author != self {
		o.tell(Delete{k})
	}
}

// discard removes the LSAs that have been at MaxAge for long enough, which FRR notifies up to 10.3.
func (o *randomOspfd) discard() {
	for {
		k, ok := o.ends.Take(o.now)
		if !ok {
			return
		}
		if at, ending := o.ending[k]; !ending || o.now.Before(at) {
			continue // it was re-originated
		}
		delete(o.ending, k)
		if !o.terse {
			o.tell(Delete{k})
		}
	}
}

func (o *randomOspfd) serve() {
	if len(o.asked) == 0 {
		return
	}
	r := o.asked[0]
	o.asked = o.asked[1:]
	var a Response
	switch r.Kind {
	case RouterID:
		o.notes = append(o.notes, RouterIs{ID: self, Asked: true})
	case SyncInterfaces:
		o.tellAreas()
	case SyncLSDB:
		for _, k := range slices.SortedFunc(maps.Keys(o.there), Name.compare) {
			o.notes = append(o.notes, Update{LSA: o.there[k], Shown: true})
		}
		for _, k := range slices.SortedFunc(maps.Keys(o.ending), Name.compare) {
			o.notes = append(o.notes, Update{LSA: LSA{Name: k, Age: maxAge}, Shown: true})
		}
	case Originate:
		if o.refuse && o.r.IntN(10) == 0 {
			a = Response{Refused, errors.New("not ready")}
			break
		}
		o.show(LSA{Name: r.LSA, Payload: r.Payload})
	case Flush:
		if _, ok := o.there[r.LSA]; ok {
			o.remove(r.LSA)
		} else if _, ending := o.ending[r.LSA]; !ending {
			a = Response{NoSuchLSA, errors.New("no such LSA")}
		}
	}
	o.answers = append(o.answers, a)
}

func (o *randomOspfd) tellAreas() {
	o.notes = append(o.notes, Interface{Addr: 1, State: InterfaceOther})
	if o.areas {
		o.notes = append(o.notes, Interface{Addr: 2, Area: 7, State: InterfaceOther})
	} else {
		o.notes = append(o.notes, NoInterface{Addr: 2})
	}
}

// deliver lets the client read some of the queued messages.
func (o *randomOspfd) deliver() {
	for range o.r.IntN(1 + len(o.notes)) {
		o.read()
	}
	for range o.r.IntN(1 + len(o.answers)) {
		o.c.HandleResponse(o.now, o.answers[0])
		o.answers = o.answers[1:]
	}
}

func (o *randomOspfd) read() {
	n := o.notes[0]
	o.notes = o.notes[1:]
	if u, ok := n.(Update); ok {
		if r, err := medium.Decode("lab", u.Author, u.Payload); err == nil && o.highest[r.Key()].Less(r.Version) {
			o.highest[r.Key()] = r.Version
		}
	}
	o.c.HandleNotification(o.now, n)
}

// act performs one random event.
func (o *randomOspfd) act() {
	switch k := o.r.IntN(100); {
	case k < 15:
		o.want()
	case k < 25:
		o.tamper()
	case k < 35:
		o.others()
	case k < 38:
		o.areas = !o.areas
		o.tellAreas()
	case k < 39:
		o.lose(errors.New("end of file"))
	case k < 70:
		o.serve()
	case k < 90:
		o.deliver()
	default:
		o.now = o.now.Add(time.Duration(o.r.IntN(400)) * time.Millisecond)
	}
	o.step()
}

// own returns one of our LSAs.
func (o *randomOspfd) own() (LSA, bool) {
	var own []LSA
	for _, k := range slices.SortedFunc(maps.Keys(o.there), Name.compare) {
		if k.Author == self {
			own = append(own, o.there[k])
		}
	}
	if len(own) == 0 {
		return LSA{}, false
	}
	return own[o.r.IntN(len(own))], true
}

// purge removes one of our LSAs and notifies that, as if ospfd had given up.
func (o *randomOspfd) purge(k Name) {
	delete(o.there, k)
	o.notes = append(o.notes, Delete{k})
}

// tamper purges one of our LSAs, or revives an old one.
func (o *randomOspfd) tamper() {
	l, ok := o.own()
	past := record(self, max(o.incarnation, 2)-1, uint64(1+o.r.IntN(50)))
	b, _ := medium.Encode("lab", past)
	switch o.r.IntN(3) {
	case 0:
		if ok {
			o.purge(l.Name)
		}
	case 1:
		if ok {
			o.show(LSA{Name: l.Name, Payload: b})
		}
	default:
		o.show(LSA{Name: Name{Type: OfArea, ID: opaqueType<<24 | 0xff0000 | o.r.Uint32N(99), Author: self}, Payload: b})
	}
}

// others makes other routers flood and replace records.
func (o *randomOspfd) others() {
	r := record(other, 1, uint64(1+o.r.IntN(40)))
	r.Instance.Service = string(rune('a' + o.r.IntN(2)))
	b, _ := medium.Encode("lab", r)
	k := Name{Type: OfArea, ID: opaqueType<<24 | o.r.Uint32N(4), Author: other}
	if _, there := o.there[k]; there && o.r.IntN(2) == 0 {
		o.remove(k)
		return
	}
	o.show(LSA{Name: k, Payload: b})
}

// calm lets the system converge, and returns any violated invariant.
func (o *randomOspfd) calm() error {
	o.refuse = false
	for end := o.now.Add(3 * time.Minute); o.now.Before(end); {
		for turns := 0; len(o.asked)+len(o.answers)+len(o.notes) > 0; turns++ {
			if turns > 10_000 {
				return errors.New("it never comes to rest")
			}
			o.serve()
			o.deliver()
			o.step()
		}
		next := o.c.Deadline(o.now)
		if !next.After(o.now) {
			return fmt.Errorf("it wants to be asked at once, %s after the start, and there is nothing to do", o.now.Sub(start))
		}
		o.now = next
		o.step()
	}
	return errors.Join(o.floodsAll(), o.knowsAll())
}

func (o *randomOspfd) floodsAll() error {
	flooded := map[medium.Key]int{}
	for k, l := range o.there {
		if k.Author != self {
			continue
		}
		r, err := medium.Decode("lab", self, l.Payload)
		if err != nil {
			return err
		}
		flooded[r.Key()]++
		kind := OfArea
		if o.areas {
			kind = OfAS
		}
		if !slices.ContainsFunc(o.wanted, func(w medium.Record) bool { return w.Key() == r.Key() && w.Version == r.Version }) {
			return fmt.Errorf("%s is there: %q in version %v", k, r.Key().Service, r.Version)
		}
		if k.Type != kind {
			return fmt.Errorf("%s, want type %d", k, kind)
		}
	}
	for i := range o.wanted {
		if n := flooded[o.wanted[i].Key()]; n != 1 {
			return fmt.Errorf("%q is flooded %d times", o.wanted[i].Key().Service, n)
		}
	}
	return nil
}

func (o *randomOspfd) knowsAll() error {
	want := map[medium.Key]medium.Version{}
	for k, l := range o.there {
		r, err := medium.Decode("lab", k.Author, l.Payload)
		if err == nil && r.Version == o.highest[r.Key()] {
			want[r.Key()] = r.Version
		}
	}
	if !maps.Equal(want, o.view) {
		return fmt.Errorf("there is %v, and told was %v", want, o.view)
	}
	return nil
}
