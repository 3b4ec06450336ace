package console

import (
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"

	"srr/internal/api"
)

type network struct {
	n     int
	lines [][2]int
}

// networks are of the kinds that clusters have; the routers are the first points.
var networks = map[string]network{
	"two routers on three networks": {8, [][2]int{{0, 2}, {0, 3}, {0, 4}, {1, 2}, {1, 3}, {1, 4}, {2, 5}, {3, 6}, {4, 7}}},
	"two routers on two networks":   {7, [][2]int{{0, 2}, {0, 3}, {1, 2}, {1, 3}, {2, 4}, {2, 5}, {3, 6}}},
	"three routers, one backbone":   {10, [][2]int{{0, 3}, {1, 3}, {2, 3}, {0, 4}, {1, 4}, {1, 5}, {2, 5}, {0, 6}, {2, 6}, {4, 7}, {5, 8}, {6, 9}}},
	"nodes with two links":          {8, [][2]int{{0, 2}, {1, 3}, {0, 4}, {1, 4}, {2, 5}, {3, 5}, {2, 6}, {3, 6}, {2, 7}, {3, 7}}},
	"ring":                          {8, [][2]int{{0, 1}, {1, 2}, {2, 3}, {3, 0}, {0, 4}, {1, 5}, {2, 6}, {3, 7}}},
	"leaves and spines":             {14, [][2]int{{0, 2}, {0, 3}, {0, 4}, {0, 5}, {1, 2}, {1, 3}, {1, 4}, {1, 5}, {2, 6}, {2, 7}, {3, 8}, {3, 9}, {4, 10}, {4, 11}, {5, 12}, {5, 13}}},
	"one network":                   {14, [][2]int{{0, 1}, {1, 2}, {1, 3}, {1, 4}, {1, 5}, {1, 6}, {1, 7}, {1, 8}, {1, 9}, {1, 10}, {1, 11}, {1, 12}, {1, 13}}},
	"two parts":                     {8, [][2]int{{0, 2}, {0, 3}, {2, 4}, {3, 5}, {1, 6}, {6, 7}}},
}

// crossed are the points that a line passes through which does not end there.
func crossed(at []spot, lines [][2]int) (found [][3]int) {
	for _, l := range lines {
		for i, p := range at {
			if i == l[0] || i == l[1] {
				continue
			}
			if off, beside := fromLine(p, at[l[0]], at[l[1]]); beside && math.Abs(off.X) < 30 && math.Abs(off.Y) < 30 {
				found = append(found, [3]int{i, l[0], l[1]})
			}
		}
	}
	return found
}

// TestLayoutIsReadable: points do not overlap, lines avoid unrelated points, and the layout is deterministic and
// changes little when a point is removed.
func TestLayoutIsReadable(t *testing.T) {
	for name, net := range networks {
		at := layout(net.n, net.lines, nil)
		for i := range at {
			for j := range i {
				if x, y := math.Abs(at[i].X-at[j].X), math.Abs(at[i].Y-at[j].Y); x < cellWidth*0.9 && y < cellHeight*0.7 {
					t.Errorf("%s: %d and %d are on top of each other: %.0f and %.0f apart", name, i, j, x, y)
				}
			}
		}
		if c := crossed(at, net.lines); c != nil {
			t.Errorf("%s: lines pass through points: %v", name, c)
		}
		if !slices.Equal(at, layout(net.n, net.lines, nil)) {
			t.Errorf("%s: another layout the second time", name)
		}
		known := map[int]spot{}
		for i, p := range at {
			known[i] = p
		}
		last := net.n - 1
		delete(known, last)
		for i, p := range layout(last, slices.DeleteFunc(slices.Clone(net.lines), func(l [2]int) bool { return l[0] == last || l[1] == last }), known) {
			if d := math.Hypot(at[i].X-p.X, at[i].Y-p.Y); d > cellHeight/2 {
				t.Errorf("%s: %d moved by %.0f because another one went", name, i, d)
			}
		}
	}
}

// TestMapShowsWhatRunsWhere, the path, and nodes that have left the network.
func TestMapShowsWhatRunsWhere(t *testing.T) {
	s := newSite(t)
	c := s.as("viewer")
	body := s.get(c, "/map?from=10.0.0.252&to=192.0.2.80").body
	for _, want := range []string{"10.0.0.252 → 10.71.9.0/24 → 10.0.0.251 → 10.71.1.0/24 → n1", ">delivered<", `class="wire path"`, ">web</text>", "10.71.2.0/24", `class="node bad"`, ">area 0.0.0.1</text>"} {
		if !strings.Contains(body, want) {
			t.Errorf("the map lacks %q", want)
		}
	}
	if n := strings.Count(body, `class="wire path"`); n != 4 {
		t.Errorf("%d wires are on a way of 4", n)
	}
	each := s.get(c, "/map?from=10.0.0.252").body
	for _, want := range []string{"Paths to each address", `href="/map?from=10.0.0.252&amp;to=192.0.2.80"`, `href="/map?from=10.0.0.252&amp;to=192.0.2.53"`, "10.0.0.252 → 10.71.9.0/24 → 10.0.0.251 → 10.71.1.0/24 → n1"} {
		if !strings.Contains(each, want) {
			t.Errorf("the map lacks %q: %s", want, each)
		}
	}
	for _, bad := range []string{"/map?from=x&to=192.0.2.80", "/map?from=10.0.0.1&to=web"} {
		if got := s.get(c, bad); got.status != http.StatusBadRequest {
			t.Errorf("%s: %d", bad, got.status)
		}
	}
}

// TestMapLayoutRemembers: no point moves when one is isolated. One that has never had a line goes below the others.
func TestMapLayoutRemembers(t *testing.T) {
	var a mapLayout
	keys := []string{"r1", "r2", "lan1", "lan2", "n1", "n2", "n3"}
	lines := []api.Line{{From: 0, To: 2}, {From: 1, To: 2}, {From: 0, To: 3}, {From: 1, To: 3}, {From: 2, To: 4}, {From: 2, To: 5}, {From: 3, To: 6}}
	first := slices.Clone(a.places(keys, lines))
	lines[0].Cost = 5
	if again := a.places(keys, lines); !slices.Equal(first, again) {
		t.Error("a cost moved things")
	}
	cut := a.places(keys, lines[:6])
	if cut[6] != first[6] {
		t.Errorf("n3 is cut off and at %v, want it still at %v", cut[6], first[6])
	}
	unknown := new(mapLayout).places(keys, lines[:6])
	low, high := bounds(unknown[:6])
	if p := unknown[6]; p.Y < high.Y+cellHeight || p.X < low.X || p.X > high.X {
		t.Errorf("n3 is cut off and at %v, the others from %v to %v", p, low, high)
	}
	for i := range 6 {
		if math.Hypot(cut[i].X-first[i].X, cut[i].Y-first[i].Y) > 1 {
			t.Errorf("%s moved because another one was cut off", keys[i])
		}
	}
	if back := a.places(keys, lines); !slices.Equal(back, first) {
		t.Errorf("joined again, they are at %v; before at %v", back, first)
	}
	if alone := new(mapLayout).places(keys, nil); alone[0].X == alone[1].X || alone[0].Y == alone[6].Y {
		t.Errorf("without any line: %v", alone)
	}
}

// TestRegions: with several areas, each has a background that encloses its points. A single area has none.
func TestRegions(t *testing.T) {
	square := []spot{{0, 0}, {100, 0}, {100, 100}, {0, 100}, {50, 50}, {50, 0}}
	if got := hull(square); len(got) != 4 || slices.Contains(got, spot{50, 50}) || slices.Contains(got, spot{50, 0}) {
		t.Errorf("the hull of a square has the corners %v", got)
	}
	points := []api.Point{{Areas: []string{"0.0.0.0"}}, {Areas: []string{"0.0.0.0", "0.0.0.1"}}, {Areas: []string{"0.0.0.1"}}, {Areas: nil}}
	at := []spot{{0, 200}, {100, 100}, {200, 300}, {300, 0}}
	got := regions(points, at)
	want := []region{
		{Title: "area 0.0.0.0", Points: "0,200 100,100", X: 100, Y: 100 - regionRise},
		{Title: "area 0.0.0.1", Points: "100,100 200,300", X: 100, Y: 100 - regionRise, Hue: 1},
	}
	if !slices.Equal(got, want) {
		t.Errorf("regions %v, want %v", got, want)
	}
	if got := regions(points[:1], at[:1]); got != nil {
		t.Errorf("one area has a ground: %v", got)
	}
}
