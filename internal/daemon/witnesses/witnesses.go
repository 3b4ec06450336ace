// Package witnesses is the subsystem that asks the witnesses for their alarms, and has them probe the service addresses.
// Both serve status alone.
package witnesses

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"time"

	"srr/internal/api"
	"srr/internal/daemon/subsystem"
	"srr/internal/identity"
	"srr/internal/medium"
	"srr/internal/transport/members"
	"srr/internal/witness"
)

const (
	askEvery   = 5 * time.Second
	askTimeout = 4 * time.Second
	// reportLasts is how long a report is shown if the witness sends no other. Its silence is a problem of its own.
	reportLasts = 3 * askEvery
	// maxAlarms and maxText bound what is shown of a witness.
	maxAlarms = 16
	maxText   = 400
)

// Probes is the subsystem that owns the results of probes. Its methods are called in the loop.
type Probes interface {
	WitnessTargets() []netip.AddrPort
	SetWitnessed(responds map[netip.AddrPort]bool, fault string)
}

// Options are the dependencies of a Witnesses.
type Options struct {
	Identity *identity.Store
	// Directory lists the ports of all members.
	Directory func() members.Directory
	Probes    Probes
}

// Witnesses is the subsystem.
type Witnesses struct {
	subsystem.Base
	host subsystem.Host
	opt  Options

	// The loop owns these.
	list    list
	reports map[string]*report // by witness
}

// list is what the witnesses are to probe.
type list struct {
	targets []netip.AddrPort
	digest  string
}

type report struct {
	witness.Report
	list list // to which the results belong
	at   time.Duration
}

// New returns the subsystem.
func New(host subsystem.Host, opt Options) *Witnesses {
	return &Witnesses{host: host, opt: opt, reports: map[string]*report{}}
}

// Reconfigured implements subsystem.Subsystem.
func (w *Witnesses) Reconfigured() {
	targets := w.opt.Probes.WitnessTargets()
	targets = targets[:min(len(targets), witness.MaxTargets)]
	w.list = list{targets, witness.DigestOf(targets)}
}

// Run implements subsystem.Subsystem.
func (w *Witnesses) Run(ctx context.Context) {
	members.NewLoop(members.Job{
		Prepare: w.round, Exchange: w.exchange, Retry: askEvery, Log: w.host.Log, Failure: "a witness does not report its alarms and probes",
	}).Run(ctx)
}

func (w *Witnesses) round() (members.Round, bool) {
	isWitness := func(e members.Endpoint) bool { return w.opt.Identity.Named(e.Member).Kind == identity.KindWitness }
	period := int64(w.host.SinceBoot() / askEvery)
	return members.Round{Targets: w.opt.Directory().On(members.VotePort).Where(isWitness), Version: strconv.FormatInt(period, 10)}, true
}

func (w *Witnesses) exchange(ctx context.Context, e members.Endpoint) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	r := &report{}
	err := w.host.InLoop(ctx, func() { r.list = w.list })
	if err == nil {
		r.Report, err = w.ask(ctx, e, witness.ReportRequest{Digest: r.list.digest})
	}
	if err == nil && r.Unknown {
		r.Report, err = w.ask(ctx, e, witness.ReportRequest{Digest: r.list.digest, Targets: r.list.targets})
	}
	if err != nil {
		return err
	}
	return w.host.InLoop(ctx, func() { w.store(e.Member, r, time.Now()) })
}

func (w *Witnesses) ask(ctx context.Context, e members.Endpoint, q witness.ReportRequest) (r witness.Report, err error) {
	body, _ := json.Marshal(q) // plain values always encode
	resp, err := e.Request(ctx, w.host.Sockets, e.TLS(w.opt.Identity), http.MethodPost, witness.ReportPath, body)
	if err != nil {
		return r, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK { // as from an older version
		return r, errors.New("status " + resp.Status)
	}
	err = json.NewDecoder(io.LimitReader(resp.Body, witness.MaxReport)).Decode(&r)
	return r, err
}

func (w *Witnesses) store(name string, r *report, now time.Time) {
	before := w.reports[name]
	r.at = w.host.SinceBoot()
	r.Alarms = tidyAlarms(r.Alarms, before, now)
	w.reports[name] = r
	if before == nil || before.list.digest != r.list.digest || !reflect.DeepEqual(before.Report, r.Report) {
		w.publish()
	}
}

// Tick implements subsystem.Subsystem.
func (w *Witnesses) Tick(now time.Duration) {
	before := len(w.reports)
	maps.DeleteFunc(w.reports, func(_ string, r *report) bool { return now-r.at > reportLasts })
	if len(w.reports) != before {
		w.publish()
	}
}

// publish combines the results. A target responds if any witness reaches it.
func (w *Witnesses) publish() {
	var responds map[netip.AddrPort]bool
	fault := ""
	for _, r := range w.reports {
		if len(r.Results) != len(r.list.targets) {
			continue
		}
		if responds == nil {
			responds = map[netip.AddrPort]bool{}
		}
		fault = max(fault, tidy(r.Fault))
		for i, target := range r.list.targets {
			if r.Results[i] != witness.NoResult {
				responds[target] = responds[target] || r.Results[i] == witness.Responds
			}
		}
	}
	w.opt.Probes.SetWitnessed(responds, fault)
	w.host.Changed()
}

// BootOf returns the boot ID that a witness has lately reported, or zero. It is called in the loop.
func (w *Witnesses) BootOf(name string) medium.BootID {
	if r := w.reports[name]; r != nil {
		return r.Boot
	}
	return medium.BootID{}
}

// View returns the alarms of the witnesses for a snapshot. It is called in the loop.
func (w *Witnesses) View() (all []api.MemberAlarm) {
	for _, name := range slices.Sorted(maps.Keys(w.reports)) {
		for _, a := range w.reports[name].Alarms {
			all = append(all, api.MemberAlarm{Member: name, Alarm: a})
		}
	}
	return all
}

// tidyAlarms keeps what is shown of the alarms of a witness. It is not trusted to name a service, a node, a command to run
// or a time: each alarm dates from the first report with its code. Before may be nil.
func tidyAlarms(alarms []api.Alarm, before *report, now time.Time) (all []api.Alarm) {
	since := map[string]time.Time{}
	if before != nil {
		for _, a := range before.Alarms {
			since[a.Code] = a.Since
		}
	}
	for _, a := range alarms[:min(len(alarms), maxAlarms)] {
		code := cmp.Or(api.Truncate(tidy(a.Code), 32), "unknown")
		severity := api.Warning
		if a.Severity == api.Critical || a.Severity == api.Notice {
			severity = a.Severity
		}
		all = append(all, api.Alarm{Code: code, Severity: severity, Since: cmp.Or(since[code], now), Text: tidy(a.Text), Advice: "srrctl quorum"})
	}
	return all
}

func tidy(text string) string { return api.Visible(api.Truncate(text, maxText)) }
