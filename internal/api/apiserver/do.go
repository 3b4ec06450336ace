package apiserver

import (
	"context"
	"net/http"
	"time"

	"srr/internal/api"
	"srr/internal/identity"
)

// Do executes and audits a request of the caller in ctx (see WithCaller).
func (s *Server) Do(ctx context.Context, req api.Request) (api.Reply, error) {
	reply, err := s.do(ctx, &req)
	s.audit(ctx, &req, reply, err)
	return reply, err
}

// changeRoute is the route of one type of change. Its handler decodes the request, executes it, and audits the result.
func changeRoute[T any, C interface {
	*T
	api.Change
}](s *Server, execute func(context.Context, C) (api.Reply, error), role identity.Role, summary string) Route {
	handle := func(w http.ResponseWriter, r *http.Request) {
		change := C(new(T))
		if err := readJSON(w, r, change); err != nil {
			s.fail(w, r, err)
			return
		}
		reply, err := execute(r.Context(), change)
		s.audit(r.Context(), change, reply, err)
		s.Respond(w, r, reply, err)
	}
	return Route{Pattern: PatternOf(C(new(T))), Handle: handle, Role: role, Summary: summary, Body: *new(T), Response: api.Reply{}}
}

func (s *Server) do(ctx context.Context, req *api.Request) (api.Reply, error) {
	snap := s.backend.Snapshot()
	cmd, err := resolve(req, &snap, time.Now(), callerOf(ctx).author(req.OnBehalf))
	if err != nil {
		return api.Reply{}, err
	}
	if err := refuseStaleReplica(&snap, &cmd); err != nil {
		return api.Reply{}, err
	}
	limit := doTimeout
	if cmd.Verb == api.ReloadConfig || cmd.Verb == api.Detach {
		limit = reloadTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return s.backend.Do(ctx, cmd)
}

func (s *Server) audit(ctx context.Context, c api.Change, reply api.Reply, err error) {
	d := newAuditEntry(ctx, api.Truncate(c.CommandLine(), api.MaxAuditText), *c.Behalf(), reply.Text, err)
	if r, isVerb := c.(*api.Request); isVerb {
		d.Service = api.Truncate(r.Service, api.MaxReason)
	}
	s.emit(d)
}

func (s *Server) emit(d AuditEntry) {
	if s.Audit != nil {
		s.Audit(d)
	}
}

// auditChange audits a request that is not an api.Change.
func (s *Server) auditChange(ctx context.Context, what, onBehalf, text string, err error) {
	s.emit(newAuditEntry(ctx, what, onBehalf, text, err))
}

func newAuditEntry(ctx context.Context, what, onBehalf, text string, err error) AuditEntry {
	d := AuditEntry{Caller: callerOf(ctx), What: what, Result: accepted + text}
	if onBehalf != "" && d.Caller.mayActOnBehalf() {
		d.Caller.Name = d.Caller.author(onBehalf)
	}
	if err != nil {
		_, e := classify(err)
		why := e.Text
		if e.Refusal != nil {
			why = e.Refusal.Text
		}
		d.Result = e.Kind + ": " + api.Truncate(why, api.MaxAuditText)
	}
	return d
}

// Record audits a change that another part of the daemon made for the caller in ctx.
func (s *Server) Record(ctx context.Context, d AuditEntry) {
	d.Caller = callerOf(ctx)
	s.emit(d)
}
