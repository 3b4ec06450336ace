package daemon_test

import (
	"flag"
	"runtime"
	"strconv"
	"testing"
)

// TestMain raises the default of -parallel, since the in-process clusters mostly wait for leases and timers.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", strconv.Itoa(2*runtime.GOMAXPROCS(0))); err != nil {
		panic(err)
	}
	m.Run()
}
