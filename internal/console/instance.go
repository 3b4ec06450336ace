package console

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/api/command"
)

// instanceData is one service on one node.
type instanceData struct {
	instanceView
	Service *api.Service
	Node    *api.Node
	Here    bool // of the node that answers
	Group   *groupMark
	Disk    *diskView
	Machine machine
	Verbs   []verbLink
	Explain *api.Explain
	Outputs []api.Output
	Checks  []api.CheckRun
	Events  []api.Event
	Status  *api.Output // from a one-time call
	Live    *liveStatus // polled while the page has watchers
	CanAsk  bool        // its node is this one, or has a reachable console
	Asked   bool        // another node was asked
	Trouble string      // why it did not answer
	Edit    bool        // this user may change its configuration here
}

// recentEvents is how many events of a service its page shows.
const recentEvents = 12

func (s *Server) instance(v *visit) (page, error) {
	svc, err := v.snap.FindService(v.r.PathValue("service"))
	if err != nil {
		return page{}, err
	}
	n, err := v.snap.FindNode(v.r.PathValue("node"))
	if err != nil {
		return page{}, err
	}
	inst := svc.On(n.RouterID)
	if inst == nil {
		return page{}, errNoPage
	}
	d := instanceData{
		instanceView: viewOf(svc, inst), Disk: diskOf(v, svc),
		Service: svc, Node: n, Here: n.Self, Machine: machineOf(inst.State), CanAsk: isQueryable(n),
		Edit: (svc.OwnFile || svc.Shared) && s.mayEdit(v),
	}
	d.Group = groupMarks(&v.snap)[svc.Group]
	d.Verbs = offered(v, command.ForInstance, command.Target{Service: svc, Instance: inst, Node: n})
	live := onChange
	if d.CanAsk {
		live = everySecond // for the output of `status`
	}
	if err := s.fillInstance(v, &d); err != nil {
		return page{}, err
	}
	if d.Status != nil || d.Asked {
		live = still
	}
	return page{Title: svc.Name + " on " + n.Title(), Name: "instance", Data: d, Live: live, Help: "instance"}, nil
}

// fillInstance requests the data that snapshots lack. Data that only another node has is no error.
func (s *Server) fillInstance(v *visit, d *instanceData) (err error) {
	d.Explain, err = s.explain(v, d.Service)
	if err != nil {
		return err
	}
	asked := v.r.URL.Query().Get("status") != ""
	if !asked {
		bearer := v.bearer
		if v.r.TLS != nil { // a browser's request, not a live re-render
			bearer = bearerOf(v.r)
		}
		d.Live = s.statuses.last(keyOfStatus(d.Service.Name, d.Node, bearer), time.Now())
	}
	if !d.Here {
		s.queryRemote(v, d)
		return nil
	}
	ofService := func(e *api.Event) bool { return e.Service == d.Service.Name }
	d.Events, err = s.latestEvents.newest(v.ctx, recentEvents, ofService)
	if err != nil {
		return err
	}
	d.Outputs, err = limited(s, v, func(ctx context.Context) ([]api.Output, error) {
		return s.srrd.Outputs(ctx, d.Service.Name, "")
	})
	if err != nil && !errors.Is(err, api.ErrNotFound) {
		return err
	}
	if asked || d.Live != nil { // shown in its own section
		d.Outputs = slices.DeleteFunc(slices.Clone(d.Outputs), func(o api.Output) bool { return o.Primitive == "status" })
	}
	d.Checks, err = limited(s, v, func(ctx context.Context) ([]api.CheckRun, error) { return s.srrd.CheckRuns(ctx, d.Service.Name) })
	if err != nil && !errors.Is(err, api.ErrNotFound) {
		return err
	}
	if !asked {
		return nil
	}
	out, err := limited(s, v, func(ctx context.Context) (api.Output, error) { return s.srrd.Status(ctx, d.Service.Name) })
	if err == nil {
		d.Status = &out
	}
	return err
}

// queryRemote requests the primitives' output and other local data from the instance's node, if the user has asked for
// them.
func (s *Server) queryRemote(v *visit, d *instanceData) {
	q := v.r.URL.Query()
	d.Asked = d.CanAsk && (q.Get("outputs") != "" || q.Get("status") != "")
	if !d.Asked {
		return
	}
	of := url.Values{"service": {d.Service.Name}}
	var err error
	if q.Get("status") != "" {
		out, failed := fetch[api.Output](s, v, d.Node, "status", of)
		if err = failed; err == nil {
			d.Status = &out
		}
	}
	outputs, failed := fetch[[]api.Output](s, v, d.Node, "outputs", of)
	checks, unchecked := fetch[[]api.CheckRun](s, v, d.Node, "checks", of)
	events, unheard := s.remoteEvents(v, d.Node, api.EventQuery{Service: d.Service.Name, Limit: recentEvents})
	slices.Reverse(events)
	d.Outputs, d.Checks, d.Events = outputs, checks, events
	if err = cmp.Or(err, failed, unchecked, unheard); err != nil {
		d.Trouble = err.Error()
	}
}
