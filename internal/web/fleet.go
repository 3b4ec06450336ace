package web

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/base/clock"
	"srr/internal/console"
)

const (
	// fleetEvery is how often each other cluster is read.
	fleetEvery = 10 * time.Second
	// fleetStale is the age at which an answer no longer counts.
	fleetStale = 30 * time.Second
	// At most maxLargeReads responses beyond smallSnapshot bytes are in memory at once.
	smallSnapshot = 128 << 10
	maxLargeReads = 8
	// maxTurn is how long the assessment of one snapshot may delay the others.
	maxTurn = time.Second
)

// fleet keeps the latest state of the other clusters. Each is read on its own, so that none delays another, or a page.
type fleet struct {
	// open returns the response of one console.
	open       func(ctx context.Context, cluster, address string) (io.ReadCloser, error)
	largeReads chan struct{}
	decoding   sync.Mutex // one decoded snapshot at a time, unless it exceeds maxTurn

	mu       sync.Mutex
	clusters map[string]*otherCluster
	fault    string // of the list
}

// otherCluster is a listed cluster. Its list entry is immutable; the fleet's lock guards the rest.
type otherCluster struct {
	console.ListedCluster
	reading bool
	address string          // of the console that has answered last
	at      time.Time       // of that answer
	summary *clusterSummary // nil: the latest attempt has failed
	fault   string
}

func newFleet(srrd *client.Client) *fleet {
	open := func(ctx context.Context, cluster, address string) (io.ReadCloser, error) {
		return srrd.Open(ctx, "console/clusters/snapshot", url.Values{"cluster": {cluster}, "console": {address}})
	}
	return &fleet{open: open, largeReads: make(chan struct{}, maxLargeReads)}
}

// follow reads the clusters that srrd lists, until ctx ends.
func (f *fleet) follow(ctx context.Context, srrd *client.Client) {
	for again := true; again; again = clock.Pause(ctx, fleetEvery) {
		for _, c := range f.due(listClusters(ctx, srrd)) {
			go f.refresh(ctx, c)
		}
	}
}

func listClusters(ctx context.Context, srrd *client.Client) console.ClusterList {
	list, err := client.Get[console.ClusterList](ctx, srrd, "console/clusters", nil)
	if err != nil {
		list.Fault = srrdGone(err)
	}
	return list
}

// due adopts a list, and returns the clusters that are not being read yet. The caller refreshes them.
func (f *fleet) due(list console.ClusterList) (due []*otherCluster) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fault = list.Fault
	if list.Fault != "" && len(list.Clusters) == 0 {
		return nil // the known clusters stay on the page, and become unknown
	}
	known := f.clusters
	f.clusters = make(map[string]*otherCluster, len(list.Clusters))
	for _, listed := range list.Clusters {
		c := known[listed.Name]
		if c == nil || !slices.Equal(c.Consoles, listed.Consoles) {
			c = &otherCluster{ListedCluster: listed, address: listed.Consoles[0], fault: "waiting for the first answer"}
		}
		f.clusters[c.Name] = c
		if !c.reading {
			c.reading = true
			due = append(due, c)
		}
	}
	return due
}

// refresh tries the consoles of a cluster, beginning with the one that has answered last. The view of an isolated node
// counts only if no other node answers.
func (f *fleet) refresh(ctx context.Context, c *otherCluster) {
	var (
		best   *clusterSummary
		from   string
		at     time.Time
		faults []string
	)
	first := slices.Index(c.Consoles, c.address) // only this goroutine writes it
	for _, address := range slices.Concat(c.Consoles[first:], c.Consoles[:first]) {
		summary, err := f.read(ctx, c.Name, address)
		if err != nil {
			faults = append(faults, api.Truncate(err.Error(), 2*maxProblemText))
			continue
		}
		best, from, at = summary, address, time.Now()
		if summary.Banner.Alone == "" {
			break
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	c.reading, c.summary, c.fault = false, best, api.Visible(strings.Join(slices.Compact(faults), "; "))
	if best != nil {
		c.address, c.at = from, at
	}
}

// read assesses the snapshot of one console.
func (f *fleet) read(ctx context.Context, cluster, address string) (*clusterSummary, error) {
	ctx, cancel := context.WithTimeout(ctx, console.ClusterTimeout+time.Second) // srrd's own timeout explains more
	defer cancel()
	body, err := f.open(ctx, cluster, address)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, smallSnapshot))
	if len(text) == smallSnapshot {
		select {
		case f.largeReads <- struct{}{}:
			defer func() { <-f.largeReads }()
		case <-ctx.Done():
			return nil, fmt.Errorf("no time to read the response of %s: too many clusters have large ones", address)
		}
		var rest []byte
		rest, err = io.ReadAll(io.LimitReader(body, console.MaxClusterSnapshot+1-smallSnapshot))
		text = append(text, rest...)
	}
	if err != nil {
		return nil, fmt.Errorf("the response of %s is incomplete", address)
	}
	f.decoding.Lock()
	endTurn := sync.OnceFunc(f.decoding.Unlock)
	defer endTurn()
	defer time.AfterFunc(maxTurn, endTurn).Stop()
	summary, err := summarizeForeign(text)
	if err != nil {
		return nil, fmt.Errorf("the response of %s is unusable: %w", address, err)
	}
	return summary, nil
}

// rows returns the clusters by name, and the fault of their list.
func (f *fleet) rows(now time.Time) (rows []clusterRow, fault string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(f.clusters)) {
		c := f.clusters[name]
		row := clusterRow{ID: partID("cluster", name), Name: name, Address: c.address}
		row.Others = slices.DeleteFunc(slices.Clone(c.Consoles), func(address string) bool { return address == c.address })
		switch {
		case c.summary == nil:
			row.Fault, row.LastAnswer = c.fault, c.at
		case now.Sub(c.at) > fleetStale:
			row.Fault, row.LastAnswer = "no recent answer", c.at
		default:
			row.Summary = c.summary
		}
		rows = append(rows, row)
	}
	return rows, f.fault
}
