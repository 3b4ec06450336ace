package apiserver

import "sync"

// Priority selects the request pool, so that viewers cannot starve operators.
type Priority uint8

// The priorities.
const (
	PriorityViewer   Priority = iota // viewers and unknown callers
	PriorityOperator                 // operators and administrators
	PriorityOwner                    // root, on the socket
	numPriorities
)

// Limiter bounds the number of concurrent slow or long-lived requests. Each priority has its own pool of equal size,
// and a single user cannot exhaust a pool of more than one slot.
type Limiter struct {
	perPriority int

	mu       sync.Mutex
	inUse    [numPriorities]int
	byCaller map[Caller]int // slots in use by priority and name
}

// NewLimiter returns a limiter with the given number of slots for each priority.
func NewLimiter(perPriority int) *Limiter {
	return &Limiter{perPriority: perPriority, byCaller: map[Caller]int{}}
}

// Acquire takes a slot and returns the function that releases it, or nil if none is left for this caller.
func (p *Limiter) Acquire(c Caller) (release func()) {
	key := Caller{Name: c.Name, Priority: c.Priority}
	p.mu.Lock()
	defer p.mu.Unlock()
	rest := max(p.perPriority/8, 1)
	if p.inUse[c.Priority] >= p.perPriority || p.byCaller[key] >= max(p.perPriority-rest, 1) {
		return nil
	}
	p.inUse[c.Priority]++
	p.byCaller[key]++
	return sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.inUse[c.Priority]--
		p.byCaller[key]--
		if p.byCaller[key] == 0 {
			delete(p.byCaller, key)
		}
	})
}

// InUse returns the number of slots in use.
func (p *Limiter) InUse() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, t := range p.inUse {
		n += t
	}
	return n
}
