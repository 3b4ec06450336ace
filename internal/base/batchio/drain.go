// Package batchio lowers what a small request costs in system calls and thread switches.
package batchio

import "runtime"

// Drain passes what a channel delivers to a function, in batches, until the channel is closed. It waits for no
// clock: a batch has what the goroutines that are runnable at its beginning add.
func Drain[T any](items <-chan T, handle func([]T)) {
	var batch []T
	for first := range items {
		runtime.Gosched()
		batch = append(batch[:0], first)
		for range len(items) {
			batch = append(batch, <-items)
		}
		handle(batch)
		clear(batch)
	}
}
