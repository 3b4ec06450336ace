package console

import (
	"errors"
	"strings"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/api/client"
	"srr/internal/api/command"
	"srr/internal/console/backend"
)

// submit is the handler of POST. srrd authorizes and audits the command.
func (p *formPage) submit(s *Server, v *visit) (page, error) {
	if err := s.readForm(v); err != nil {
		return page{}, err
	}
	d, err := s.newForm(v, p, v.r.PostForm)
	if err != nil {
		return page{}, err
	}
	switch {
	case d.Shared():
		err = s.submitChange(v, d)
	case v.r.PostForm.Get("preview") != "":
		err = s.foresee(v, d)
	default:
		d.values.Set(command.Confirmed, strings.TrimSpace(v.r.PostForm.Get(command.Confirmed)))
		err = s.send(v, d)
	}
	if err = d.keep(err); err != nil {
		return page{}, err
	}
	return d.page(), nil
}

// request builds the request from the user's input.
func (d *commandForm) request() (api.Change, error) {
	for _, f := range d.Fields {
		if f.Mandatory() && f.Value == "" {
			return nil, invalid("a required field is empty: " + f.Label)
		}
	}
	v, err := d.completed()
	if err != nil {
		return nil, err
	}
	change, err := d.Build(v)
	if err != nil {
		return nil, invalid(err.Error())
	}
	return change, nil
}

// foresee simulates a verb.
func (s *Server) foresee(v *visit, d *commandForm) error {
	change, err := d.request()
	if err != nil {
		return err
	}
	r, isVerb := change.(*api.Request)
	if !isVerb {
		return invalid("this command cannot be simulated")
	}
	d.Future, d.Unforeseen = s.predict(v, whatIfLine(r, d.At))
	return nil
}

// send runs the command here, or forwards it to the node that must run it.
func (s *Server) send(v *visit, d *commandForm) error {
	change, err := d.request()
	if err != nil {
		return err
	}
	var reply api.Reply
	if r, isVerb := change.(*api.Request); isVerb && d.AtOther {
		reply, err = s.sendTo(v, d.At, r)
	} else {
		reply, err = s.srrd.Send(v.ctx, change)
	}
	if err == nil {
		d.Reply = &reply
	}
	return err
}

// sendTo forwards a verb to another node, and has srrd record that.
func (s *Server) sendTo(v *visit, n *api.Node, r *api.Request) (api.Reply, error) {
	if n.Console == "" {
		return api.Reply{}, &api.Refusal{
			Rule: "no-console", Text: "this command must be run on " + n.Title() + ", which has no console", Advice: "there: srrctl " + r.CommandLine(),
		}
	}
	reply, err := s.forwardCommand(v, n, *r)
	record := backend.ForwardedCommand{Node: n.Title(), What: r.CommandLine(), Service: r.Service, Result: apiserver.ResultOf(&reply, err)}
	if _, untold := client.Post[struct{}](v.ctx, s.srrd, "console/carried", record); untold != nil {
		s.log.Error("a request to another node could not be recorded", "node", n.Title(), "what", r.CommandLine(), "err", untold)
	}
	return reply, err
}

// keep puts an error on the form, so that the user's input is not lost. It returns those that need an error page.
func (d *commandForm) keep(err error) error {
	refusal, refused := errors.AsType[*api.Refusal](err)
	known, fromSrrd := errors.AsType[*api.Error](err)
	_, malformed := errors.AsType[*invalidError](err)
	switch {
	case err == nil:
	case refused && d.Confirmation(refusal) != nil:
		d.Refusal, d.Consent = refusal, d.Confirmation(refusal)
	case !d.Page.keepsInput:
		return err
	case refused:
		d.Refusal = refusal
		d.offerDown(refusal.Down)
	case malformed, fromSrrd && known.Kind == api.KindInvalid:
		d.Refusal = &api.Refusal{Text: err.Error()}
	case !d.Shared(), fromSrrd && known.Kind == api.KindForbidden:
		return err
	default:
		d.Failure = err.Error()
	}
	return nil
}
