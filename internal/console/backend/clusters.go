package backend

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/api/contexts"
	"srr/internal/base/tlsalert"
)

// The page of other clusters divides its work by trust. srrd holds the viewers' keys, and connects only to the consoles
// in root's file, only for their snapshots. It does not decode a response: the confined console does.

const (
	// ClusterTimeout bounds one request to another cluster's console.
	ClusterTimeout = 5 * time.Second
	// ClusterFilesTimeout bounds the wait for the clusters file, or for the certificates before that request.
	ClusterFilesTimeout = 2 * time.Second
	// maxFileReads bounds the threads that read and verify these files.
	maxFileReads = 8
	// MaxClusterSnapshot bounds its response, in bytes.
	MaxClusterSnapshot = 8 << 20
)

// ClusterList is what the console learns of the clusters file.
type ClusterList struct {
	Clusters []ListedCluster `json:"clusters"`
	Fault    string          `json:"fault,omitempty"` // why the file is unusable; Clusters is then its last valid content
}

// ListedCluster is another cluster with the addresses of its consoles.
type ListedCluster struct {
	Name     string   `json:"name"`
	Consoles []string `json:"consoles"`
}

// otherClusters is the state of these routes.
type otherClusters struct {
	listed  atomic.Pointer[[]contexts.Cluster]
	reading atomic.Int32 // requests in progress

	mu      sync.Mutex
	slots   chan struct{}   // semaphore for file reads
	pending map[string]bool // what is being read
}

// readFiles runs read in one of a few slots, and fails as busy after ClusterFilesTimeout. A read from a hung disk cannot
// be cancelled and keeps its slot. It is therefore not repeated until it ends, or it would take all of them.
func readFiles[T any](ctx context.Context, o *otherClusters, what string, read func() (T, error)) (T, error) {
	var none T
	busy := &api.Error{Kind: api.KindBusy, Text: fmt.Sprintf("cannot read %s within %s; check the disk", what, ClusterFilesTimeout)}
	if !o.begin(what) {
		return none, busy
	}
	ctx, cancel := context.WithTimeout(ctx, ClusterFilesTimeout)
	defer cancel()
	select {
	case o.slots <- struct{}{}:
	case <-ctx.Done():
		o.end(what)
		return none, busy
	}
	var value T
	done := make(chan error, 1)
	go func() {
		var err error
		value, err = read()
		<-o.slots
		o.end(what)
		done <- err
	}()
	select {
	case err := <-done:
		return value, err
	case <-ctx.Done():
		return none, busy
	}
}

// begin marks a read as pending, and reports false if it already is.
func (o *otherClusters) begin(what string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.slots == nil {
		o.slots = make(chan struct{}, maxFileReads)
		o.pending = map[string]bool{}
	}
	if o.pending[what] {
		return false
	}
	o.pending[what] = true
	return true
}

func (o *otherClusters) end(what string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.pending, what)
}

func (o *otherClusters) all() []contexts.Cluster {
	if all := o.listed.Load(); all != nil {
		return *all
	}
	return nil
}

// listClusters reads the file again, so that changes need no reload.
func (s *Server) listClusters(r *http.Request) (any, error) {
	var list ClusterList
	if s.opt.Clusters == "" {
		return list, nil
	}
	read := func() ([]contexts.Cluster, error) { return contexts.Read(s.opt.Clusters) }
	if all, err := readFiles(r.Context(), &s.others, s.opt.Clusters, read); err != nil {
		list.Fault = err.Error()
	} else {
		s.others.listed.Store(&all)
	}
	for _, c := range s.others.all() {
		list.Clusters = append(list.Clusters, ListedCluster{c.Name, c.Consoles})
	}
	return list, nil
}

// relaySnapshot passes on the snapshot of one console of a listed cluster.
func (s *Server) relaySnapshot(w http.ResponseWriter, r *http.Request) {
	defer s.others.reading.Add(-1)
	if s.others.reading.Add(1) > 2*contexts.MaxClusters {
		s.opt.API.Respond(w, r, nil, &api.Error{Kind: api.KindBusy, Text: "too many requests to other clusters at once"})
		return
	}
	fail := func(err error) {
		if _, busy := errors.AsType[*api.Error](err); !busy {
			err = &api.Error{Kind: api.KindUnreachable, Text: api.Truncate(err.Error(), 600)}
		}
		s.opt.API.Respond(w, r, nil, err)
	}
	address := r.URL.Query().Get("console")
	cluster, listed := s.others.find(r.URL.Query().Get("cluster"), address)
	if !listed {
		fail(errors.New("the clusters file does not list this console"))
		return
	}
	read := func() (*tls.Config, error) { return viewerTLS(cluster, address) }
	config, err := readFiles(r.Context(), &s.others, "the certificates of "+cluster.Name, read)
	if err != nil {
		fail(err)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), ClusterTimeout)
	defer cancel()
	body, err := openSnapshot(ctx, cluster, address, config)
	if err != nil {
		fail(err)
		return
	}
	defer body.Close()
	if _, err := io.Copy(w, io.LimitReader(body, MaxClusterSnapshot+1)); err != nil {
		panic(http.ErrAbortHandler) // or a truncated response would look complete
	}
}

// find returns a listed cluster, if address is one of its consoles.
func (o *otherClusters) find(name, address string) (contexts.Cluster, bool) {
	for _, c := range o.all() {
		if c.Name == name && slices.Contains(c.Consoles, address) {
			return c, true
		}
	}
	return contexts.Cluster{}, false
}

// viewerTLS reads and verifies the certificates for a console.
func viewerTLS(cluster contexts.Cluster, address string) (*tls.Config, error) {
	now := time.Now()
	user, err := cluster.Read(now)
	if err != nil {
		return nil, err
	}
	if err := user.CheckViewer(now); err != nil {
		return nil, err
	}
	return user.TLS(contexts.Host(address))
}

func openSnapshot(ctx context.Context, cluster contexts.Cluster, address string, config *tls.Config) (io.ReadCloser, error) {
	to := url.URL{Scheme: "https", Host: address, Path: "/" + api.Version + "/snapshot"}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, to.String(), nil)
	if err != nil {
		return nil, err
	}
	// A new connection proves that srrd runs there, since it signs the handshake, but not that its event loop does. With
	// a blocked loop the console goes on serving its last snapshot, which the reader detects because it does not change.
	resp, err := tlsalert.On(&http.Transport{
		TLSClientConfig: config, TLSHandshakeTimeout: ClusterTimeout, DialContext: (&net.Dialer{Timeout: ClusterTimeout}).DialContext,
		DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: maxForwardedHead,
	}).RoundTrip(request)
	if _, refused := errors.AsType[*tlsalert.Refused](err); refused {
		return nil, fmt.Errorf("%s does not accept %s: it has expired or was revoked", address, cluster.Cert)
	}
	if err != nil && ctx.Err() != nil {
		return nil, fmt.Errorf("%s does not answer within %s", address, ClusterTimeout)
	}
	if err != nil {
		return nil, &client.NoConsole{Address: address, Cause: err}
	}
	if resp.StatusCode != http.StatusOK {
		resp.Body.Close()
		return nil, fmt.Errorf("%s answered with status %d (%s)", address, resp.StatusCode, http.StatusText(resp.StatusCode))
	}
	return resp.Body, nil
}
