package network

// ElectBackups gives every LAN a backup designated router, as in real networks: all others are adjacent to it, too, and
// it takes over when the loss of the designated router is detected (RFC 2328, section 9.4). Seeded clusters have none,
// which is harsher than reality. It must be called before any router starts.
func (n *Network) ElectBackups() { n.backups = true }

// electBackups chooses a backup for each part of a LAN that has a designated
// router and none.
func (l *Link) electBackups() {
	for _, d := range l.ports {
		if !d.dr || !d.audible() || l.backup(d.part) != nil {
			continue
		}
		var best *port
		for _, p := range l.ports {
			if p != d && p.part == d.part && p.audible() && p.router.priority > 0 && p.better(best) {
				best = p
			}
		}
		if best != nil {
			best.backup = true
		}
	}
}

// backup returns the current backup designated router of a part of a LAN.
func (l *Link) backup(part int) *port {
	for _, p := range l.ports {
		if p.backup && p.part == part {
			return p
		}
	}
	return nil
}

// handleLoss handles the detected loss of a designated router or backup. The backup is promoted, and floods the LSAs that
// its predecessor may not have flooded.
func (l *Link) handleLoss(p *port) {
	was := p.dr
	p.dr, p.backup = false, false
	b := l.backup(p.part)
	if !was || b == nil || !b.audible() {
		return
	}
	b.dr, b.backup = true, false
	for _, e := range b.neighbors {
		if e.state != Full {
			continue
		}
		e.load()
		e.other().load()
		e.of.router.repoint()
	}
	b.router.repoint()
}

// repoint updates a router's LSAs at once. They have not changed since before the loss, so MinLSInterval does not delay
// them.
func (r *Router) repoint() {
	r.originatedAt = -r.network.timers.LSInterval
	r.reoriginate()
}

// assumedDesignated returns the router that a part takes for its designated router, even if that has just died.
func (l *Link) assumedDesignated(part int) *port {
	for _, p := range l.ports {
		if p.dr && p.part == part {
			return p
		}
	}
	return nil
}

// floodsHere reports whether a router floods an LSA back to the link on which it arrived. A backup leaves that to the
// designated router (RFC 2328, section 13.3).
func (p *port) floodsHere(from *end) bool {
	return !p.backup || from == nil || from.at != p
}
