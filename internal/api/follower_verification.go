package api

// Findings describes the part of the last verification that concerns the follower; empty: there is nothing to report.
func (f *Follower) Findings() string {
	switch {
	case f.CorrectedBytes > 0:
		return ByteSize(f.CorrectedBytes) + " of the follower's copy differed from the disk, and were sent again: " +
			"check its device, and see srrctl follow points there"
	case f.UnverifiedBytes > 0:
		return ByteSize(f.UnverifiedBytes) + " of the follower's copy are still to be compared"
	}
	return ""
}
