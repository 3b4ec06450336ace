package peers

import "srr/internal/transport"

// newServer returns the server of the peer port, with the routes for certificates.
func (m *Medium) newServer() *transport.Server {
	s := transport.NewServer("peers", m.Network, m.Identity, m.Log)
	s.Guests = m.Guests
	if m.PKIHandler != nil {
		s.HandleHTTP(transport.Node|transport.Guest, m.PKIHandler)
	}
	return s
}
