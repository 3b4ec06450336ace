package services

import (
	"net/netip"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/node"
	"srr/internal/service"
)

// TestStartTiming: the phases of a start are measured for every kind of service.
func TestStartTiming(t *testing.T) {
	const ms = time.Millisecond
	state := func(at time.Duration, to service.State) node.Event {
		return node.Event{Kind: node.EventState, Subject: "web", To: to, At: node.Now{Boot: at}}
	}
	lost := node.Event{Kind: node.EventPeer, Subject: "10.0.0.1", Peer: node.PeerLost, At: node.Now{Boot: time.Second}}
	address := []netip.Addr{netip.MustParseAddr("192.0.2.1")}
	// whose returns a snapshot in which web runs on the given node; 0: nowhere.
	whose := func(id routerid.ID) *api.Snapshot {
		web := api.Service{Name: "web", Instances: []api.Instance{{RouterID: 0x0a000001, State: "active/stopped"}, {RouterID: 0x0a000003, State: "active/stopped"}}}
		if i := web.On(id); i != nil {
			i.State, i.Hold = "active/started", api.Held
		}
		return &api.Snapshot{Medium: api.Medium{State: api.MediumUp}, Gate: api.Gate{State: api.GateOpen}, Services: []api.Service{web}}
	}
	type at struct {
		at time.Duration
		progress
	}
	for name, c := range map[string]struct {
		holder  routerid.ID
		events  []node.Event
		service config.Service
		seen    []at
		want    string
	}{
		"after a loss": {
			0x0a000001,
			[]node.Event{lost, state(1050*ms, service.Starting), state(1400*ms, service.Started)},
			config.Service{Spec: service.Spec{Addresses: address, Checking: service.Checking{HasCheck: true}}},
			[]at{{1100 * ms, progress{called: true}}, {1300 * ms, progress{called: true}}, {1500 * ms, progress{answers: true}}, {1503 * ms, progress{answers: true, announced: true}}},
			"50ms to decide after the loss of 10.0.0.1, 50ms until it could start, 300ms to start, 100ms until the first answer, 3ms until it was announced; 503ms in all",
		},
		"an address": {
			0,
			[]node.Event{state(2*time.Second, service.Starting), state(2010*ms, service.Started)},
			config.Service{Spec: service.Spec{Addresses: address}},
			[]at{{2005 * ms, progress{}}, {2011 * ms, progress{announced: true}}},
			"10ms until it could start, 1ms until it was announced; 11ms in all",
		},
		"moved after the loss of a node that did not run it": {
			0x0a000003,
			[]node.Event{lost, state(8*time.Second, service.Starting), state(8010*time.Millisecond, service.Started)},
			config.Service{Spec: service.Spec{Addresses: address}},
			[]at{{8005 * ms, progress{}}, {8011 * ms, progress{announced: true}}},
			"10ms until it could start, 1ms until it was announced; 11ms in all",
		},
		"started after the loss of a node that had stopped it": {
			0,
			[]node.Event{lost, state(time.Minute, service.Starting), state(61*time.Second, service.Started)},
			config.Service{},
			[]at{{60500 * ms, progress{called: true}}, {61 * time.Second, progress{}}},
			"500ms until it could start, 500ms to start; 1s in all",
		},
	} {
		var l startTiming
		l.observeHolders(whose(0x0a000001))
		l.observeHolders(whose(c.holder))
		over := ""
		events := c.events
		for _, s := range c.seen {
			for len(events) > 0 && events[0].At.Boot <= s.at {
				l.observeEvent(events[0])
				events = events[1:]
			}
			if over != "" {
				t.Errorf("%s: over too early: %s", name, over)
			}
			if o := l.open["web"]; o.update(s.at, &c.service, s.progress) {
				over = o.String()
			}
		}
		if over != c.want {
			t.Errorf("%s: %q, want %q", name, over, c.want)
		}
		l.observeEvent(state(time.Hour, service.Stopping))
		if len(l.open) != 0 {
			t.Errorf("%s: %v stays", name, l.open)
		}
	}
}
