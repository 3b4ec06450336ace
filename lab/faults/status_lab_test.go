//go:build lab

package faults

import (
	"context"
	"slices"
	"time"

	"srr/lab/statuscheck"
)

// detection covers the slowest check of the bed, which must fail twice.
const detection = 5 * time.Second

var statusLimits = statuscheck.Limits{Detection: detection, Rest: detection + statuscheck.Grace, Failover: detection + statuscheck.Grace}

// passive are the verbs that leave the cluster alone. Any other verb is a disturbance.
var passive = []string{
	"see", "unseen", "on", "elsewhere", "nowhere", "published", "state", "settled", "stays", "last", "starts", "dark", "memory",
	"overlap", "may-end", "alarm-left", "except", "connect", "reset", "genuine",
	"power-off", // the lab reports it as a loss
}

func disturbs(word string) bool { return !slices.Contains(passive, word) }

func (r *run) newMonitor() *statuscheck.Monitor {
	return statuscheck.New(statuscheck.Config{
		Limits: statusLimits, Nodes: hosts, Snapshot: r.b.k.Snapshot, Outages: r.outages, Interval: 250 * time.Millisecond, Except: r.except,
	})
}

func (r *run) outages() (all []statuscheck.Outage) {
	for service := range addresses {
		for _, gap := range r.probed(service).Gaps {
			all = append(all, statuscheck.Outage{Service: service, Span: statuscheck.Span{From: gap.Start, To: gap.Start.Add(gap.Took)}})
		}
	}
	return all
}

func (r *run) exempt(_ context.Context, args []string, reason string) error {
	r.except[statuscheck.Rule(args[0])] = reason
	return nil
}

// recovered requires green at the end of a script, once recorded failures have been cleared.
func (r *run) recovered(ctx context.Context) error {
	done := r.monitor.Disturb()
	err := r.b.clear(ctx)
	done()
	if err != nil {
		return err
	}
	return r.awaitGreen(ctx)
}

// awaitGreen outwaits a preflight, and the minute for which a silent node is in doubt.
func (r *run) awaitGreen(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 90*time.Second)
	defer cancel()
	return r.monitor.AwaitGreen(ctx)
}
