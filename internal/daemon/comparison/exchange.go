package comparison

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"strconv"
	"time"

	"srr/internal/api"
	"srr/internal/drift"
	"srr/internal/transport/members"
)

const (
	// reportPath is served only on the peer port. The console's process must not see digests.
	reportPath  = "/files/v1/report"
	sendTimeout = 30 * time.Second
	sendRetry   = 10 * time.Second
)

// outgoing is this node's report. It is immutable.
type outgoing struct {
	report
	body    []byte
	version int
}

// prepareReport collects the manifests of this node, and reports whether they have changed.
func (cp *Comparison) prepareReport(s *api.Snapshot) bool {
	all := *cp.scanners.Load()
	self := s.NodeNamed(s.Node)
	before := cmp.Or(cp.outgoing.Load(), &outgoing{})
	if self == nil || len(all)+len(before.Services) == 0 {
		return false
	}
	r := report{Incarnation: self.Incarnation, Services: make(map[string]*drift.Manifest, len(all))}
	for name, scanner := range all {
		r.Services[name] = scanner.Manifest()
	}
	if r.Incarnation == before.Incarnation && maps.Equal(r.Services, before.Services) {
		return false
	}
	body := r.encode()
	cp.outgoing.Store(&outgoing{r, body, before.version + 1})
	// This node compares what the others get: JSON changes a name that is not UTF-8.
	_ = cp.reports.store(cp.host.SinceBoot(), s.Node, body) // a scanner keeps the limits
	return true
}

// send pushes the report when it changes, and to each node that returns or restarts. At rest there is no traffic.
func (cp *Comparison) send(ctx context.Context) {
	members.NewLoop(members.Job{
		Prepare: cp.round, Exchange: cp.push, Retry: sendRetry,
		Log: cp.host.Log, Failure: "cannot send the list of files to a node; retrying",
	}).Run(ctx)
}

func (cp *Comparison) round() (members.Round, bool) {
	s := cp.host.Snapshot()
	round := members.Round{Version: strconv.Itoa(cp.outgoing.Load().version)}
	for _, e := range cp.opt.Directory().On(members.PeerPort).Without(s.Node) {
		if n := s.NodeNamed(e.Member); n != nil && n.State == api.NodeUp {
			e.Incarnation = n.Incarnation
			round.Targets = append(round.Targets, e)
		}
	}
	return round, cp.opt.Identity.HasNodeCertificate()
}

func (cp *Comparison) push(ctx context.Context, e members.Endpoint) error {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	resp, err := e.Request(ctx, cp.host.Sockets, e.TLS(cp.opt.Identity), http.MethodPost, reportPath, cp.outgoing.Load().body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if isOlderVersion := resp.StatusCode == http.StatusNotFound; isOlderVersion || resp.StatusCode == http.StatusOK {
		return nil
	}
	return errors.New("status " + resp.Status)
}

// Register adds the route of the peer port.
func (cp *Comparison) Register(mux *http.ServeMux) { mux.HandleFunc("POST "+reportPath, cp.receive) }

func (cp *Comparison) receive(w http.ResponseWriter, r *http.Request) {
	node, isServer := cp.opt.Identity.Node(*r.TLS)
	if !isServer || node == cp.host.Config().Name {
		http.Error(w, "only the other servers may report files", http.StatusForbidden)
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxReport))
	if err == nil {
		err = cp.reports.store(cp.host.SinceBoot(), node, body)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	cp.changed.raise()
}
