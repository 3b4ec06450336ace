//go:build !linux

package clock

import "time"

var started = time.Now()

// SinceBoot counts from the start of the process, which is enough for srrctl's timeouts.
func SinceBoot() time.Duration { return time.Since(started) }
