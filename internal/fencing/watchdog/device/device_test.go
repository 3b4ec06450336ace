package device

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

type driver struct {
	seconds uint32
	refusal error
	fixed   bool
}

func (d *driver) pretimeout() (uint32, error) { return d.seconds, nil }

func (d *driver) setPretimeout(seconds int) error {
	if d.refusal == nil && !d.fixed {
		d.seconds = uint32(seconds)
	}
	return d.refusal
}

func TestClearPretimeout(t *testing.T) {
	for d, want := range map[driver]string{
		{refusal: unix.EOPNOTSUPP}:         "<nil> 0",
		{seconds: 9}:                       "<nil> 0",
		{seconds: 9, refusal: unix.EINVAL}: "clear the pretimeout of 9s",
		{seconds: 9, fixed: true}:          "keeps a pretimeout of 9s",
	} {
		err := clearPretimeout(&d)
		if got := fmt.Sprint(err, d.seconds); !strings.Contains(got, want) {
			t.Errorf("%s, want %q", got, want)
		}
	}
}
