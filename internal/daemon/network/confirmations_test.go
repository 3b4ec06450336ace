package network

import (
	"testing"
	"time"

	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

func seen(i medium.Instance) medium.Seen {
	i.Service = "web"
	return medium.Seen{Record: medium.Record{Author: 2, Instance: &i}}
}

func TestWhatIsAConfirmation(t *testing.T) {
	ping, both := medium.Probes{Ping: 1}, medium.Probes{Ping: 1, Check: 1}
	probed := func(r medium.ProbeResults) medium.Seen { return seen(medium.Instance{ProbeResults: r}) }
	success := medium.ProbeResults{Claim: 1, Answered: ping, Proven: ping}
	unprobed, responds := probed(medium.ProbeResults{}), probed(success)
	silent := probed(medium.ProbeResults{Claim: 1, Silent: ping, Proven: ping})
	restarted := probed(success)
	restarted.Record.Version.Incarnation++
	for name, c := range map[string]struct {
		events []medium.Event
		want   bool
	}{
		"the first success":      {[]medium.Event{unprobed, responds}, true},
		"the medium is up since": {[]medium.Event{unprobed, medium.Up{}, responds}, true},
		"after a local check":    {[]medium.Event{unprobed, seen(medium.Instance{ProbeResults: success, CheckedAt: time.Unix(1, 0)})}, true},
		"on a new holder":        {[]medium.Event{responds, probed(medium.ProbeResults{Claim: 2, Answered: ping, Proven: ping})}, true},
		"the first record":       {[]medium.Event{responds}, false},
		"a failure":              {[]medium.Event{responds, silent}, false},
		"the end of an outage":   {[]medium.Event{silent, responds}, false},
		"a withdrawn success":    {[]medium.Event{probed(medium.ProbeResults{Claim: 1, Answered: both, Proven: ping}), responds}, false},
		"the end of a rival":     {[]medium.Event{probed(medium.ProbeResults{Rival: 9}), responds}, false},
		"with another state":     {[]medium.Event{unprobed, seen(medium.Instance{ProbeResults: success, State: service.Started})}, false},
		"after a restart":        {[]medium.Event{unprobed, restarted}, false},
		"after its withdrawal":   {[]medium.Event{unprobed, medium.Gone{Key: unprobed.Record.Key()}, responds}, false},
		"after a lost medium":    {[]medium.Event{unprobed, medium.Down{}, responds}, false},
	} {
		var records instanceRecords
		got := false
		for _, e := range c.events {
			got = records.isConfirmation(e)
		}
		if got != c.want {
			t.Errorf("%s: a confirmation: %t, want %t", name, got, c.want)
		}
	}
}

// TestFirstRoundRecomputesRarely: each second brings confirmations, and with them a new output.
func TestFirstRoundRecomputesRarely(t *testing.T) {
	const seconds = 50
	for services, want := range map[int]int{10: seconds, 1000: 5} {
		var r remoteRoutes
		got := 0
		for second := range seconds {
			now := time.Duration(second+1) * time.Second
			is := inputVersions{output: uint64(second + 1)}
			r.confirmed = true
			if r.isDue(now, is, services) {
				r = remoteRoutes{inputs: is, at: now}
				got++
			}
		}
		if got != want {
			t.Errorf("%d services: recomputed %d times in %d s, want %d", services, got, seconds, want)
		}
	}
}

func TestConfirmationsDelayNoOtherRecord(t *testing.T) {
	n := &Network{opt: Options{Confirmed: func() {}}}
	observe := func(i medium.Instance) (others int, isDue bool) {
		n.remote.inputs.medium = n.remote.mediumEvents
		others = len(n.Observe([]node.Input{node.Medium{Event: seen(i)}}))
		return others, n.remote.isDue(time.Second, inputVersions{medium: n.remote.mediumEvents}, 1000)
	}
	observe(medium.Instance{})
	confirmed := medium.Instance{ProbeResults: medium.ProbeResults{Proven: medium.Probes{Ping: 1}}}
	if others, isDue := observe(confirmed); others != 0 || isDue {
		t.Errorf("a confirmation: %d events are passed on, recomputed: %t; want neither", others, isDue)
	}
	confirmed.State = service.Started
	if others, isDue := observe(confirmed); others != 1 || !isDue {
		t.Errorf("a new state: %d events are passed on, recomputed: %t; want both", others, isDue)
	}
}
