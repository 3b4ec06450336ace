package console

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/base/tlsalert"
	"srr/internal/contexts"
)

// The page of other clusters divides its work by trust. srrd holds the viewers' keys, and connects only to the consoles
// in root's file, only for their snapshots. It does not decode a response: the confined console does.

const (
	// ClusterTimeout bounds one request to another cluster's console.
	ClusterTimeout = 5 * time.Second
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
}

func (o *otherClusters) all() []contexts.Cluster {
	if all := o.listed.Load(); all != nil {
		return *all
	}
	return nil
}

// listClusters reads the file again, so that changes need no reload.
func (s *Server) listClusters(*http.Request) (any, error) {
	var list ClusterList
	if s.opt.Clusters == "" {
		return list, nil
	}
	if all, err := contexts.Read(s.opt.Clusters); err != nil {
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
	ctx, cancel := context.WithTimeout(r.Context(), ClusterTimeout)
	defer cancel()
	body, err := s.openSnapshot(ctx, r.URL.Query().Get("cluster"), r.URL.Query().Get("console"))
	if err != nil {
		s.opt.API.Respond(w, r, nil, &api.Error{Kind: api.KindUnreachable, Text: api.Truncate(err.Error(), 600)})
		return
	}
	defer body.Close()
	if _, err := io.Copy(w, io.LimitReader(body, MaxClusterSnapshot+1)); err != nil {
		panic(http.ErrAbortHandler) // or a truncated response would look complete
	}
}

func (s *Server) openSnapshot(ctx context.Context, name, address string) (io.ReadCloser, error) {
	all := s.others.all()
	i := slices.IndexFunc(all, func(c contexts.Cluster) bool { return c.Name == name && slices.Contains(c.Consoles, address) })
	if i < 0 {
		return nil, errors.New("the clusters file does not list this console")
	}
	now := time.Now()
	user, err := all[i].Read(now)
	if err != nil {
		return nil, err
	}
	if err := user.CheckViewer(now); err != nil {
		return nil, err
	}
	config, err := user.TLS(contexts.Host(address))
	if err != nil {
		return nil, err
	}
	to := url.URL{Scheme: "https", Host: address, Path: "/" + api.Version + "/snapshot"}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, to.String(), nil)
	if err != nil {
		return nil, err
	}
	// A new connection proves that srrd is alive there, since it signs the handshake. On an old one, the console of a
	// hung srrd would go on serving its last snapshot.
	resp, err := tlsalert.On(&http.Transport{
		TLSClientConfig: config, TLSHandshakeTimeout: ClusterTimeout, DialContext: (&net.Dialer{Timeout: ClusterTimeout}).DialContext,
		DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: maxForwardedHead,
	}).RoundTrip(request)
	if _, refused := errors.AsType[*tlsalert.Refused](err); refused {
		return nil, fmt.Errorf("%s does not accept %s: it has expired or was revoked", address, all[i].Cert)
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
