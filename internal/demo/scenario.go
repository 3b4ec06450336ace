package demo

import (
	"fmt"
	"time"

	"srr/sim/host"
	"srr/sim/script"
)

// The cluster has a server at each of two sites, and a witness and a client at a third.
//
//	n1 ── r1 ────── r2 ── n2
//	        ╲      ╱
//	witness ── r3 ── client
const (
	witness = "witness"
	client  = "client"
	// disk is the mirrored disk, and routed the service whose route the map shows first.
	disk, routed = "data", "web"
	// firstConsole is the standby, so that the first failover can be watched from beginning to end.
	firstConsole = "n2"
)

var (
	servers  = []string{"n1", "n2"}
	machines = []string{"n1", "n2", witness, "r1", "r2", "r3"}
	links    = []link{{"n1", "r1"}, {"n2", "r2"}, {"r1", "r2"}, {"r1", "r3"}, {"r2", "r3"}, {witness, "r3"}}
)

// link is a cable between two machines.
type link struct{ a, b string }

func (l link) name() string { return l.a + "-" + l.b }

// scenario returns the simulator's script for the cluster. The witness is a host without services.
func scenario() []string {
	lines := []string{
		"timers hello=1s dead=4s bfd=300ms retransmit=1s",
		"router r1 r2 r3 client",
		"host n1 n2 witness checks=all",
		"link uplink client r3",
		"quorum n1 n2 witness",
		"service data resource strict critical group=shop on=n1,n2 pref=n1:200",
		"service db check strict critical group=shop deps=data on=n1,n2 pref=n1:200",
		"service web check on=n1,n2 pref=n1:200",
		"service mail check on=n1,n2 pref=n2:200",
	}
	for _, l := range links {
		lines = append(lines, fmt.Sprintf("link %s %s %s", l.name(), l.a, l.b))
	}
	return append(lines, "boot")
}

// boot builds the cluster and powers it on, with its clocks set to at.
func boot(at time.Time, observe func(*host.Effect)) (*script.World, error) {
	w := script.New(1, observe)
	w.Timers.LSInterval = time.Second
	w.Timers.LSRefresh = 30 * time.Minute // a demo may outlast the LSAs
	for _, line := range scenario() {
		if err := w.Do(line); err != nil {
			return nil, fmt.Errorf("build the simulated cluster: %s: %w", line, err)
		}
	}
	for _, h := range w.Hosts {
		h.SetWall(at.Sub(h.Wall()))
	}
	return w, nil
}
