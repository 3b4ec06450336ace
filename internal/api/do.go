package api

import (
	"context"
	"strings"
	"time"
)

// Do carries out a request of the caller that ctx names (WithCaller), and
// writes it down. It is the only door to Backend.Do, for all transports.
func (s *Server) Do(ctx context.Context, req Request) (Reply, error) {
	reply, err := s.do(ctx, req)
	s.audit(ctx, &req, reply, err)
	return reply, err
}

func (s *Server) do(ctx context.Context, req Request) (Reply, error) {
	snap := s.backend.Snapshot()
	cmd, err := req.resolve(&snap, time.Now(), callerOf(ctx).author(req.OnBehalf))
	if err != nil {
		return Reply{}, err
	}
	if err := snap.refuseOld(&cmd); err != nil {
		return Reply{}, err
	}
	limit := doTimeout
	if cmd.Verb == ReloadConfig || cmd.Verb == Detach {
		limit = lookTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return s.backend.Do(ctx, cmd)
}

func (s *Server) audit(ctx context.Context, req *Request, reply Reply, err error) {
	d := deed(ctx, Truncate(req.CommandLine(), maxWords), req.OnBehalf, reply.Text, err)
	d.Service = Truncate(req.Service, maxReason)
	s.write(d)
}

func (s *Server) write(d AuditEntry) {
	if s.Audit != nil {
		s.Audit(d)
	}
}

// written writes down what the API did itself.
func (s *Server) written(ctx context.Context, what, onBehalf, text string, err error) {
	s.write(deed(ctx, what, onBehalf, text, err))
}

func deed(ctx context.Context, what, onBehalf, text string, err error) AuditEntry {
	d := AuditEntry{Caller: callerOf(ctx), What: what, Result: accepted + text}
	if onBehalf != "" && d.Caller.From == fromSocket {
		d.Caller.Name = d.Caller.author(onBehalf)
	}
	if err != nil {
		_, e := classify(err)
		d.Result = e.Kind + ": " + Truncate(strings.TrimPrefix(e.Text, "refused: "), maxWords)
	}
	return d
}

// maxWords bounds each text of a deed, in bytes.
const maxWords = 300

// Record writes down something that another part of the daemon did for the
// caller that ctx names.
func (s *Server) Record(ctx context.Context, d AuditEntry) {
	d.Caller = callerOf(ctx)
	s.write(d)
}
