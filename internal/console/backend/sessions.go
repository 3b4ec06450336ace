package backend

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/base/routerid"
	"srr/internal/identity/login"
)

// SessionsPath is where nodes replicate login sessions and their ends to each other (package login).
const SessionsPath = "/api/v1/sessions"

// sessionBatch is the body of one request to SessionsPath.
type sessionBatch struct {
	Sessions []login.SharedSession `json:"sessions,omitempty"`
	Ended    []login.Ended         `json:"ended,omitempty"`
}

// Limits of one request. A session has up to five certificates.
const (
	maxBatchBytes    = 64 << 10
	sessionsPerBatch = 5
	endedPerBatch    = 500
)

// SessionsState increases with each change of Sessions. It is 0 before the first login.
func (s *Server) SessionsState() uint64 { return s.opt.Sessions.Changes() }

// Sessions returns the request bodies that replicate the sessions to a node.
func (s *Server) Sessions(node routerid.ID) (parts [][]byte) {
	sessions, ended := s.opt.Sessions.Export(time.Now(), node.String())
	for part := range slices.Chunk(sessions, sessionsPerBatch) {
		parts = append(parts, encode(sessionBatch{Sessions: part}))
	}
	for part := range slices.Chunk(ended, endedPerBatch) {
		parts = append(parts, encode(sessionBatch{Ended: part}))
	}
	return parts
}

func encode(t sessionBatch) []byte {
	b, _ := json.Marshal(t) // cannot fail for these types
	return b
}

// importSessions imports another node's sessions. They stay valid only as long as that node's certificate and that of the
// token's issuer.
func (s *Server) importSessions(w http.ResponseWriter, r *http.Request) {
	var in sessionBatch
	err := apiserver.ReadJSON(maxBatchBytes, w, r, &in)
	node, _ := s.opt.Identity.Node(*r.TLS) // checked by forNodes
	by := *r.TLS
	s.opt.Sessions.ImportEnded(time.Now(), in.Ended)
	for i := range in.Sessions {
		t := &in.Sessions[i]
		t.By, t.From = api.Visible(t.By), api.Truncate(api.Visible(t.From), 64)
		err = errors.Join(err, s.opt.Sessions.Import(time.Now(), node, t, func() bool {
			_, ok := s.opt.Identity.Node(by)
			return ok && s.mayGrant(t.Maker)
		}))
	}
	if err != nil {
		err = &api.Error{Kind: api.KindInvalid, Text: api.Truncate(err.Error(), 300)}
	}
	s.opt.API.Respond(w, r, struct{}{}, err)
}

// ReceiveSessions answers POST SessionsPath on the peer port, where nodes with peers send their sessions.
func (s *Server) ReceiveSessions(w http.ResponseWriter, r *http.Request) {
	s.forNodes(http.HandlerFunc(s.importSessions))(w, r)
}
