package tickle

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"
)

var locals = []netip.Addr{netip.MustParseAddr("192.0.2.80"), netip.MustParseAddr("2001:db8::80")}

func client(local netip.Addr, number int) Connection {
	return Connection{
		netip.AddrPortFrom(local, uint16(1+number/60000)),
		netip.AddrPortFrom(local.Next(), uint16(1+number%60000)),
	}
}

func clients(count int) Set {
	all := Set{}
	for k := range count {
		all[client(locals[0], k)] = true
	}
	return all
}

func receive(t *testing.T, table *Table, s Stream, b []byte) {
	t.Helper()
	for r := bytes.NewReader(b); r.Len() > 0; {
		changes, err := Read(r)
		if err != nil {
			t.Fatal(err)
		}
		table.Apply(s, changes)
	}
}

func always(s Schedule) func(netip.Addr) Schedule { return func(netip.Addr) Schedule { return s } }

// play runs the series to their end, and returns when each connection was tickled.
func play(table *Table, now time.Duration, s Schedule) map[Connection][]time.Duration {
	times := map[Connection][]time.Duration{}
	for now != 0 {
		batch, due := table.Next(now, always(s))
		for _, a := range batch {
			times[a.Connection] = append(times[a.Connection], now)
		}
		if len(batch) == 0 {
			now = due
		}
	}
	return times
}

// takeOver returns the connections that a new holder of all addresses tickles.
func takeOver(table *Table, now time.Duration) Set {
	table.Next(now, always(Schedule{}))
	all := Set{}
	for c := range play(table, now, Schedule{rounds: 1}) {
		all[c] = true
	}
	return all
}

func TestSuccessorKnowsTheConnectionsOfAnnouncedAndWithdrawnAddresses(t *testing.T) {
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		var list List
		var sent Set
		var before map[netip.Addr]bool
		table := NewTable()
		want := Set{}
		for now := time.Second; now < time.Minute; now += time.Second {
			announced := map[netip.Addr]bool{}
			for range random.IntN(3) {
				announced[locals[random.IntN(2)]] = true
			}
			maps.DeleteFunc(want, func(c Connection, _ bool) bool { return announced[c.Local.Addr()] })
			var sockets []Connection
			for range random.IntN(20) {
				c := client(locals[random.IntN(2)], random.IntN(20))
				sockets = append(sockets, c, Connection{c.Local, c.Local})
				if announced[c.Local.Addr()] || before[c.Local.Addr()] {
					want[c] = true
				}
			}
			before = announced
			list.Update(now, announced, sockets)
			if random.IntN(3) == 0 { // a slow stream skips a version
				continue
			}
			receive(t, table, 1, Encode(sent, list.Current()))
			sent = list.Current()
			if got := takeOver(table, now); !maps.Equal(got, want) {
				t.Fatalf("seed %d at %v: tickled %v, want %v", seed, now, got, want)
			}
		}
	}
}

func TestAddressIsLostOnceWhileItIsSettledElsewhereAndReleased(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	table := NewTable()
	stream := Stream(1)
	var sent Set
	isPending := false
	for step := range 2000 {
		switch random.IntN(5) {
		case 0, 1:
			next := Set{}.WithSettled(map[netip.Addr]bool{locals[1]: true, netip.MustParseAddr("fe80::1"): true})
			receive(t, table, stream, Encode(sent, next))
			isPending = isPending || sent == nil
			sent = next
		case 2:
			receive(t, table, stream, Encode(sent, nil))
			sent = nil
			isPending = false
		case 3:
			table.End(0, stream)
			stream++
			sent = nil
			isPending = false
		}
		isOwned := random.IntN(2) == 0
		got := table.TakeLost(func(netip.Addr) bool { return isOwned })
		if want := isPending && !isOwned; slices.Contains(got, locals[1]) != want {
			t.Fatalf("step %d: lost %v, want a loss: %v", step, got, want)
		}
		isPending = isPending && isOwned
	}
}

func TestOnlyChangesAreSent(t *testing.T) {
	if got := len(Encode(clients(1000), clients(1001))); got != 2+changeSize {
		t.Errorf("%d bytes, want one change", got)
	}
}

func TestListIsBoundedAndExpires(t *testing.T) {
	var list List
	list.Update(0, map[netip.Addr]bool{locals[0]: true}, slices.Collect(maps.Keys(clients(MaxConnections+5))))
	list.Update(0, nil, nil)
	if got := len(list.Current()); got != MaxConnections {
		t.Errorf("%d entries, want %d", got, MaxConnections)
	}
	if list.IsOutdated(keepFor-1, nil, false) {
		t.Error("want no scan while nothing changes")
	}
	if list.IsOutdated(keepFor, nil, false) {
		list.Update(keepFor, nil, nil)
	}
	if got := len(list.Current()); got != 0 {
		t.Errorf("%d entries after keepFor, want none", got)
	}
}

func TestEndedStreamsAreKeptWithinTheBound(t *testing.T) {
	table := NewTable()
	receive(t, table, 1, Encode(nil, clients(MaxConnections+5)))
	table.End(0, 1)
	if got := len(takeOver(table, time.Minute)); got != MaxConnections {
		t.Errorf("%d connections, want %d", got, MaxConnections)
	}
	newest := Set{client(locals[1], 1): true}
	receive(t, table, 2, Encode(nil, newest))
	table.End(0, 2)
	if got := takeOver(table, time.Minute); !maps.Equal(got, newest) {
		t.Errorf("%d connections, want only the newest", len(got))
	}
	if got := takeOver(table, keepFor); len(got) != 0 {
		t.Errorf("%v after keepFor, want none", got)
	}
}

func TestAddressesAreBounded(t *testing.T) {
	table := NewTable()
	a := locals[1]
	for range maxAddresses + 5 {
		a = a.Next()
		table.Apply(1, []Change{{client(a, 1), true}})
	}
	if got := len(table.addresses); got != maxAddresses {
		t.Errorf("%d addresses, want %d", got, maxAddresses)
	}
}

func TestRoundsRepeatWhileRoutesConverge(t *testing.T) {
	table := NewTable()
	for count := 1; count <= 2; count++ { // the second connection is reported after the series
		receive(t, table, 1, Encode(clients(count-1), clients(count)))
		began := time.Duration(count) * time.Hour
		times := play(table, began, Routed)[client(locals[0], count-1)]
		if len(times) != Routed.rounds {
			t.Fatalf("rounds at %v, want %d", times, Routed.rounds)
		}
		if last := times[len(times)-1] - began; last < time.Minute {
			t.Errorf("the last round is after %v, want a minute", last)
		}
	}
}

func TestRoundEndsWithThePermission(t *testing.T) {
	table := NewTable()
	receive(t, table, 1, Encode(nil, clients(2*batchSize)))
	if batch, _ := table.Next(time.Second, always(Schedule{rounds: 1})); len(batch) != batchSize {
		t.Fatalf("%d segments, want %d", len(batch), batchSize)
	}
	if got := play(table, time.Second, Schedule{}); len(got) != 0 {
		t.Errorf("%d segments without permission, want none", len(got))
	}
}

func TestBadMessagesAreRefused(t *testing.T) {
	good := Encode(nil, clients(2))
	bad := [][]byte{{0, 0}, slices.Concat(good[:2], []byte{2}, good[3:])}
	bad = append(bad, append([]byte{4, 2}, bytes.Repeat(good[2:], maxChanges)...))
	for size := range good {
		bad = append(bad, good[:size])
	}
	for _, remote := range []string{
		"127.0.0.1:1", "224.0.0.1:1", "255.255.255.255:1", "0.0.0.0:1", "169.254.0.1:1", "192.0.2.1:0", "[2001:db8::1]:1",
	} {
		bad = append(bad, Encode(nil, Set{{netip.AddrPortFrom(locals[0], 80), netip.MustParseAddrPort(remote)}: true}))
	}
	for _, b := range bad {
		if _, err := Read(bytes.NewReader(b)); err == nil {
			t.Errorf("%.80x is accepted, want an error", b)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(Encode(clients(2), Set{client(locals[1], 1): true}))
	f.Fuzz(func(t *testing.T, b []byte) {
		changes, _ := Read(bytes.NewReader(b))
		table := NewTable()
		table.Apply(1, changes)
		for c := range takeOver(table, time.Second) {
			if !bytes.Contains(b, encodeChange(1, c)) {
				t.Errorf("%v is tickled, want only connections of the message", c)
			}
		}
	})
}
