package bench

import (
	"math"
	"testing"
)

func TestClientsThatHangCountInTheMedian(t *testing.T) {
	hangs := math.Inf(1)
	got := clientRow("x", []waits{{3, hangs, hangs}, {1, 4, hangs}, {2, 6, hangs}})
	if want := "| x | 3 | 2.00 (3.00) | 6.00 (hangs) | hangs |\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
