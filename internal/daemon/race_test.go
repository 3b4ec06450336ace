//go:build race

package daemon

import "runtime"

// The Go runtime has one race context for all timers of a synctest bubble, and can crash if two threads fire timers at
// once. The race detector needs no parallelism.
func init() { runtime.GOMAXPROCS(1) }
