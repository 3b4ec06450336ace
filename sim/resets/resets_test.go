package resets

import (
	"flag"
	"os"
	"strings"
	"testing"

	"srr/internal/base/seedtest"
)

var (
	seeds  = flag.Uint64("seeds", 40, "how many seeds to run")
	traced = flag.Int64("trace-seed", -1, "print the trace of this seed")
)

func TestSeeds(t *testing.T) {
	if *traced >= 0 {
		t.Log(Run(uint64(*traced), os.Stdout))
		return
	}
	var out strings.Builder
	if !(Batch{Seeds: seedtest.Count(*seeds), Out: &out}).Run(t.Context()) {
		t.Errorf("replay with -trace-seed:\n%s", &out)
	}
}
