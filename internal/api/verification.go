package api

import (
	"fmt"
	"strings"
	"time"
)

// Verification is the running or the last comparison of the replicas of a mirror.
type Verification struct {
	State string    `json:"state"` // running, paused, complete, stopped
	Began time.Time `json:"began"`
	Ended time.Time `json:"ended,omitzero"` // set when complete
	// Paused is why it makes no progress.
	Paused string `json:"paused,omitempty"`
	// Keep is the node whose data are kept where no majority decides.
	Keep string `json:"keep,omitempty"`
	// CheckedBytes of ToCheckBytes have been compared. With Keep that may be a part of the disk.
	CheckedBytes int64 `json:"checked_bytes"`
	ToCheckBytes int64 `json:"to_check_bytes"`
	// LeftSeconds is the remaining time at the recent rate; missing: unknown.
	LeftSeconds   float64 `json:"left_seconds,omitempty"`
	RepairedBytes int64   `json:"repaired_bytes"`
	// DifferingBytes differ between the replicas, and were not repaired.
	DifferingBytes int64 `json:"differing_bytes"`
	// EarlierBytes differed before a running or paused verification began.
	EarlierBytes int64 `json:"earlier_bytes,omitempty"`
	// Span extends from the first differing byte to the last.
	Span DiskRange `json:"span,omitzero"`
	// Ranges are the first 100 differing ranges. Only the primary that has found them can supply them.
	Ranges []DiskRange `json:"ranges,omitempty"`
}

// DiskRange is a part of a mirrored disk, in bytes from its start.
type DiskRange struct {
	Offset int64 `json:"offset"`
	Length int64 `json:"length"`
}

// DiskBlock is the block size of a mirrored disk, in bytes.
const DiskBlock = 4096

// The states of a verification.
const (
	VerifyRunning  = "running"
	VerifyPaused   = "paused"
	VerifyComplete = "complete"
	VerifyStopped  = "stopped" // by an operator
)

// Active reports whether it is running or paused.
func (v *Verification) Active() bool {
	return v != nil && (v.State == VerifyRunning || v.State == VerifyPaused)
}

// Words returns the state and the findings as text.
func (v *Verification) Words() string {
	words := v.State
	switch v.State {
	case VerifyRunning, VerifyPaused:
		words += fmt.Sprintf(" at %d %%", Percent(v.CheckedBytes, v.ToCheckBytes))
		if v.Paused != "" {
			words += " (" + v.Paused + ")"
		} else if v.LeftSeconds > 0 {
			words += ", " + Estimate(v.LeftSeconds) + " left"
		}
	default:
		words += ", " + ByteSize(v.CheckedBytes) + " compared"
	}
	var found []string
	if v.RepairedBytes > 0 {
		found = append(found, ByteSize(v.RepairedBytes)+" repaired")
	}
	if v.DifferingBytes > 0 {
		found = append(found, ByteSize(v.DifferingBytes)+" differ")
	}
	switch {
	case found != nil:
		return words + ": " + strings.Join(found, ", ")
	case v.Active():
		return words
	}
	return words + ": no differences"
}

// Differences describes the known differences between the replicas, or returns "". The last result stands until the
// next verification has ended.
func (m *Mirror) Differences() string {
	v := m.Verification
	if v == nil {
		return ""
	}
	bytes := v.DifferingBytes
	if v.Active() {
		bytes = v.EarlierBytes
	}
	if bytes == 0 {
		return ""
	}
	return "the replicas differ in " + ByteSize(bytes) + ", which the verification could not repair"
}

// Slowness names the replicas for which writes keep waiting; empty: there are none.
func (m *Mirror) Slowness() string {
	var slow []string
	for i := range m.Copies {
		if c := &m.Copies[i]; c.SlowSeconds > 0 {
			slow = append(slow, c.Node)
		}
	}
	if slow == nil {
		return ""
	}
	return "writes keep waiting for the slow replica of " + strings.Join(slow, " and ")
}

// Percent is rounded down, so that 100 means complete.
func Percent(done, total int64) int {
	if done >= total {
		return 100
	}
	return min(int(100*float64(done)/float64(total)), 99)
}

// ByteSize formats a number of bytes with a binary unit.
func ByteSize(bytes int64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"}
	size, i := float64(bytes), 0
	for ; size >= 1024; i++ {
		size /= 1024
	}
	if size >= 100 {
		return fmt.Sprintf("%.0f %s", size, units[i])
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", size), ".0") + " " + units[i]
}
