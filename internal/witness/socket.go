package witness

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/base/sockets"
	"srr/internal/base/version"
	"srr/internal/lease"
	"srr/internal/lease/votes"
	"srr/internal/status/diagnosis"
	"srr/internal/transport"
)

// probeTimeout is how long voters have to answer a probe.
const probeTimeout = 2 * time.Second

// Quorum probes all voters of a set and returns their status for display.
func Quorum(ctx context.Context, node string, own votes.Voter, network sockets.Dialer, id votes.Identity, links transport.Links, set lease.Set) api.Quorum {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	set, seen := votes.Probe(ctx, node, own, network, id, links, set)
	q := api.Quorum{Node: node, Set: set.Version, Voters: []api.Voter{}}
	for _, s := range seen {
		v := api.Voter{Name: s.Node, Address: s.Address.String(), Self: s.Node == node}
		if s.Err != nil {
			v.Fault = s.Err.Error()
		} else {
			v.RoundTripSeconds = s.RoundTrip.Seconds()
			v.NoteWriteFault(s.WriteFault)
		}
		q.Voters = append(q.Voters, v)
	}
	q.Reached = q.Responding() > len(q.Voters)/2
	diagnosis.AssessLoss(&q)
	return q
}

// noteUnbound shows a witness that cannot listen as a voter that does not count.
func noteUnbound(q *api.Quorum, fault string) {
	for i := range q.Voters {
		if v := &q.Voters[i]; v.Self && fault != "" {
			v.Fault, v.Unwritable, v.RoundTripSeconds, v.Stops = fault, false, 0, nil
		}
	}
	q.Reached = q.Responding() > len(q.Voters)/2
	diagnosis.AssessLoss(q)
}

// serve answers srrctl: the quorum status, and to any other request an error that says this node is a witness.
func (w *witness) serve(ctx context.Context, l net.Listener) error {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /"+api.Version+"/quorum", func(out http.ResponseWriter, r *http.Request) {
		q := Quorum(r.Context(), w.config.Name, w.voter, w.platform.Sockets, w.identity, w.links, w.voter.Set())
		q.Witness, q.Alarms = true, w.alarms(time.Now())
		q.Software = version.Version()
		noteUnbound(&q, w.voter.Binding().Fault)
		writeJSON(out, http.StatusOK, q)
	})
	mux.HandleFunc("POST /"+api.Version+"/quorum", func(out http.ResponseWriter, _ *http.Request) {
		writeJSON(out, http.StatusNotFound, api.ErrorBody{Error: api.Error{
			Kind: api.KindNotFound,
			Text: "node " + w.config.Name + " is a witness and cannot change the voters: run the command on a server, which is any node with a router-id",
		}})
	})
	mux.HandleFunc("/", func(out http.ResponseWriter, _ *http.Request) {
		text := "node " + w.config.Name + " is a witness: it only votes and has no information about services; query another node" +
			", and before a reboot run srrctl drain " + w.config.Name + " --for-reboot there"
		if alarms := w.alarms(time.Now()); len(alarms) > 0 {
			text += ". It has an alarm, see srrctl quorum: " + alarms[0].Text
		}
		writeJSON(out, http.StatusNotFound, api.ErrorBody{Error: api.Error{Kind: api.KindNotFound, Text: text}})
	})
	s := &http.Server{Handler: mux, ReadTimeout: 10 * time.Second, WriteTimeout: time.Minute, IdleTimeout: time.Minute, MaxHeaderBytes: 16 << 10}
	return apiserver.ServeUntil(ctx, s, "the API", func() error { return s.Serve(l) })
}

func writeJSON(w http.ResponseWriter, status int, what any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(what) // an error means that the client is gone
}
