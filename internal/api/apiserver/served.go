package apiserver

import (
	"net/http"

	"srr/internal/api"
)

// Meter knows for how long services were served. It does not block.
type Meter interface {
	Served() []api.Served
}

// SetMeter lets the server say for how long services were served. To be called before
// Serve.
func (s *Server) SetMeter(m Meter) { s.meter = m }

// Served is what the meter says, by name of the service.
func (s *Server) Served() []api.Served {
	if s.meter == nil {
		return nil
	}
	return s.meter.Served()
}

func (s *Server) served(w http.ResponseWriter, r *http.Request) {
	if _, err := query(r); err != nil {
		s.fail(w, r, err)
		return
	}
	s.respond(w, http.StatusOK, append([]api.Served{}, s.Served()...))
}
