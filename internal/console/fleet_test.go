package console

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/console/backend"
)

// TestFleetFrozenSnapshot: only a change counts, not the other cluster's clock.
func TestFleetFrozenSnapshot(t *testing.T) {
	snap := healthy(shopNow())
	synctest.Test(t, func(t *testing.T) {
		texts := map[string]string{"a:1": snapshotText(t, snap)}
		f, list := answering(texts, "a:1", "b:1")
		for range 10 {
			snap.At = snap.At.Add(-time.Second)
			texts["b:1"] = snapshotText(t, snap)
			if got := f.round(t.Context(), list)["shop"]; got.State() != clusterHealthy {
				t.Fatalf("%s (%s) although b advances", got.State().Word(), got.Fault)
			}
			time.Sleep(fleetEvery)
		}
		if got := f.round(t.Context(), list)["shop"]; got.Address != "b:1" {
			t.Errorf("the frozen console %s is still in use", got.Address)
		}
		time.Sleep(fleetStale)
		if got := f.round(t.Context(), list)["shop"]; got.State() != clusterUnknown || !strings.Contains(got.Fault, "has not changed") {
			t.Errorf("%s (%s) although both are frozen", got.State().Word(), got.Fault)
		}
	})
}

func TestFleetSpreadsReads(t *testing.T) {
	for n, within := range map[int]time.Duration{3: time.Second, 256: fleetSpread} {
		synctest.Test(t, func(t *testing.T) {
			var reads atomic.Int32
			f := newFleet(nil)
			f.open = func(context.Context, string, string) (io.ReadCloser, error) {
				reads.Add(1)
				return nil, io.EOF
			}
			var list backend.ClusterList
			for i := range n {
				list.Clusters = append(list.Clusters, backend.ListedCluster{Name: fmt.Sprint(i), Consoles: []string{"a:1"}})
			}
			f.start(t.Context(), f.due(list))
			synctest.Wait()
			if got := reads.Load(); got != 1 {
				t.Errorf("%d of %d reads begin at once", got, n)
			}
			time.Sleep(within)
			if got := reads.Load(); int(got) != n {
				t.Errorf("%d of %d reads begin within %s", got, n, within)
			}
		})
	}
}

func TestFleetWaitsForSlot(t *testing.T) {
	text := snapshotText(t, healthy(shopNow())) + strings.Repeat(" ", smallSnapshot)
	synctest.Test(t, func(t *testing.T) {
		f, list := answering(map[string]string{"a:1": text}, "a:1", "b:1")
		for range maxLargeReads {
			f.largeReads <- struct{}{}
		}
		time.AfterFunc(2*srrdTimeout, func() { <-f.largeReads })
		if got := f.round(t.Context(), list)["shop"]; got.State() != clusterHealthy {
			t.Errorf("%s (%s)", got.State().Word(), got.Fault)
		}
		if len(f.largeReads) != maxLargeReads-1 {
			t.Errorf("%d slots are taken", len(f.largeReads))
		}
	})
}

func TestFleetKeepsAnswerWhileBusy(t *testing.T) {
	f, list := answering(map[string]string{"a:1": snapshotText(t, healthy(shopNow()))}, "a:1", "b:1")
	f.round(t.Context(), list)
	reads := 0
	f.open = func(context.Context, string, string) (io.ReadCloser, error) {
		reads++
		return nil, &api.Error{Kind: api.KindBusy, Text: "too many requests"}
	}
	if got := f.round(t.Context(), list)["shop"]; got.State() != clusterHealthy || reads != 1 {
		t.Errorf("%s after %d reads", got.State().Word(), reads)
	}
	if rows, _ := f.rows(time.Now().Add(2 * fleetStale)); !strings.Contains(rows[0].Fault, "this node is busy") {
		t.Errorf("the row says %q", rows[0].Fault)
	}
}

// muteSrrd never answers.
type muteSrrd struct{}

func (muteSrrd) RoundTrip(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestFleetListTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(nil)
		go f.follow(t.Context(), client.Over(muteSrrd{}))
		time.Sleep(fleetEvery)
		if _, fault := f.rows(time.Now()); !strings.Contains(fault, "srrd does not answer") {
			t.Errorf("the fault is %q", fault)
		}
	})
}
