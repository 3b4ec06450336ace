package timerheap

import (
	"cmp"
	"math/rand/v2"
	"testing"
)

// TestAgainstMap applies random operations to a Heap and to a plain map, and compares them.
func TestAgainstMap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	a, times := New[int](cmp.Compare[int]), map[int]int{}
	earliest := func() (at int, some bool) {
		for _, x := range times {
			if !some || x < at {
				at, some = x, true
			}
		}
		return at, some
	}
	for step := range 20_000 {
		what, at := r.IntN(30), r.IntN(1000)
		was, here := times[what]
		switch r.IntN(4) {
		case 0:
			a.Set(what, at)
			times[what] = at
		case 1:
			a.SetIfEarlier(what, at)
			if !here || at < was {
				times[what] = at
			}
		case 2:
			a.Clear(what)
			delete(times, what)
		case 3:
			first, some := earliest()
			got, taken := a.Take(at)
			if taken != (some && first <= at) || taken && times[got] != first {
				t.Fatalf("step %d: Take(%d) = %d, %v, the earliest of %v is %d", step, at, got, taken, times, first)
			}
			if taken {
				delete(times, got)
			}
		}
		first, some := earliest()
		if got, at, there := a.Next(); there != some || some && (at != first || times[got] != first) || a.Len() != len(times) {
			t.Fatalf("step %d: Next() = %d, %d, %v of %d, want %d of %v", step, got, at, there, a.Len(), first, times)
		}
	}
}
