// Package routed tests OSPF clusters with peer links and FRR's default timers, by random faults and commands that a
// client judges. Run it with `make lab-routed`.
package routed
