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
	each int

	mu    sync.Mutex
	taken [numPriorities]int
	of    map[Caller]int // by rank and name
}

// NewLimiter makes so many for each rank.
func NewLimiter(each int) *Limiter { return &Limiter{each: each, of: map[Caller]int{}} }

// Acquire takes one, and leave gives it back; nil: there is none left for this caller.
func (p *Limiter) Acquire(c Caller) (leave func()) {
	who := Caller{Name: c.Name, Rank: c.Rank}
	p.mu.Lock()
	defer p.mu.Unlock()
	rest := max(p.each/8, 1)
	if p.taken[c.Rank] >= p.each || p.of[who] >= max(p.each-rest, 1) {
		return nil
	}
	p.taken[c.Rank]++
	p.of[who]++
	return sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.taken[c.Rank]--
		if p.of[who]--; p.of[who] == 0 {
			delete(p.of, who)
		}
	})
}

// InUse is how many there are in use.
func (p *Limiter) InUse() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, t := range p.taken {
		n += t
	}
	return n
}
