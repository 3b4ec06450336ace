// Package timerheap is a min-heap of deadlines, with at most one per key. The caller takes the keys that are due, and
// sets their next deadlines. A Clock derives such a deadline from the times that a decision compares.
package timerheap

import "container/heap"

// Heap holds a deadline of type T for each key K. It is not safe for concurrent use.
type Heap[K comparable, T any] struct{ entries entries[K, T] }

// New returns an empty heap. compare orders two times, as time.Time.Compare does.
func New[K comparable, T any](compare func(a, b T) int) *Heap[K, T] {
	return &Heap[K, T]{entries[K, T]{index: map[K]int{}, compare: compare}}
}

// Set sets or replaces the deadline of a key.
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

// SetIfEarlier is Set, unless the key already has an earlier deadline.
func (a *Heap[K, T]) SetIfEarlier(key K, at T) {
	if k, found := a.entries.index[key]; !found || a.entries.compare(at, a.entries.list[k].at) < 0 {
		a.Set(key, at)
	}
}

// Clear removes the deadline of a key.
func (a *Heap[K, T]) Clear(key K) {
	if k, found := a.entries.index[key]; found {
		heap.Remove(&a.entries, k)
	}
}

// Get returns the deadline of a key; false if it has none.
func (a *Heap[K, T]) Get(key K) (at T, ok bool) {
	k, found := a.entries.index[key]
	if !found {
		return at, false
	}
	return a.entries.list[k].at, true
}

// Next returns the key with the earliest deadline, and that deadline; false if the heap is empty.
func (a *Heap[K, T]) Next() (key K, at T, ok bool) {
	if len(a.entries.list) == 0 {
		return key, at, false
	}
	first := a.entries.list[0]
	return first.key, first.at, true
}

// Take removes and returns the key with the earliest deadline, if it is due.
func (a *Heap[K, T]) Take(now T) (key K, ok bool) {
	first, at, ok := a.Next()
	if !ok || a.entries.compare(now, at) < 0 {
		return key, false
	}
	heap.Pop(&a.entries)
	return first, true
}

// Len returns the number of keys with a deadline.
func (a *Heap[K, T]) Len() int { return len(a.entries.list) }

type entry[K comparable, T any] struct {
	key K
	at  T
}

// entries implements heap.Interface, and tracks the index of each key.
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
