// Package batchio reduces the system calls and thread switches per small request.
package batchio

import "runtime"

// Drain passes the items of a channel to handle in batches, until the channel is closed. It uses no timer: a batch has
// the items added by the goroutines that are runnable when it begins.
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
