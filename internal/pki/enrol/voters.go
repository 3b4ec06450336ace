package enrol

import (
	"log/slog"
	"net/http"
	"path/filepath"

	"srr/internal/identity"
)

// ForVoters serves the exchange of CRLs and, on the CA host, renewals on the vote port. dir is the member's
// directory of certificates.
func ForVoters(s *identity.Store, dir string, log *slog.Logger) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc(identity.CRLPath, s.ServeCRLs)
	mux.HandleFunc("POST "+identity.CRLPath, s.ReceiveCRLs)
	mux.Handle(identity.RenewPath, &Renewer{Dir: filepath.Join(dir, identity.DirCA), Node: s.Member, Log: log})
	return mux
}
