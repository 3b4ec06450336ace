package daemontest

import (
	"sync"
	"testing"

	"srr/internal/base/seedtest"
)

// caseCounts has the number of cases that each test has named so far.
var caseCounts sync.Map

// runCase runs one case of a test on the virtual clock. With -short, it runs a tenth of the cases, and at least one.
func runCase(t *testing.T, name string, test func(*testing.T)) {
	stored, _ := caseCounts.LoadOrStore(t, new(int))
	count := stored.(*int)
	*count++
	if seedtest.Count(*count) > seedtest.Count(*count-1) {
		runEachCase(t, name, test)
	}
}

// runEachCase is for a test that selects its cases itself.
func runEachCase(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { Run(t, test) })
}
