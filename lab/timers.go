package lab

import (
	"fmt"
	"time"
)

// Timers is a set of timers that all routers and hosts of a lab use.
type Timers struct {
	Name string
	// Default leaves everything as FRR has it: hello 10 s, dead 40 s.
	Default bool
	// Dead is OSPF's dead interval, with a hello each second. 0: one second with ten hellos, or FRR's default.
	Dead time.Duration
	// BFD is the BFD interval, with a multiplier of three. 0: no BFD.
	BFD time.Duration
	// NoQueue lets zebra work at once ("zebra work-queue 0").
	NoQueue bool
	// Detect is the longest time until a neighbor is found dead.
	Detect time.Duration
}

// AllTimers are the sets to choose from, from slow to fast.
var AllTimers = []Timers{
	{Name: "default", Default: true, Detect: 40 * time.Second},
	{Name: "hello", Detect: time.Second},
	{Name: "bfd50", BFD: 50 * time.Millisecond, Detect: 150 * time.Millisecond},
	{Name: "bfd20", BFD: 20 * time.Millisecond, NoQueue: true, Detect: 60 * time.Millisecond},
}

// emulated is for machines with emulated CPUs, which may stall for a second or two.
var emulated = Timers{Name: "emulated", Dead: 5 * time.Second, Detect: 5 * time.Second}

// gentle is for tests that need BFD and share the machine with other labs. FRR spins before each timer, so bfd20 takes a
// whole CPU at real-time priority.
var gentle = Timers{Name: "bfd200", BFD: 200 * time.Millisecond, NoQueue: true, Detect: 600 * time.Millisecond}

// FindTimers finds a set by name.
func FindTimers(name string) (Timers, error) {
	for _, t := range append([]Timers{emulated, gentle}, AllTimers...) {
		if t.Name == name {
			return t, nil
		}
	}
	return Timers{}, fmt.Errorf("find timers %q: not one of default, hello, bfd200, bfd50, bfd20, emulated", name)
}
