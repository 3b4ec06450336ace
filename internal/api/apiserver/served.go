package apiserver

import (
	"net/http"

	"srr/internal/api"
)

// Meter reports the availability of services. It does not block.
type Meter interface {
	Served() []api.Served
	Periods(service string) []api.Period
}

// SetMeter enables availability reports. Call it before Serve.
func (s *Server) SetMeter(m Meter) { s.meter = m }

// Served returns the availability of each service, sorted by name, or nil without a Meter.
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

func (s *Server) periods(w http.ResponseWriter, r *http.Request) {
	q, err := query(r, "service")
	if err == nil && q.Get("service") == "" {
		err = invalidf("the parameter service is missing")
	}
	if err != nil {
		s.fail(w, r, err)
		return
	}
	out := []api.Period{}
	if s.meter != nil {
		out = append(out, s.meter.Periods(q.Get("service"))...)
	}
	s.respond(w, http.StatusOK, out)
}
