package apiserver

import (
	"context"
	"time"

	"srr/internal/api"
)

// Do executes and audits a request of the caller in ctx (see WithCaller). All transports reach Backend.Do through it.
func (s *Server) Do(ctx context.Context, req api.Request) (api.Reply, error) {
	reply, err := s.do(ctx, req)
	s.audit(ctx, &req, reply, err)
	return reply, err
}

func (s *Server) do(ctx context.Context, req api.Request) (api.Reply, error) {
	snap := s.backend.Snapshot()
	cmd, err := resolve(&req, &snap, time.Now(), callerOf(ctx).author(req.OnBehalf))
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

func (s *Server) audit(ctx context.Context, req *api.Request, reply api.Reply, err error) {
	d := newAuditEntry(ctx, api.Truncate(req.CommandLine(), api.MaxAuditText), req.OnBehalf, reply.Text, err)
	d.Service = api.Truncate(req.Service, api.MaxReason)
	s.emit(d)
}

func (s *Server) emit(d AuditEntry) {
	if s.Audit != nil {
		s.Audit(d)
	}
}

// auditChange audits a change that did not go through Do.
func (s *Server) auditChange(ctx context.Context, what, onBehalf, text string, err error) {
	s.emit(newAuditEntry(ctx, what, onBehalf, text, err))
}

func newAuditEntry(ctx context.Context, what, onBehalf, text string, err error) AuditEntry {
	d := AuditEntry{Caller: callerOf(ctx), What: what, Result: accepted + text}
	if onBehalf != "" && d.Caller.From == fromSocket {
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
