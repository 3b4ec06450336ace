// Package timerheap says what is to be looked at next, and when: a heap with one time for
// each thing. Whose time has come is taken off; who looks says when to look again.
package timerheap

import "container/heap"

// Heap holds a time T for each K. Not safe for concurrent use.
type Heap[K comparable, T any] struct{ entries entries[K, T] }

// New returns an empty agenda. The function compares two times, as time.Time.Compare does.
func New[K comparable, T any](compare func(a, b T) int) *Heap[K, T] {
	return &Heap[K, T]{entries[K, T]{index: map[K]int{}, compare: compare}}
}

// Set has a thing looked at then, and at no other time.
func (a *Heap[K, T]) Set(key K, at T) {
	e := &a.entries
	k, found := e.index[key]
	if !found {
		heap.Push(e, entry[K, T]{key, at})
		return
	}
	if e.compare(e.list[k].at, at) != 0 {
		e.list[k].at = at
		heap.Fix(e, k)
	}
}

// SetIfEarlier is Set, unless the thing is to be looked at before.
func (a *Heap[K, T]) SetIfEarlier(key K, at T) {
	if k, found := a.entries.index[key]; !found || a.entries.compare(at, a.entries.list[k].at) < 0 {
		a.Set(key, at)
	}
}

// Clear has a thing not looked at.
func (a *Heap[K, T]) Clear(key K) {
	if k, found := a.entries.index[key]; found {
		heap.Remove(&a.entries, k)
	}
}

// Next returns what is to be looked at first, and when; false if there is nothing.
func (a *Heap[K, T]) Next() (key K, at T, ok bool) {
	if len(a.entries.list) == 0 {
		return key, at, false
	}
	first := a.entries.list[0]
	return first.key, first.at, true
}

// Take takes off what is to be looked at first, if its time has come.
func (a *Heap[K, T]) Take(now T) (key K, ok bool) {
	first, at, ok := a.Next()
	if !ok || a.entries.compare(now, at) < 0 {
		return key, false
	}
	heap.Pop(&a.entries)
	return first, true
}

// Len is how many things are to be looked at.
func (a *Heap[K, T]) Len() int { return len(a.entries.list) }

type entry[K comparable, T any] struct {
	key K
	at  T
}

// entries is the heap, which also knows where each thing is.
type entries[K comparable, T any] struct {
	list    []entry[K, T]
	index   map[K]int
	compare func(a, b T) int
}

func (e *entries[K, T]) Len() int           { return len(e.list) }
func (e *entries[K, T]) Less(i, j int) bool { return e.compare(e.list[i].at, e.list[j].at) < 0 }
func (e *entries[K, T]) Swap(i, j int) {
	e.list[i], e.list[j] = e.list[j], e.list[i]
	e.index[e.list[i].key], e.index[e.list[j].key] = i, j
}

func (e *entries[K, T]) Push(x any) {
	n := x.(entry[K, T])
	e.index[n.key] = len(e.list)
	e.list = append(e.list, n)
}

func (e *entries[K, T]) Pop() any {
	last := len(e.list) - 1
	x := e.list[last]
	clear(e.list[last:])
	e.list = e.list[:last]
	delete(e.index, x.key)
	return x
}
