package agent

import (
	"time"

	"srr/internal/service"
)

// Output is the last 64 KiB of each stream of a primitive's last call. The bytes are raw, and must be escaped for
// display.
type Output struct {
	Primitive service.Primitive
	At        time.Time // of the last byte
	Stdout    []byte
	Stderr    []byte
}

// Printer is an agent whose primitives print something.
type Printer interface {
	// Outputs returns the outputs of the primitives that have been called.
	Outputs() []Output
}
