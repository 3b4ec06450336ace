package network

import (
	"context"
	"fmt"
	"log/slog"

	"srr/internal/medium"
	"srr/internal/ospf/packet"
)

// With --debug, srrd logs the inputs of its decisions as they arrive: records, reachability and routes.

func isTracing(log *slog.Logger) bool { return log.Enabled(context.Background(), slog.LevelDebug) }

// traceEvent logs an event of the medium.
func traceEvent(log *slog.Logger, event medium.Event) {
	if !isTracing(log) {
		return
	}
	switch e := event.(type) {
	case medium.Seen:
		traceRecord(log, &e.Record)
	case medium.Gone:
		log.Debug("record flushed", "author", e.Key.Author, "service", e.Key.Service, "version", e.Version)
	case medium.Reachable:
		log.Debug("reachability", "routers", fmt.Sprintf("%+v", e.Routers))
	}
}

func traceRecord(log *slog.Logger, r *medium.Record) {
	log = log.With("author", r.Author, "version", r.Version)
	if n := r.Node; n != nil {
		log.Debug("node record", "flags", n.Flags, "calls", n.RollCall.Called)
	}
	if i := r.Instance; i != nil {
		log.Debug("instance record", "service", i.Service, "state", i.State, "claim", i.Claim, "flags", i.Flags)
	}
}

// traceLSA logs an LSA that announces or withdraws a route to an address, or to a server in another area.
func traceLSA(log *slog.Logger, message string, raw []byte) {
	if !isTracing(log) {
		return
	}
	h, err := packet.ParseHeader(raw)
	isRoute := h.Type == packet.TypeExternal || h.Type == packet.TypeSummaryASBR
	if err != nil || !isRoute {
		return
	}
	log = log.With("type", h.Type, "id", h.ID, "router", h.AdvRouter, "sequence", fmt.Sprintf("%x", uint32(h.Seq)))
	if lsa, _, err := packet.ParseLSA(raw); err == nil {
		log = log.With("body", lsa.Describe())
	}
	log.Debug(message, "flushed", h.IsMaxAge())
}
