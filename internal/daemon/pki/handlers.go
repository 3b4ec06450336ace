package pki

import (
	"context"
	"net/http"
	"path/filepath"

	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/enrol"
)

// Handlers serve the PKI requests of other nodes, on the peer port and through the console.
type Handlers struct {
	Enrol       *enrol.Handler
	Renew       *enrol.Renewer
	Certify     *enrol.ConsoleIssuer
	ServeCRLs   http.HandlerFunc
	ReceiveCRLs http.HandlerFunc // only for a client that is authenticated as a node
}

// Handlers returns a new set.
func (p *PKI) Handlers() Handlers {
	dir, log := filepath.Join(p.host.Config().Paths.PKI, identity.DirCA), p.host.Log
	return Handlers{
		Enrol:     &enrol.Handler{Dir: dir, Log: log, Admit: p.admitMember, OSPF: !p.host.Config().Direct},
		Renew:     &enrol.Renewer{Dir: dir, Node: p.store.Node, Log: log},
		Certify:   &enrol.ConsoleIssuer{Dir: dir, Node: p.store.Node, Log: log},
		ServeCRLs: p.store.ServeCRLs,
		ReceiveCRLs: func(w http.ResponseWriter, r *http.Request) {
			name, _ := p.store.Node(*r.TLS)
			p.syncer.Receive(w, r, name)
		},
	}
}

// Register adds the routes of the peer port.
func (p *PKI) Register(mux *http.ServeMux) {
	h := p.Handlers()
	mux.Handle(enrol.Path, h.Enrol)
	mux.Handle(identity.RenewPath, h.Renew)
	mux.Handle(identity.ConsolePath, h.Certify)
	mux.Handle("GET "+identity.CRLPath, h.ServeCRLs)
	mux.HandleFunc("POST "+identity.CRLPath, func(w http.ResponseWriter, r *http.Request) {
		if _, node := p.store.Node(*r.TLS); node {
			h.ReceiveCRLs(w, r)
		}
	})
}

// SetAdmit sets enrol.Handler.Admit for all Handlers, past and future. It must be called before they serve.
func (p *PKI) SetAdmit(admit enrol.Admit) { p.admit = admit }

func (p *PKI) admitMember(ctx context.Context, n ca.Node, pin identity.Pin) ([]byte, error) {
	if p.admit == nil {
		return nil, nil
	}
	return p.admit(ctx, n, pin)
}
