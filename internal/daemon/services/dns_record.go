package services

import (
	"context"
	"log/slog"
	"reflect"
	"sync/atomic"
	"time"

	"srr/internal/agent"
	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/routing/dnsupdate"
	"srr/internal/service"
)

// dnsRecord is the publisher of the key dns-update.
type dnsRecord struct {
	record  *dnsupdate.Record
	updater *dnsupdate.Updater
	log     *slog.Logger
	output  atomic.Pointer[agent.Output] // of the last call
}

// addDNSRecords wraps the agents of the services that have dns-update. An unchanged record keeps its publisher.
func (sv *Services) addDNSRecords(services []config.Service, agents *agentSet) {
	agents.records = map[string]*dnsRecord{}
	for i := range services {
		s := &services[i]
		if s.DNSUpdate == nil {
			continue
		}
		r := sv.agents.Load().records[s.Name]
		if r == nil || !reflect.DeepEqual(r.record, s.DNSUpdate) {
			r = &dnsRecord{record: s.DNSUpdate, updater: sv.dns.Updater(*s.DNSUpdate), log: sv.host.Log}
		}
		agents.records[s.Name], agents.called[s.Name] = r, &publishingAgent{agents.called[s.Name], r}
	}
}

// Call implements publisher. It logs only changes of the record; a failure becomes an alarm.
func (r *dnsRecord) Call(ctx context.Context, req agent.Request) service.Result {
	limited, cancel := clock.WithTimeout(ctx, req.Timeout)
	defer cancel()
	change, err := r.updater.Reconcile(limited)
	if change != "" {
		r.log.Info("DNS record updated", "service", req.Service, "change", change)
	}
	result, text := service.Result{}, change
	switch {
	case err != nil && ctx.Err() != nil:
		return service.Result{Outcome: service.CannotRun, Text: "cancelled"}
	case err != nil:
		result, text = service.Result{Outcome: service.Failure, Code: 1, Text: err.Error()}, err.Error()
	case change == "":
		text = r.record.Name + " is up to date"
	}
	r.output.Store(&agent.Output{Primitive: service.Publish, At: time.Now(), Stdout: []byte(text + "\n")})
	return result
}

// Outputs implements agent.Printer.
func (r *dnsRecord) Outputs() []agent.Output {
	if o := r.output.Load(); o != nil {
		return []agent.Output{*o}
	}
	return nil
}
