// Package seedtest scales seeded tests. `./run test` passes -short to play a part of the seeds, and CI plays all.
package seedtest

import "testing"

const shortDivisor = 10

// Long skips a test with -short, if it is slow and has no seeds to scale.
func Long(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("it is slow; make unit-seeded runs it")
	}
}

// Count returns how many of n seeds a test plays: all, or with -short a tenth and at least one. A test that demands
// cases which only some seeds draw must not demand them with -short.
func Count[N ~int | ~int64 | ~uint64](n N) N {
	if testing.Short() {
		return min(n, max(n/shortDivisor, 1))
	}
	return n
}
