// Package agents tests the resource agents that Debian ships, with their real programs, through
// real srrd. `make lab-agents` installs them and runs it.
package agents
