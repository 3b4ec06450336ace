package alarm

import (
	"fmt"
	"time"
)

// The times that the manual's page of alarms states. The packages that enforce them take them from here.

// How long a condition lasts before its alarm begins.
const (
	ConsoleAfter       = time.Minute
	MediumMissingAfter = 15 * time.Second
	VoterAfter         = 15 * time.Second // also for StorageWitness and Alone

	// The tolerance is added to these.
	DiskStalledAfter   = 10 * time.Second
	MirrorHungAfter    = 8 * time.Second
	MirrorStarvedAfter = time.Minute // MirrorHung, for a process that waits for a CPU
	NotAcceptingAfter  = 10 * time.Second
	NotDurableAfter    = 5 * time.Second
	StopHangsAfter     = 5 * time.Second // twice the tolerance

	SlowReplicaLag   = 400 * time.Millisecond
	SlowReplicaAfter = 5 * time.Second // the sum of such lags
)

// How long before an expiry the alarm Certificate begins.
const (
	CertificateWarning = 30 * day
	CAWarning          = 180 * day
)

// How long an alarm lasts after its cause.
const (
	MirrorHungFor       = 15 * time.Minute
	RecordFor           = 5 * time.Minute
	RedistributionFor   = 10 * time.Minute
	StalledFor          = 10 * time.Second
	TwoHistoriesFor     = day
	UnsettledFor        = time.Minute
	WatchdogObservedFor = day
)

// The intervals of the tests that notice a repair.
const (
	PreflightEvery = 30 * time.Second
	VoterTestEvery = time.Minute
)

// How long a condition lasts before services fail over.
const (
	RevokedFailover = 10 * time.Second
	RoutingFailover = 12 * time.Second // plus the tolerance
)

const day = 24 * time.Hour

// span writes a duration as the manual does.
func span(d time.Duration) string {
	switch {
	case d > day && d%day == 0:
		return fmt.Sprintf("%d days", d/day)
	case d%time.Hour == 0:
		return fmt.Sprintf("%d h", d/time.Hour)
	case d%time.Minute == 0:
		return fmt.Sprintf("%d min", d/time.Minute)
	}
	return fmt.Sprintf("%g s", d.Seconds())
}

func plusTolerance(d time.Duration) string { return span(d) + " plus the `tolerance`" }
