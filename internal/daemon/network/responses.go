package network

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"srr/internal/base/atomicfile"
	"srr/internal/medium"
)

const (
	responsesName = "responses.json"
	// saveResponsesEvery limits the writes during the first round of probes.
	saveResponsesEvery = 5 * time.Second
)

// responses remembers which probes have ever succeeded, across restarts of srrd and edits of a service. A probe is
// identified by its target, in which port 0 stands for a ping. The loop owns it.
type responses struct {
	saved   savedResponses
	file    *atomicfile.Background
	unsaved bool
	savedAt time.Duration
}

// savedResponses is the format of the file.
type savedResponses struct {
	Cluster string `json:"cluster"`
	// Standbys has the hash of the check that has succeeded at each target, or anyCheck.
	Standbys  map[netip.AddrPort]uint32 `json:"standbys"`
	Witnesses map[netip.AddrPort]bool   `json:"witnesses"`
	// HadDefaultRoute is set if this host has had one, and no probe has succeeded without it since.
	HadDefaultRoute bool `json:"had_default_route,omitempty"`
}

// anyCheck marks a ping, and a port that has fallen silent. Otherwise an edited check has to succeed before its failures
// count, since it may be one that the service answers only locally.
const anyCheck = 0

func openResponses(dir, cluster string, log *slog.Logger) *responses {
	r := &responses{file: &atomicfile.Background{Path: filepath.Join(dir, responsesName), Log: log}}
	b, err := os.ReadFile(r.file.Path)
	if err == nil {
		err = json.Unmarshal(b, &r.saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("the earlier responses to probes cannot be read, and are forgotten", "path", r.file.Path, "err", err)
	}
	isUsable := err == nil && r.saved.Cluster == cluster && r.saved.Standbys != nil && r.saved.Witnesses != nil
	if !isUsable {
		r.saved = savedResponses{Cluster: cluster, Standbys: map[netip.AddrPort]uint32{}, Witnesses: map[netip.AddrPort]bool{}}
	}
	return r
}

// proven returns the probes from standbys whose failures count, and those that have ever succeeded.
func (r *responses) proven(t *targets) (counting, ever medium.Probes) {
	for k, a := range t.addresses {
		_, pinged := r.saved.Standbys[netip.AddrPortFrom(a, 0)]
		ever.Ping.Include(k, pinged)
		check, checked := r.saved.Standbys[t.checks[k]]
		ever.Check.Include(k, checked)
		counting.Check.Include(k, checked && cmp.Or(check, t.definition.check) == t.definition.check)
	}
	counting.Ping = ever.Ping
	return counting, ever
}

// note remembers the results of a service.
func (r *responses) note(t *targets, results *medium.ProbeResults) {
	for k, a := range t.addresses {
		if results.Proven.Ping.Has(k) {
			r.set(netip.AddrPortFrom(a, 0), anyCheck)
		}
		_, isKnown := r.saved.Standbys[t.checks[k]]
		switch {
		case !results.Proven.Check.Has(k) || !t.checks[k].IsValid():
		case results.Silent.Check.Has(k):
			r.set(t.checks[k], anyCheck)
		case results.Answered.Check.Has(k) || !isKnown:
			r.set(t.checks[k], t.definition.check)
		}
	}
}

func (r *responses) set(target netip.AddrPort, check uint32) {
	if was, isKnown := r.saved.Standbys[target]; !isKnown || was != check {
		r.saved.Standbys[target] = check
		r.unsaved = true
	}
}

// noteRoute remembers the result of the host's gateway test. Only a successful probe shows that it needs no default route.
func (r *responses) noteRoute(test medium.GatewayTest, hasProbeSucceeded bool) {
	isConclusive := test.HasRoute() || test.IsSettled() && hasProbeSucceeded
	if isConclusive && test.HasRoute() != r.saved.HadDefaultRoute {
		r.saved.HadDefaultRoute = test.HasRoute()
		r.unsaved = true
	}
}

// noteWitnessed remembers that a target has responded to a witness.
func (r *responses) noteWitnessed(target netip.AddrPort) {
	r.unsaved = r.unsaved || !r.saved.Witnesses[target]
	r.saved.Witnesses[target] = true
}

// keepOnly forgets the addresses that are no longer probed.
func (r *responses) keepOnly(probed map[netip.Addr]bool) {
	before := len(r.saved.Standbys) + len(r.saved.Witnesses)
	maps.DeleteFunc(r.saved.Standbys, func(t netip.AddrPort, _ uint32) bool { return !probed[t.Addr()] })
	maps.DeleteFunc(r.saved.Witnesses, func(t netip.AddrPort, _ bool) bool { return !probed[t.Addr()] })
	r.unsaved = r.unsaved || len(r.saved.Standbys)+len(r.saved.Witnesses) != before
}

// saveIfDue is called each second.
func (r *responses) saveIfDue(now time.Duration) {
	if r.unsaved && now-r.savedAt >= saveResponsesEvery {
		r.savedAt = now
		r.save()
	}
}

func (r *responses) save() {
	if !r.unsaved {
		return
	}
	r.unsaved = false
	b, _ := json.Marshal(r.saved) // plain values always encode
	r.file.Put(append(b, '\n'))
}
