package quorum

import (
	"crypto/sha256"

	"srr/internal/config"
	"srr/internal/node"
	"srr/internal/service"
)

// agentDigests identifies strict services by what they run. An agent that several services of the file
// share identifies none of them. Neither does that of a plain address.
func agentDigests(services []config.Service) node.Agents {
	digests, users := make(map[string][8]byte, len(services)), map[[8]byte]int{}
	for i := range services {
		s := &services[i]
		sum := sha256.Sum256([]byte(s.Agent.String() + "\x00" + s.Agent.Mirror.Device))
		digests[s.Name] = [8]byte(sum[:])
		users[digests[s.Name]]++
	}
	strict := config.StrictUnits(services)
	for i := range services {
		s := &services[i]
		if !strict[s.Unit()] || !s.Primitives[service.Start] || users[digests[s.Name]] > 1 {
			digests[s.Name] = [8]byte{}
		}
	}
	return node.Agents{Digests: digests}
}

// IdentifyAgents lets the core recognize a renamed strict service by its agent. The services are those of the
// configuration file, including changes that are still pending. It is called in the loop.
func (q *Quorum) IdentifyAgents(services []config.Service) {
	q.inFile = services
	if q.leases() != nil {
		q.host.Step(agentDigests(services))
	}
}
