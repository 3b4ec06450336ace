package console

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"srr/internal/api"
)

// mapLayout caches positions, so that points stay in place when others appear or disappear.
type mapLayout struct {
	mu    sync.Mutex
	drawn string // the topology for which they were computed
	at    map[string]spot
}

// maxPlaces bounds the memory of a layout.
const maxPlaces = 4096

// places returns a position for every point. An isolated point, such as a dead node, keeps its position. One that has
// none, or whose position is taken, goes in rows below.
func (a *mapLayout) places(keys []string, lines []api.Line) []spot {
	a.mu.Lock()
	defer a.mu.Unlock()
	joined, between := joinedPoints(len(keys), lines)
	drawing := strings.Join(keys, "\n") + fmt.Sprint(between)
	if len(a.at) > maxPlaces || a.at == nil {
		a.at, a.drawn = map[string]spot{}, ""
	}
	if drawing != a.drawn {
		known := map[int]spot{}
		for k, i := range joined {
			if p, ok := a.at[keys[i]]; ok {
				known[k] = p
			}
		}
		for k, p := range layout(len(joined), between, known) {
			a.at[keys[joined[k]]] = p
		}
		a.drawn = drawing
	}
	out := make([]spot, len(keys))
	var taken []spot
	for _, i := range joined {
		out[i] = a.at[keys[i]]
		taken = append(taken, out[i])
	}
	var homeless []int
	for i, key := range keys {
		p, isKnown := a.at[key]
		overlaps := func(o spot) bool { return math.Abs(o.X-p.X) < cellWidth/2 && math.Abs(o.Y-p.Y) < cellHeight/2 }
		switch {
		case slices.Contains(joined, i):
		case isKnown && !slices.ContainsFunc(taken, overlaps):
			out[i] = p
			taken = append(taken, p)
		default:
			homeless = append(homeless, i)
		}
	}
	for k, p := range rowsBelow(taken, len(homeless)) {
		out[homeless[k]] = p
	}
	return out
}

// joinedPoints returns the points that have a line, and the lines as index pairs into that list.
func joinedPoints(n int, lines []api.Line) (joined []int, between [][2]int) {
	place := make([]int, n)
	for _, l := range lines {
		place[l.From], place[l.To] = 1, 1
	}
	for i, is := range place {
		if is != 0 {
			place[i], joined = len(joined), append(joined, i)
		}
	}
	for _, l := range lines {
		between = append(between, [2]int{place[l.From], place[l.To]})
	}
	return joined, between
}

// rowsBelow returns n positions in rows under a network, no wider than the network or a phone's screen.
func rowsBelow(network []spot, n int) (out []spot) {
	var low, high spot
	if len(network) > 0 {
		low, high = bounds(network)
		high.Y += cellHeight
	}
	columns := max(3, int((high.X-low.X)/cellWidth)+1)
	for i := range n {
		inRow := min(columns, n-i/columns*columns)
		x := (low.X+high.X)/2 + (float64(i%columns)-float64(inRow-1)/2)*cellWidth
		out = append(out, spot{x, high.Y + float64(i/columns)*cellHeight})
	}
	return out
}
