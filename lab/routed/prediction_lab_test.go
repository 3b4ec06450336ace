//go:build lab

package routed

import (
	"encoding/json"
	"slices"
	"time"

	"srr/internal/api"
)

// failoverMargin is what a failover may take beyond the detection: the start of the service, the routers' new routes,
// and the client's next request.
const failoverMargin = 2 * time.Second

// loss is a fault of the holder that must cause a failover.
type loss struct {
	began     time.Time
	predicted map[string]api.Detection // by each standby, just before
	notBefore time.Duration            // the service's dead-after, if the holder's kernel still responds
}

// prepareLoss reads the predictions. The fault must follow at once.
//
// None of the cases in docs/routed.md, "Where the routers' timers still decide", applies then: the cluster has settled,
// the metric has recovered, and no server is a designated router.
func (b *bed) prepareLoss() loss {
	b.awaitRoomToUndercut()
	b.awaitHello()
	predicted := map[string]api.Detection{}
	noticedAt := time.Now().Add(viewWithin)
	for _, node := range b.standbys() {
		predicted[node] = b.predictionOf(node)
		for predicted[node].By != api.ByHeartbeats && time.Now().Before(noticedAt) {
			b.pause(time.Second)
			predicted[node] = b.predictionOf(node)
		}
	}
	return loss{began: time.Now(), predicted: predicted}
}

func (b *bed) predictionOf(node string) api.Detection {
	out := b.ExpectSrrctl(node, 0, "", "show", "web", "-o", "json")
	var web api.Service
	b.Must(json.Unmarshal([]byte(out), &web))
	if web.Detection == nil {
		b.Fatalf("want a prediction from %s:\n%s", node, out)
	}
	return *web.Detection
}

// awaitSuccessor returns the first response of another server. It must arrive as that server has predicted, and before
// the routers have noticed the loss.
func (b *bed) awaitSuccessor(l loss) response {
	lost, err := b.Lab.Topology().Node(b.holder)
	b.Must(err)
	var first response
	b.Eventually("a successor", func() bool {
		responses := b.client.since(l.began)
		i := slices.IndexFunc(responses, func(r response) bool { return r.server != "" && r.server != b.holder })
		if i >= 0 {
			first = responses[i]
		}
		return i >= 0
	})
	took := first.at.Sub(l.began)
	predicted := l.predicted[first.server]
	b.Logf("failover to %s after %.1f s; predicted: %s", first.server, took.Seconds(), &predicted)
	if !b.Lab.HasRoute("cl", lost.RouterID) {
		b.Fatalf("the routers have lost %s, want a failover before that", lost.Name)
	}
	if predicted.By != api.ByHeartbeats {
		b.Fatalf("%s has predicted that %s, want the heartbeats", first.server, &predicted)
	}
	detection := max(time.Duration(predicted.Seconds*float64(time.Second)), l.notBefore)
	if limit := detection + failoverMargin; took > limit {
		b.Fatalf("the failover has taken %.1f s, want at most %.2f s", took.Seconds(), limit.Seconds())
	}
	return first
}
