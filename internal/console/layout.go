package console

import "math"

// spot is a position on the map.
type spot struct{ X, Y float64 }

const (
	// cellWidth and cellHeight are the space for a point with its labels, and about the length of a line.
	cellWidth, cellHeight = 132.0, 100.0
	// besideLine is a point's minimum distance from unrelated lines, in cells. A line through a point would look like a
	// hop.
	besideLine = 0.45
	// layoutSteps are enough for 300 points; settleSteps suffice when most positions are known.
	layoutSteps, settleSteps = 60, 25
	// clearSteps bounds the iterations of overlap removal, and clearWork the pairs examined: a map of 300 points takes
	// about a second, once.
	clearSteps, clearWork = 150, 5_000_000
	// For small networks, the usual case, several initial layouts and rotations of each are tried.
	smallNetwork, beginnings, turns = 30, 16, 6
)

// layout positions points so that their distance on the map follows their hop count (stress majorization; Gansner,
// Koren and North, 2004). Two routers on the same networks are thus as far apart as any points two lines apart. It then
// moves points off each other and off unrelated lines. The result is deterministic. Known positions are the initial
// layout; if all are known, they are kept.
func layout(n int, lines [][2]int, known map[int]spot) []spot {
	if n == 0 {
		return nil
	}
	var best []spot // in cells
	apart := distances(n, lines)
	if len(known) > 0 {
		best = begin(n, 0, known)
		steps := layoutSteps
		if len(known)*4 > n*3 {
			steps = settleSteps
		}
		if len(known) == n {
			steps = 0
		}
		majorize(best, apart, steps)
		makeRoom(best, lines)
	} else {
		tries, angles := beginnings, turns
		if n > smallNetwork {
			tries, angles = 1, 2
		}
		least := math.Inf(1)
		for try := range tries {
			at := begin(n, try, nil)
			majorize(at, apart, layoutSteps)
			for k := range angles {
				turned := turn(at, math.Pi*float64(k)/float64(angles))
				makeRoom(turned, lines)
				if c := clutter(turned, lines); c < least-1e-6 {
					best, least = turned, c
				}
			}
		}
	}
	for i := range best {
		best[i] = spot{best[i].X * cellWidth, best[i].Y * cellHeight}
	}
	return best
}

// begin puts points at their known positions, and the others on a spiral, in a different order for each try.
func begin(n, try int, known map[int]spot) []spot {
	at := make([]spot, n)
	for i := range at {
		if p, ok := known[i]; ok {
			at[i] = spot{p.X / cellWidth, p.Y / cellHeight}
			continue
		}
		k := float64((i*(2*try+1) + try) % (n + try))
		angle, r := k*2.399963, math.Sqrt(k+0.5) // the golden angle
		at[i] = spot{r * math.Cos(angle), r * math.Sin(angle)}
	}
	return at
}

// clutter scores how hard a map is to read: it penalizes crossings, and width more than height, for the sake of phones.
func clutter(at []spot, lines [][2]int) float64 {
	low, high := bounds(at)
	sum := 2*(high.X-low.X) + (high.Y - low.Y)
	for i, l := range lines {
		for _, m := range lines[:i] {
			if l[0] != m[0] && l[0] != m[1] && l[1] != m[0] && l[1] != m[1] && cross(at[l[0]], at[l[1]], at[m[0]], at[m[1]]) {
				sum += 8
			}
		}
		for k := range at {
			if off, beside := fromLine(at[k], at[l[0]], at[l[1]]); k != l[0] && k != l[1] && beside && math.Hypot(off.X, off.Y) < besideLine*0.9 {
				sum += 10
			}
		}
	}
	return sum
}

// cross reports whether the line from a to b crosses that from c to d.
func cross(a, b, c, d spot) bool {
	return turnsLeft(a, b, c) != turnsLeft(a, b, d) && turnsLeft(c, d, a) != turnsLeft(c, d, b)
}

// distances returns the hop counts between all points. Disconnected components are placed side by side.
func distances(n int, lines [][2]int) [][]float64 {
	next := make([][]int, n)
	for _, l := range lines {
		next[l[0]], next[l[1]] = append(next[l[0]], l[1]), append(next[l[1]], l[0])
	}
	apart, most := make([][]float64, n), 0.0
	for i := range apart {
		apart[i] = make([]float64, n)
		queue := []int{i}
		for len(queue) > 0 {
			here := queue[0]
			queue = queue[1:]
			most = max(most, apart[i][here])
			for _, j := range next[here] {
				if j != i && apart[i][j] == 0 {
					apart[i][j] = apart[i][here] + 1
					queue = append(queue, j)
				}
			}
		}
	}
	for i := range apart {
		for j := range apart[i] {
			if i != j && apart[i][j] == 0 {
				apart[i][j] = most/2 + 1
			}
		}
	}
	return apart
}

// majorize runs steps iterations of stress majorization, in which near points weigh more than distant ones.
func majorize(at []spot, apart [][]float64, steps int) {
	for k := range steps * len(at) {
		i := k % len(at)
		var to spot
		sum := 0.0
		for j := range at {
			if i == j {
				continue
			}
			d := apart[i][j]
			weight := 1 / (d * d)
			dx, dy := at[i].X-at[j].X, at[i].Y-at[j].Y
			scale := d / max(math.Hypot(dx, dy), 1e-6)
			to.X += weight * (at[j].X + dx*scale)
			to.Y += weight * (at[j].Y + dy*scale)
			sum += weight
		}
		if sum > 0 {
			at[i] = spot{to.X / sum, to.Y / sum}
		}
	}
}

// turn rotates all points by an angle.
func turn(at []spot, angle float64) []spot {
	out := make([]spot, len(at))
	sin, cos := math.Sincos(angle)
	for i, p := range at {
		out[i] = spot{p.X*cos - p.Y*sin, p.X*sin + p.Y*cos}
	}
	return out
}

// makeRoom moves points off each other and off unrelated lines, until none overlaps or the work limit is reached.
func makeRoom(at []spot, lines [][2]int) {
	for range min(clearSteps, clearWork/(len(at)*(len(at)+len(lines)))) {
		apart, aside := moveApart(at), moveAside(at, lines)
		if !apart && !aside {
			return
		}
	}
}

func moveApart(at []spot) (moved bool) {
	for i := range at {
		for j := range i {
			dx, dy := at[i].X-at[j].X, at[i].Y-at[j].Y
			x, y := 1-math.Abs(dx), 1-math.Abs(dy)
			if x <= 1e-3 || y <= 1e-3 {
				continue
			}
			moved = true
			by := spot{math.Copysign(x/2, dx), 0}
			if x >= y {
				by = spot{0, math.Copysign(y/2, dy)}
			}
			at[i], at[j] = spot{at[i].X + by.X, at[i].Y + by.Y}, spot{at[j].X - by.X, at[j].Y - by.Y}
		}
	}
	return moved
}

func moveAside(at []spot, lines [][2]int) (moved bool) {
	for _, l := range lines {
		a, b := at[l[0]], at[l[1]]
		for i := range at {
			off, beside := fromLine(at[i], a, b)
			size := math.Hypot(off.X, off.Y)
			if i == l[0] || i == l[1] || !beside || size >= besideLine-1e-3 {
				continue
			}
			moved = true
			by := (besideLine - size) / 2
			if size < 1e-6 { // exactly on it: always to the same side
				off, size = spot{b.Y - a.Y, a.X - b.X}, math.Hypot(b.X-a.X, b.Y-a.Y)
			}
			step := spot{off.X / size * by, off.Y / size * by}
			at[i] = spot{at[i].X + step.X, at[i].Y + step.Y}
			for _, end := range l {
				at[end] = spot{at[end].X - step.X/2, at[end].Y - step.Y/2}
			}
		}
	}
	return moved
}

// fromLine returns the vector to p from the nearest point of the line from a to b; false: that is an endpoint.
func fromLine(p, a, b spot) (spot, bool) {
	dx, dy := b.X-a.X, b.Y-a.Y
	along := ((p.X-a.X)*dx + (p.Y-a.Y)*dy) / max(dx*dx+dy*dy, 1e-9)
	return spot{p.X - a.X - along*dx, p.Y - a.Y - along*dy}, along > 0 && along < 1
}

// bounds returns the bounding box.
func bounds(at []spot) (low, high spot) {
	low, high = at[0], at[0]
	for _, p := range at {
		low = spot{min(low.X, p.X), min(low.Y, p.Y)}
		high = spot{max(high.X, p.X), max(high.Y, p.Y)}
	}
	return low, high
}
