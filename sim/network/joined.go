package network

// Joined returns the heaviest connected component of the network, over links that work both ways, and the number of
// components. A tie goes to the component whose first router was added first.
func (n *Network) Joined(weight func(*Router) int) (largest map[*Router]bool, parts int) {
	seen := map[*Router]bool{}
	heaviest := 0
	for _, r := range n.routers {
		if seen[r] || !r.running || r.frozen {
			continue
		}
		part := map[*Router]bool{}
		r.join(part)
		sum := 0
		for m := range part {
			seen[m] = true
			sum += weight(m)
		}
		parts++
		if sum > heaviest {
			largest, heaviest = part, sum
		}
	}
	return largest, parts
}

// Joined reports whether packets pass between two routers now.
func (r *Router) Joined(o *Router) bool {
	n := r.network
	if n.parts == nil {
		n.parts = map[*Router]int{}
		for i, r := range n.routers {
			if _, known := n.parts[r]; known || !r.running || r.frozen {
				continue
			}
			part := map[*Router]bool{}
			r.join(part)
			for m := range part {
				n.parts[m] = i + 1
			}
		}
	}
	return n.parts[r] != 0 && n.parts[r] == n.parts[o]
}

func (r *Router) join(part map[*Router]bool) {
	part[r] = true
	for _, p := range r.ports {
		for _, e := range p.neighbors {
			if o := e.of; !part[o.router] && p.hears(o) && o.hears(p) {
				o.router.join(part)
			}
		}
	}
}

// SetPriority sets the router's priority in elections; 0: it is never designated.
func (r *Router) SetPriority(p int) { r.priority = p }
