package nbd

import (
	"errors"
	"testing"
)

func TestCheckRelease(t *testing.T) {
	for release, old := range map[string]bool{
		"4.19.0": true, "5.10.0-28-amd64": true, "5.13.19": true, "5.14.0-427.el9.x86_64": false, "6.1.0": false, "unknown": false,
	} {
		if err := checkRelease(release); errors.Is(err, errOldKernel) != old {
			t.Errorf("%s: %v", release, err)
		}
	}
}
