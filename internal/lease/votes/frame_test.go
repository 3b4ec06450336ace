package votes

import (
	"bufio"
	"strings"
	"testing"
)

// TestFrameBuffered: a reader must deliver the earlier messages before it blocks for the rest of one.
func TestFrameBuffered(t *testing.T) {
	const message = "\x00\x00\x00\x02ab"
	for length := range len(message) + 1 {
		r := bufio.NewReader(strings.NewReader(message + message[:length]))
		if _, err := read(r); err != nil || frameBuffered(r) != (length == len(message)) {
			t.Errorf("with %d bytes of the next: %v, %v", length, frameBuffered(r), err)
		}
	}
}
