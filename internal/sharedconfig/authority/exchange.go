package authority

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/transport/members"
)

// The routes of the peer port. Each is followed by the ca.ID of an accepted CA.
const (
	keyPath      = "/api/v1/ca/key/"      // GET: the private key in PKCS #8
	registerPath = "/api/v1/ca/register/" // POST: a register, answered by another
)

// maxBody holds about 40,000 certificates.
const maxBody = 32 << 20

// register is one side of a merge. A request offers certificates, and the response has all of the server's unless the
// digests are equal.
type register struct {
	Digest       []byte   `json:"digest"`
	Certificates [][]byte `json:"certificates,omitempty"` // DER
}

// merge adds certificates to the register of the CA in a directory, and returns all of it, sorted.
func merge(dir string, certificates [][]byte) (all register, _ error) {
	c, err := ca.Open(dir)
	if err != nil {
		return all, err
	}
	defer c.Close()
	if err := c.Merge(certificates); err != nil {
		return all, err
	}
	for _, e := range c.Issued() {
		if e.DER != nil {
			all.Certificates = append(all.Certificates, e.DER)
		}
	}
	slices.SortFunc(all.Certificates, bytes.Compare)
	digest := sha256.Sum256(bytes.Join(all.Certificates, nil))
	all.Digest = digest[:]
	return all, nil
}

// Register adds the routes of the peer port. They must not be reachable through a console, which could claim to
// have seen any node's certificate.
func (r *Replicator) Register(mux *http.ServeMux) {
	mux.HandleFunc("GET "+keyPath+"{ca}", r.forServers(r.serveKey))
	mux.HandleFunc("POST "+registerPath+"{ca}", r.forServers(serveRegister))
}

// forServers authorizes a request, and passes on the directory of the CA that it names.
func (r *Replicator) forServers(serve func(dir string, q *http.Request) ([]byte, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, q *http.Request) {
		// Install writes the pins before the CAs. Read in the opposite order, they are at least as new.
		accepted, _ := installed(r.o.Dir) // without them no CA is found
		if !r.fromServer(q) {
			http.Error(w, "only servers of a shared cluster may use this path", http.StatusForbidden)
			return
		}
		i := slices.IndexFunc(accepted, func(c *x509.Certificate) bool { return ca.ID(c) == q.PathValue("ca") })
		if i < 0 || !usable(dirOf(r.o.Dir, accepted, accepted[i]), accepted[i]) {
			http.Error(w, errAbsent.Error(), http.StatusNotFound)
			return
		}
		body, err := serve(dirOf(r.o.Dir, accepted, accepted[i]), q)
		if err != nil {
			r.o.Log.Debug("cannot answer a request for the CA", "from", q.RemoteAddr, "err", err)
			http.Error(w, "the request has failed", http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/octet-stream")
		_, _ = w.Write(body) // the client retries
	}
}

// fromServer also consults the file of pins, because the store may not have reloaded a removal yet.
func (r *Replicator) fromServer(q *http.Request) bool {
	if q.TLS == nil || !r.shared() {
		return false
	}
	if _, ok := r.o.Identity.Node(*q.TLS); !ok {
		return false
	}
	leaf := q.TLS.PeerCertificates[0]
	h := r.o.Identity.HolderOf(leaf)
	pins, _ := identity.ReadPins(r.o.Dir) // a damaged file admits nobody
	return pins != nil && pins.Admits(h, leaf)
}

func (r *Replicator) serveKey(dir string, q *http.Request) ([]byte, error) {
	c, err := ca.Open(dir)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if ca.ID(c.Certificate) != q.PathValue("ca") { // a successor has moved in since the authorization
		return nil, errAbsent
	}
	r.o.Log.Info("sent the key of a CA to a server", "node", r.o.Identity.HolderOf(q.TLS.PeerCertificates[0]).Name, "from", q.RemoteAddr)
	return c.ExportKey()
}

func serveRegister(dir string, q *http.Request) ([]byte, error) {
	var theirs register
	if err := json.NewDecoder(io.LimitReader(q.Body, maxBody)).Decode(&theirs); err != nil {
		return nil, err
	}
	ours, err := merge(dir, theirs.Certificates)
	if err != nil {
		return nil, err
	}
	if bytes.Equal(ours.Digest, theirs.Digest) {
		ours.Certificates = nil
	}
	return json.Marshal(ours)
}

var errAbsent = errors.New("the server does not have this CA")

// exchange fetches the missing keys from a server, and merges the registers in both directions.
func (r *Replicator) exchange(ctx context.Context, e members.Endpoint) (failure error) {
	accepted, err := installed(r.o.Dir)
	if err != nil {
		return err
	}
	for i, c := range accepted {
		dir := dirOf(r.o.Dir, accepted, c)
		if !usable(dir, c) {
			if err := r.pullKey(ctx, e, c); err != nil {
				if i == 0 || !errors.Is(err, errAbsent) { // the key of a former CA may be lost for good
					failure = errors.Join(failure, err)
				}
				continue
			}
		}
		// A server without the CA starts its own exchange when it has fetched the key.
		if err := r.mergeWith(ctx, e, c, dir); !errors.Is(err, errAbsent) {
			failure = errors.Join(failure, err)
		}
	}
	return failure
}

func (r *Replicator) pullKey(ctx context.Context, e members.Endpoint, c *x509.Certificate) error {
	key, err := r.request(ctx, e, http.MethodGet, keyPath+ca.ID(c), nil)
	if err != nil {
		return err
	}
	return importKey(r.o.Dir, c, key)
}

func (r *Replicator) mergeWith(ctx context.Context, e members.Endpoint, c *x509.Certificate, dir string) error {
	ours, err := merge(dir, nil)
	if err != nil {
		return err
	}
	theirs, err := r.offer(ctx, e, c, register{Digest: ours.Digest})
	if err != nil || bytes.Equal(ours.Digest, theirs.Digest) {
		return err
	}
	if ours, err = merge(dir, theirs.Certificates); err != nil || bytes.Equal(ours.Digest, theirs.Digest) {
		return err
	}
	ours.Certificates = slices.DeleteFunc(ours.Certificates, func(der []byte) bool {
		_, known := slices.BinarySearchFunc(theirs.Certificates, der, bytes.Compare)
		return known
	})
	_, err = r.offer(ctx, e, c, ours)
	return err
}

func (r *Replicator) offer(ctx context.Context, e members.Endpoint, c *x509.Certificate, ours register) (theirs register, _ error) {
	body, err := json.Marshal(ours)
	if err != nil {
		return theirs, err
	}
	if body, err = r.request(ctx, e, http.MethodPost, registerPath+ca.ID(c), body); err == nil {
		err = json.Unmarshal(body, &theirs)
	}
	return theirs, err
}

func (r *Replicator) request(ctx context.Context, e members.Endpoint, method, path string, body []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	// Unlike e.TLS, this accepts no console certificate.
	response, err := e.Request(ctx, r.o.Network, r.o.Identity.ClientTLSByName(e.Member), method, path, body)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return io.ReadAll(io.LimitReader(response.Body, maxBody))
	case http.StatusNotFound:
		return nil, errAbsent
	}
	return nil, fmt.Errorf("%s %s: status %d", method, path, response.StatusCode)
}
