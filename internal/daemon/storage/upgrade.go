package storage

import (
	"context"
	"fmt"

	"srr/internal/api"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
)

// mayUpgrade refuses unless the mirror process of every replica's node says that it supports the latest format.
func (st *Storage) mayUpgrade(ctx context.Context, service string) error {
	data, _ := st.client.Record(st.id(service))
	r, err := mirror.Parse(data)
	if err != nil || r.Format() == mirror.LatestFormat {
		return err
	}
	var nodes []string
	for _, c := range r.Copies {
		nodes = append(nodes, c.Node)
	}
	answers, failed := st.queryNodes(ctx, nodes, server.Request{Service: service, Inspect: true})
	if list := unsupported(nodes, answers, failed); list != nil {
		return &api.Refusal{
			Rule: "mirror", Text: fmt.Sprintf("not every node with a replica is known to support format %d; nothing was changed", mirror.LatestFormat), List: list,
			Advice: "upgrade and start SRR on those nodes, until srrctl status there no longer reports an old mirror process. For a node that is gone for good: srrctl mirror remove " + service + " NODE",
		}
	}
	return nil
}

// mayAdd refuses a node whose mirror process cannot use the format of the mirror. With --overwrite it would
// erase its replica for one that no primary resyncs. A node that could not be asked gets a warning elsewhere.
func (st *Storage) mayAdd(service, node string, a server.Response, failed error) error {
	data, _ := st.client.Record(st.id(service))
	r, _ := mirror.Parse(data) // without a record the edit refuses
	if failed != nil || max(a.Format, 1) >= r.Format() {
		return nil
	}
	return &api.Refusal{
		Rule: "mirror", Text: fmt.Sprintf("%s runs the mirror process of an older version, which cannot use format %d; nothing was changed", node, r.Format()),
		Advice: "upgrade SRR on " + node + ". If it has a replica, that is resynced then, and need not be added again",
	}
}

// unsupported lists the nodes that have not confirmed the latest format, each with the reason.
func unsupported(nodes []string, answers []server.Response, failed []error) (list []string) {
	for i, node := range nodes {
		switch {
		case failed[i] != nil:
			list = append(list, fmt.Sprintf("%s could not be asked: %v", node, failed[i]))
		case answers[i].Format < mirror.LatestFormat:
			list = append(list, node+" runs the mirror process of an older version")
		}
	}
	return list
}
