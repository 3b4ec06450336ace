package service

// Job tells whether a scheduled job of a service runs, such as that of a systemd timer.
type Job uint8

// The states.
const (
	NoJob Job = iota
	JobRuns
	JobRunsAgain // a run has just followed the previous one without a pause
)
