package frr

import "sync"

// jobs is the FIFO work queue of the goroutine of Run. Adding never blocks.
type jobs struct {
	some chan struct{} // capacity 1

	mu   sync.Mutex
	list []func()
}

func newJobs() *jobs { return &jobs{some: make(chan struct{}, 1)} }

func (j *jobs) add(f func()) {
	j.mu.Lock()
	j.list = append(j.list, f)
	j.mu.Unlock()
	signal(j.some)
}

// signal does a non-blocking send on a channel of capacity 1.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (j *jobs) do() {
	j.mu.Lock()
	list := j.list
	j.list = nil
	j.mu.Unlock()
	for _, f := range list {
		f()
	}
}
