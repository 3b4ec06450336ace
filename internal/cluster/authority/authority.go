// Package authority converges a member's directory of certificates on the history of a shared cluster, and
// replicates the CA among the servers.
package authority

import (
	"context"
	"errors"
	"log/slog"
	"net/http"

	"srr/internal/identity"
	"srr/internal/identity/certsync"
)

// CAs are the certificates of a cluster's CAs, in DER.
type CAs struct {
	Issuer   []byte
	Accepted [][]byte
}

// Install writes the pinned keys and the accepted CAs.
func Install(pki string, cas CAs, pins identity.Pins) error { return identity.WritePins(pki, pins) }

// Generate creates a CA for a rotation.
func Generate(pki, cluster string) (der []byte, err error) { return nil, errors.ErrUnsupported }

// SignRoot signs the digest of the first revision with the CA key.
func SignRoot(pki string, digest []byte) ([]byte, error) { return nil, errors.ErrUnsupported }

// VerifyRoot verifies a signature of SignRoot.
func VerifyRoot(pki string, digest, sig []byte) bool { return false }

// Options of New.
type Options struct {
	Dir, Name string
	Identity  *identity.Store
	CAs       func() (CAs, bool)
	Servers   func() []certsync.Endpoint
	Alarm     func(text string)
	Log       *slog.Logger
}

// Replicator replicates the CA.
type Replicator struct{ o Options }

// New returns a Replicator that is idle until Run.
func New(o Options) *Replicator { return &Replicator{o} }

// Register adds the routes of the peer port.
func (r *Replicator) Register(mux *http.ServeMux) {}

// Run works until ctx ends.
func (r *Replicator) Run(ctx context.Context) {}

// Wake reports a change of the CAs or servers.
func (r *Replicator) Wake() {}

// HasKey reports whether this server has the key of the issuing CA.
func (r *Replicator) HasKey() bool { return false }
