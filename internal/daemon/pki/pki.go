// Package pki is the subsystem of this node's certificates. It reloads them, renews them, exchanges CRLs with
// the other members, and serves enrollment on the host of the CA.
package pki

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/identity"
	"srr/internal/lease"
	"srr/internal/pki/certsync"
	"srr/internal/pki/enrol"
	"srr/internal/status/tracking"
)

// PKI is the subsystem.
type PKI struct {
	subsystem.Base
	host   subsystem.Host
	store  *identity.Store
	voters func() []lease.Member
	syncer *certsync.Syncer
	admit  enrol.Admit
	alarms subsystem.AlarmSet     // the loop owns it
	lost   atomic.Pointer[string] // the last result of lostFile; empty: none
}

// New reads this node's certificates. There may be none yet. Voters returns the current voters, if there are any.
func New(host subsystem.Host, voters func() []lease.Member) *PKI {
	c := host.Config().Config
	o := storeOptions(c)
	o.Rules, o.Remember, o.Log = c.Access, true, host.Log
	p := &PKI{host: host, store: identity.New(o), voters: voters}
	if err := p.store.Reload(); err != nil && !errors.Is(err, identity.ErrNoPKI) {
		host.Log.Error("the certificates cannot be used; they are reloaded when the files change", "err", err)
	}
	p.findLostFile()
	p.syncer = certsync.New(certsync.Options{
		Network: host.Sockets, Identity: p.store, Dir: c.Paths.PKI, Node: c.Name, Directory: p.syncEndpoints, Log: host.Log,
		Alarm: func(subject, text string) {
			host.Raise(&p.alarms, string(alarm.Renewal)+" "+subject, api.NewAlarm(alarm.Renewal, api.Alarm{Text: text}))
		},
	})
	return p
}

func storeOptions(c *config.Config) identity.StoreOptions {
	return identity.StoreOptions{Dir: c.Paths.PKI, Cluster: c.Cluster, Node: c.Name, RouterID: c.RouterID}
}

// Store has the certificates.
func (p *PKI) Store() *identity.Store { return p.store }

// Prepare implements subsystem.Subsystem.
func (p *PKI) Prepare(next *config.Config) (commit func(), err error) {
	return func() { p.store.SetRules(next.Access) }, CanSign(next, p.store)
}

// Run implements subsystem.Subsystem.
func (p *PKI) Run(ctx context.Context) {
	go p.store.Run(ctx)
	go func() {
		for range clock.Every(ctx, subsystem.TickInterval) {
			if p.store.HasNodeCertificate() { // From now on the store reports a lost file.
				return
			}
			p.findLostFile()
		}
	}()
	p.syncer.Run(ctx)
}

// Alarms implements subsystem.Subsystem.
func (p *PKI) Alarms() []subsystem.Alarm {
	now := time.Now()
	certificates := tracking.Certificates(p.store.Warnings(now), now)
	if len(certificates) == 0 && !p.store.HasNodeCertificate() { // the store does not warn of a file that was missing at startup
		if text := *p.lost.Load(); text != "" {
			certificates = tracking.ByCode(api.NewAlarm(alarm.Certificate, api.Alarm{Text: text}))
		}
	}
	return append(certificates, p.alarms.List()...)
}

// findLostFile reads the disk, and so must not be called in the loop.
func (p *PKI) findLostFile() {
	p.lost.Store(new(subsystem.ErrorText(lostFile(p.host.Config().Paths.PKI))))
}

// Certificates lists this node's certificates, each with its warning, if any.
func (p *PKI) Certificates(now time.Time) []api.Certificate {
	warnings := map[string]string{}
	for _, w := range p.store.Warnings(now) {
		name := w.Subject[strings.LastIndexByte(w.Subject, '/')+1:]
		warnings[name] = cmp.Or(warnings[name], fmt.Sprintf("%s: %s", w.Text, w.Advice))
	}
	out := []api.Certificate{}
	for _, h := range p.store.Inventory() {
		out = append(out, api.Certificate{
			File: h.File, Subject: h.Subject, Issuer: h.Issuer, Serial: h.Serial, Begins: h.Begins, Ends: h.Ends, Names: h.Names, Warning: warnings[h.File],
		})
	}
	return out
}
