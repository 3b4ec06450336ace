package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

func (h History) sort() {
	slices.SortStableFunc(h, func(a, b Holding) int { return cmp.Compare(a.First, b.First) })
}

// Overlaps counts how often a process began to write before all others had stopped. Overlaps shorter than the write
// interval are missed.
func (h History) Overlaps() (n int) {
	until := time.Duration(-1)
	for _, one := range h {
		if one.First <= until {
			n++
		}
		until = max(until, one.Last)
	}
	return n
}

// Since omits the runs that ended well before t.
func (h History) Since(t time.Duration) History {
	return slices.DeleteFunc(slices.Clone(h), func(one Holding) bool { return one.Last < t-10*writeInterval })
}

// LongestGap is the longest time in which no process wrote, between the first line and the last.
func (h History) LongestGap() (longest time.Duration) {
	for i := 1; i < len(h); i++ {
		until := slices.MaxFunc(h[:i], func(a, b Holding) int { return cmp.Compare(a.Last, b.Last) }).Last
		longest = max(longest, h[i].First-until)
	}
	return longest
}

// Last is the run that began last; zero: there was none.
func (h History) Last() (last Holding) {
	if len(h) > 0 {
		last = h[len(h)-1]
	}
	return last
}

// String lists the runs with their durations, and the gaps between them: negative where two overlap.
func (h History) String() string {
	var b strings.Builder
	for i, one := range h {
		if i > 0 {
			fmt.Fprintf(&b, ", after %s ", (one.First - h[i-1].Last).Round(time.Millisecond))
		}
		fmt.Fprintf(&b, "%s (epoch %d) for %s", one.Node, one.Epoch, (one.Last - one.First).Round(time.Millisecond))
	}
	return b.String()
}
