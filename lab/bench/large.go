package bench

import (
	"context"
	"fmt"

	"srr/lab"
	"srr/lab/cluster"
)

// The largest cluster that SRR supports.
const (
	largeTopology = "lan-32"
	largeServers  = 32
)

// measureLargeFailover cuts the power of the active node, while all servers could take its address over.
func measureLargeFailover(ctx context.Context, o PageOptions) (string, error) {
	p := product{"power loss", largeTopology, peerAddr, func(ctx context.Context, l *lab.Lab) error {
		return startLargeCluster(ctx, l, o.SRRD)
	}}
	return measureClients(ctx, o.Log, []series{{rows: []string{p.name}, trials: o.trials(5), parallel: 1, trial: p.trial}})
}

// startLargeCluster adds the address of the trial to those of the cluster at rest.
func startLargeCluster(ctx context.Context, l *lab.Lab, srrd string) error {
	c, err := restConfig(l, srrd, largeAtRest)
	if err != nil {
		return err
	}
	on := cluster.Equal(hostNames(l)...)
	on[activeNode] = 200
	on[standbyNode] = 150
	c.Services = append(c.Services, cluster.Service{Name: "vip", On: on, Settings: []string{"addresses: [" + peerAddr.String() + "/24]"}})
	large, err := cluster.Start(l, c)
	if err != nil {
		return err
	}
	return large.Settled(ctx)
}

var largeAtRest = restKey{services: largeServers, seconds: restSeconds, check: "none", lan: true, large: true}

func measureLargeAtRest(ctx context.Context, o PageOptions) (string, error) {
	table := tableHead("each server", "CPU, % of a core", "memory, MiB", "sent, kB/s")
	r, err := measureRest(ctx, RestOptions{SRRD: o.SRRD}, largeAtRest)
	if err != nil {
		return table, err
	}
	return table + tableRow("at rest", fmt.Sprintf("%.1f", r.CPUPercent), whole(r.MemoryMB), whole(r.SentPerSecond/1000)), nil
}
