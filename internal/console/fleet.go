package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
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
	"srr/internal/console/backend"
)

const (
	// fleetEvery is how often each other cluster is read.
	fleetEvery = 10 * time.Second
	// The reads begin fleetGap apart, or closer to fit into fleetSpread, which lets the last one end before the next round.
	fleetGap    = 200 * time.Millisecond
	fleetSpread = fleetEvery - backend.ClusterTimeout
	// srrdTimeout bounds a request to srrd. It exceeds srrd's own timeouts, which explain more.
	srrdTimeout = backend.ClusterFilesTimeout + backend.ClusterTimeout + time.Second
	// fleetStale is the age at which an answer, or an unchanged snapshot, no longer counts.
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
	backend.ListedCluster
	seen    map[string]sighting // by console; only refresh uses it, without the lock
	reading bool
	address string          // of the console that has answered last
	at      time.Time       // of that answer
	summary *clusterSummary // nil: the latest attempt has failed
	fault   string
	delay   string // why this node cannot read the cluster now
}

// sighting identifies a snapshot, and says when it was first received.
type sighting struct {
	sum   [sha256.Size]byte
	since time.Time
}

// frozen notes a console's snapshot, and reports whether it is unchanged for fleetStale. Even an idle srrd advances At
// and Sequence every few seconds, unless its loop is blocked. Only this node's clock is used.
func (c *otherCluster) frozen(address string, text []byte) bool {
	if sum := sha256.Sum256(text); sum != c.seen[address].sum {
		c.seen[address] = sighting{sum, time.Now()}
	}
	return time.Since(c.seen[address].since) >= fleetStale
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
		f.start(ctx, f.due(listClusters(ctx, srrd)))
	}
}

// start refreshes the clusters in the background, each a little later than the previous one.
func (f *fleet) start(ctx context.Context, due []*otherCluster) {
	for i, c := range due {
		gap := min(fleetGap, fleetSpread/time.Duration(len(due)))
		go func() {
			if clock.Pause(ctx, time.Duration(i)*gap) {
				f.refresh(ctx, c)
			}
		}()
	}
}

func listClusters(ctx context.Context, srrd *client.Client) backend.ClusterList {
	ctx, cancel := context.WithTimeout(ctx, srrdTimeout)
	defer cancel()
	list, err := client.Get[backend.ClusterList](ctx, srrd, "console/clusters", nil)
	if err != nil {
		list.Fault = srrdGone(err)
	}
	return list
}

// due adopts a list, and returns the clusters that are not being read yet. The caller refreshes them.
func (f *fleet) due(list backend.ClusterList) (due []*otherCluster) {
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
			c = &otherCluster{ListedCluster: listed, seen: map[string]sighting{}, address: listed.Consoles[0], fault: "waiting for the first answer"}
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
// counts only if no other node answers. A shortage on this node ends the attempt, and keeps the previous answer.
func (f *fleet) refresh(ctx context.Context, c *otherCluster) {
	var (
		best   *clusterSummary
		from   string
		at     time.Time
		faults []string
	)
	first := slices.Index(c.Consoles, c.address) // only this goroutine writes it
	for _, address := range slices.Concat(c.Consoles[first:], c.Consoles[:first]) {
		summary, err := f.read(ctx, c, address)
		if isShortage(err) {
			f.mu.Lock()
			defer f.mu.Unlock()
			c.reading, c.delay = false, "not read, because srrd on this node is busy: "+err.Error()
			return
		}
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
	c.reading, c.delay = false, ""
	c.summary, c.fault = best, api.Visible(strings.Join(slices.Compact(faults), "; "))
	if best != nil {
		c.address, c.at = from, at
	}
}

// isShortage reports whether this node's srrd is busy or silent. That says nothing about the other cluster.
func isShortage(err error) bool {
	e, ok := errors.AsType[*api.Error](err)
	return ok && e.Kind == api.KindBusy || errors.Is(err, context.DeadlineExceeded)
}

// read assesses the snapshot of one console.
func (f *fleet) read(ctx context.Context, c *otherCluster, address string) (*clusterSummary, error) {
	slot := largeSlot{pool: f.largeReads}
	defer slot.release()
	text, err := f.download(ctx, c.Name, address, &slot)
	if errors.Is(err, errNoSlot) { // wait without a request, so that the wait does not use up the console's time
		f.mu.Lock()
		c.delay = errNoSlot.Error()
		f.mu.Unlock()
		if !slot.wait(ctx) {
			return nil, ctx.Err()
		}
		text, err = f.download(ctx, c.Name, address, &slot)
	}
	if err != nil {
		return nil, err
	}
	f.decoding.Lock()
	endTurn := sync.OnceFunc(f.decoding.Unlock)
	defer endTurn()
	defer time.AfterFunc(maxTurn, endTurn).Stop()
	summary, err := summarizeForeign(text)
	if err != nil {
		return nil, fmt.Errorf("the response of %s is unusable: %w", address, err)
	}
	if c.frozen(address, text) {
		return nil, fmt.Errorf("srrd at %s does not respond: its snapshot has not changed for %s", address, fleetStale)
	}
	return summary, nil
}

var errNoSlot = errors.New("not read yet, because this node is reading too many large snapshots")

// download returns the response of one console. A large one needs the slot.
func (f *fleet) download(ctx context.Context, cluster, address string, slot *largeSlot) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, srrdTimeout)
	defer cancel()
	body, err := f.open(ctx, cluster, address)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, smallSnapshot))
	if len(text) == smallSnapshot {
		if !slot.try() {
			return nil, errNoSlot
		}
		var rest []byte
		rest, err = io.ReadAll(io.LimitReader(body, backend.MaxClusterSnapshot+1-smallSnapshot))
		text = append(text, rest...)
	}
	if err != nil {
		return nil, fmt.Errorf("the response of %s is incomplete", address)
	}
	return text, nil
}

// largeSlot is one read's permission to keep a large response in memory.
type largeSlot struct {
	pool chan struct{}
	held bool
}

func (s *largeSlot) try() bool {
	if s.held {
		return true
	}
	select {
	case s.pool <- struct{}{}:
		s.held = true
	default:
	}
	return s.held
}

func (s *largeSlot) wait(ctx context.Context) bool {
	select {
	case s.pool <- struct{}{}:
		s.held = true
	case <-ctx.Done():
	}
	return s.held
}

func (s *largeSlot) release() {
	if s.held {
		<-s.pool
	}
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
			row.Fault, row.LastAnswer = cmp.Or(c.delay, c.fault), c.at
		case now.Sub(c.at) > fleetStale:
			row.Fault, row.LastAnswer = cmp.Or(c.delay, "no recent answer"), c.at
		default:
			row.Summary = c.summary
		}
		rows = append(rows, row)
	}
	return rows, f.fault
}
