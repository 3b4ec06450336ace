package node

import (
	"math"
	"time"

	"srr/internal/medium"
	"srr/internal/service"
)

// A planned move waits for a scheduled job while the holder keeps serving. A job that begins too late for that is
// awaited by the stop.

// JobChanged reports the scheduled jobs of a started service.
type JobChanged struct {
	Service string
	Job     service.Job
}

func (JobChanged) isInput() {}

type scheduledJob struct {
	state      service.Job
	since      time.Duration
	isReported bool // the service has scheduled jobs
}

func (n *Node) stepJobChanged(in JobChanged) {
	if i := n.instances[in.Service]; i != nil && i.state == service.Started {
		i.job = scheduledJob{state: in.Job, since: n.now.Boot, isReported: true}
		n.mark(i.unit)
	}
}

// hasNoClients reports whether a long stop of the instance keeps no address and no other service down.
func (i *instance) hasNoClients() bool { return len(i.unit.members) == 1 && i.spec.Resource() }

// jobDelaysMove is false for jobs without a pause if the stop can wait instead, which ends their timer first.
func (n *Node) jobDelaysMove(i *instance) bool {
	stopWaits := i.job.state == service.JobRunsAgain && i.hasNoClients()
	return i.state == service.Started && i.job.state != service.NoJob && !stopWaits && !n.admin.leaving
}

// jobTimeout returns how long the stop waits for a job. A successor that has claimed the unit although it knew of the
// job is failing it over.
func (n *Node) jobTimeout(i *instance) time.Duration {
	isStoppedByOperator := i.unit.intent.Kind == medium.IntentStopped || i.pausedBy() != nil
	isMove := i.reason == service.Outranked
	wasUnknown := i.job.state == service.NoJob || i.since < i.job.since+echoWait
	switch {
	case !i.job.isReported || isStoppedByOperator || i.unit.lease.Ending:
		return 0
	case isMove && i.hasNoClients() && !n.admin.leaving:
		return math.MaxInt64
	case isMove && wasUnknown, n.admin.leaving && i.hasNoClients():
		return i.spec.Timeout[service.Stop]
	}
	return 0
}
