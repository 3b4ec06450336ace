package apiserver

import "sync"

// Priority is whose places a caller takes: who only looks shuts out nobody who has to act.
type Priority uint8

// The ranks.
const (
	PriorityViewer   Priority = iota // viewers, and whoever is not known
	PriorityOperator                 // operators and administrators
	PriorityOwner                    // root, by the socket
	numPriorities
)

// Limiter bound how much of something slow, or long, goes on at once. Each rank has as many as
// the others, and one user leaves some to the rest of their rank.
type Limiter struct {
	perPriority int

	mu    sync.Mutex
	inUse [numPriorities]int
	byCaller    map[Caller]int // by rank and name
}

// NewLimiter makes so many for each rank.
func NewLimiter(perPriority int) *Limiter { return &Limiter{perPriority: perPriority, byCaller: map[Caller]int{}} }

// Acquire takes one, and leave gives it back; nil: there is none left for this caller.
func (p *Limiter) Acquire(c Caller) (release func()) {
	key := Caller{Name: c.Name, Rank: c.Rank}
	p.mu.Lock()
	defer p.mu.Unlock()
	rest := max(p.perPriority/8, 1)
	if p.inUse[c.Rank] >= p.perPriority || p.byCaller[key] >= max(p.perPriority-rest, 1) {
		return nil
	}
	p.inUse[c.Rank]++
	p.byCaller[key]++
	return sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.inUse[c.Rank]--
		if p.byCaller[key]--; p.byCaller[key] == 0 {
			delete(p.byCaller, key)
		}
	})
}

// InUse is how many there are in use.
func (p *Limiter) InUse() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, t := range p.inUse {
		n += t
	}
	return n
}
