package mirror

const (
	// maxRanges is how many differing ranges a scrub lists.
	maxRanges = 100
	// maxRounds is how often a piece is repaired: first on the primary, and then from there on the others.
	maxRounds = 2
	// maxChecks limits the pieces that are in progress, or done and waiting for an earlier one.
	maxChecks = 64
)

// scrub compares a range on all replicas while application I/O continues, and repairs the differences. A comparison is
// ordered with the writes to its range, so writes never look like differences. It pauses unless all replicas are up to
// date.
type scrub struct {
	Verify
	streams *streams
	primary bool     // the primary's data are kept, also against a majority
	checks  []*check // in progress, by offset
	ranges  []Range
	unsaved bool // its progress has yet to be proposed to the voters
	speed   speed
}

// check is the scrub of one piece.
type check struct {
	Range
	streams   *streams // the scrub's streams when the check began
	round     int
	found     int64     // blocks that differed in the first round
	differing []Range   // ranges that differed in the latest round
	repairs   []pending // repairs not yet started
	open      int       // repairs in flight
	done      bool
}

func (h *Primary) newScrub(v Verify) *scrub {
	s := &scrub{Verify: v, streams: newStreams("")}
	s.speed.begin(h.now, v.Next)
	return s
}

// interrupt abandons the checks in progress. They are repeated later.
func (s *scrub) interrupt() {
	if s.checks != nil {
		s.checks, s.streams = nil, newStreams("")
	}
}

// scrubWaits returns the reason why no scrub can run; empty: one can.
func (h *Primary) scrubWaits() string {
	for _, p := range h.peers {
		switch {
		case h.record.Of(p.node) == nil:
		case !p.good || p.evicting:
			return "the replica of " + p.node + " is not up to date"
		case !p.connected:
			return p.node + " is not connected"
		case !p.extended:
			return p.node + " runs a version that cannot compare replicas"
		}
	}
	return ""
}

// scrub keeps the window of the running scrub full.
func (h *Primary) scrub() {
	s := h.fresh
	if !s.Running() {
		s = h.verify
	}
	if !s.Running() {
		return
	}
	if !h.began || h.phase != serving || h.scrubWaits() != "" {
		s.interrupt()
		return
	}
	h.collect(s)
	h.beginRepairs(s)
	for len(s.checks) < maxChecks {
		off, end := s.Next, min(s.To, h.geometry.Size)
		if len(s.checks) > 0 {
			off = s.checks[len(s.checks)-1].End()
		}
		if off >= end {
			return
		}
		cost := h.grant(&s.streams.comparing)
		if cost == 0 {
			return
		}
		c := &check{Range: Range{off, min(cost*compareDiscount, MaxPiece, end-off)}, streams: s.streams}
		s.checks = append(s.checks, c)
		h.check(s, c)
	}
}

// collect counts the checks that are done, in order, so that one that is repeated is not counted twice.
func (h *Primary) collect(s *scrub) {
	for ; len(s.checks) > 0 && s.checks[0].done; s.checks = s.checks[1:] {
		c := s.checks[0]
		left := int64(0)
		for _, r := range c.differing {
			left += r.Length / BlockSize
			s.report(r)
		}
		s.Next, s.Repaired = c.End(), s.Repaired+max(c.found-left, 0)
	}
	if !s.Running() {
		s.Ended, s.Earlier, s.unsaved = h.wall.Add(h.now).Unix(), 0, true
		h.wake = h.now // a verification may wait for this scrub
	}
}

func (s *scrub) report(r Range) {
	if s.Differing == 0 {
		s.First, s.unsaved = r.Off, true
	}
	s.Differing, s.After = s.Differing+r.Length/BlockSize, r.End()
	switch n := len(s.ranges); {
	case n > 0 && s.ranges[n-1].End() == r.Off:
		s.ranges[n-1].Length += r.Length
	case n < maxRanges:
		s.ranges = append(s.ranges, r)
	}
}

// current reports whether a check is still wanted, and every replica has taken part in it.
func (h *Primary) current(s *scrub, c *check) bool {
	if h.scrubWaits() != "" {
		s.interrupt()
	}
	return c.streams == s.streams && (s == h.verify || s == h.fresh)
}

// check compares a piece, repairs what it can, and compares again.
func (h *Primary) check(s *scrub, c *check) {
	op := &pending{Op: Op{Kind: Compare, Off: c.Off, Length: c.Length}}
	h.enqueuePaced(&c.streams.comparing, op, c.Length/compareDiscount, func() {
		if !h.current(s, c) {
			return
		}
		verdicts := make([]verdict, c.Length/BlockSize)
		for i := range verdicts {
			verdicts[i] = h.vote(s, op.sums, i)
		}
		c.differing = nil
		for run, i := range RunsOf(c.Range, func(i int) verdict { return verdicts[i] }) {
			if verdicts[i].wrong == 0 {
				continue
			}
			c.differing = append(c.differing, run)
			if c.round == 0 {
				c.found += run.Length / BlockSize
			}
			if verdicts[i].right != 0 && c.round < maxRounds {
				c.repairs = append(c.repairs, h.repairOf(run, verdicts[i], op.sums[h.local] != nil))
			}
		}
		c.round++
		c.done = len(c.repairs) == 0
	})
}

// verdict lists the replicas with correct and with wrong data for a block. Without a majority or a replica to keep,
// none is correct.
type verdict struct{ right, wrong replicaSet }

// vote returns the verdict on one block from the checksums of its piece. A replica that cannot read has no vote.
func (h *Primary) vote(s *scrub, sums map[*peer][]Sum, block int) (v verdict) {
	var all, kept replicaSet
	for _, p := range h.peers {
		c := h.record.Of(p.node)
		if c == nil {
			continue
		}
		all |= p.bit()
		if sums[p] == nil {
			continue
		}
		same, votes := replicaSet(0), 0
		for _, o := range h.peers {
			if sums[o] != nil && sums[o][block] == sums[p][block] {
				same, votes = same|o.bit(), votes+1
			}
		}
		if 2*votes > len(sums) {
			v.right = same
		}
		if s.primary && (p == h.local || sums[h.local] == nil) || c.ID == s.Keep {
			kept = same
		}
	}
	if s.primary || v.right == 0 {
		v.right = kept
	}
	v.wrong = all &^ v.right
	return v
}

// repairOf rewrites a range on the primary if it is wrong there, and otherwise on the replicas that have it wrong.
func (h *Primary) repairOf(r Range, v verdict, readable bool) pending {
	if v.wrong&h.local.bit() == 0 {
		return pending{Op: Op{Kind: Resync, Off: r.Off, Length: r.Length, Durable: true}, targets: v.wrong}
	}
	p := pending{Op: Op{Kind: Repair, Off: r.Off, Length: r.Length, Mismatch: readable}, targets: h.local.bit()}
	for _, c := range h.peers {
		if v.right&c.bit() != 0 {
			p.Sources = append(p.Sources, c.node)
		}
	}
	return p
}

// beginRepairs begins as many repairs as their window allows. After the last one of a piece, it is compared again.
func (h *Primary) beginRepairs(s *scrub) {
	for _, c := range s.checks {
		for len(c.repairs) > 0 {
			cost := h.grant(&c.streams.copying)
			if cost == 0 {
				return
			}
			rest := &c.repairs[0]
			p := *rest
			p.Length = min(p.Length, cost)
			rest.Off, rest.Length = rest.Off+p.Length, rest.Length-p.Length
			if rest.Length == 0 {
				c.repairs = c.repairs[1:]
			}
			c.open++
			h.enqueuePaced(&c.streams.copying, &p, p.Length, func() {
				c.open--
				if c.open+len(c.repairs) == 0 && h.current(s, c) {
					h.check(s, c)
				}
			})
		}
	}
}
