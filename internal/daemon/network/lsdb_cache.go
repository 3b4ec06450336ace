package network

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"iter"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/frr/database"
	"srr/internal/medium"
	ospfmedium "srr/internal/medium/ospf"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
	"srr/internal/routing/frr"
	"srr/internal/status"
)

// lsdbCache holds the whole link-state database for operators and for the announcer. It has its own connection to
// ospfd, whose loss stops no service.
type lsdbCache struct {
	*frr.LSDB
	cfg     *config.Config
	vty     database.Shower
	log     *slog.Logger
	signers *signers // nil: signatures are not verified
	ospfd   *ospfmedium.Browser
	refresh func() // schedules a full read
	// polling is set when the medium has detected that ospfd no longer reports changes.
	polling atomic.Bool

	mu          sync.Mutex
	refreshedAt time.Duration // when a query last triggered a full read
}

func newLSDBCache(cfg *config.Config, v database.Shower, p *signers, log *slog.Logger) *lsdbCache {
	b := &lsdbCache{LSDB: frr.NewLSDB(cfg.RouterID), cfg: cfg, vty: v, log: log, signers: p}
	b.ospfd = ospfmedium.NewBrowser(ospfmedium.BrowserOptions{Address: cfg.Medium.OSPFAPI, Large: b.large, Log: log}, viewer{b.LSDB, log})
	b.refresh = b.ospfd.Sync
	return b
}

func (b *lsdbCache) run(ctx context.Context) { b.ospfd.Run(ctx) }

// readEvery is the interval of full reads while the database is being queried. Otherwise ospfd reports the flush of a
// self-originated LSA only when it is removed, a minute later.
const readEvery = 10 * time.Second

func (b *lsdbCache) refreshIfDue(now time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.refreshedAt == 0 || now-b.refreshedAt >= readEvery {
		b.refreshedAt = now
		b.refresh()
	}
}

// poll is called each second. It triggers a full read while ospfd reports no changes.
func (b *lsdbCache) poll() {
	if b.polling.Load() {
		b.refresh()
	}
}

// largeLSA is the smallest LSA length that FRR's OSPF API does not carry (measured).
const largeLSA = 1489

// large reads the router LSAs that the API does not carry.
func (b *lsdbCache) large(ctx context.Context) ([]ospfmedium.Advertisement, error) {
	all, err := database.Routers(ctx, b.vty, largeLSA)
	var out []ospfmedium.Advertisement
	for _, l := range all {
		h, parse := packet.ParseHeader(l.Raw)
		if parse != nil {
			continue // Routers checked it
		}
		out = append(out, ospfmedium.Advertisement{Raw: l.Raw, Area: uint32(l.Area), Self: h.AdvRouter == b.cfg.RouterID})
	}
	return out, err
}

// viewer passes ospfd's updates to the database.
type viewer struct {
	*frr.LSDB
	log *slog.Logger
}

// Update implements ospf.Viewer.
func (v viewer) Update(a ospfmedium.Advertisement) {
	traceLSA(v.log, "LSA installed", a.Raw)
	v.LSDB.Update(where(a), a.Raw)
}

// Delete implements ospf.Viewer.
func (v viewer) Delete(a ospfmedium.Advertisement) {
	traceLSA(v.log, "LSA removed", a.Raw)
	v.LSDB.Delete(where(a), a.Raw)
}

func where(a ospfmedium.Advertisement) lsdb.Where {
	return lsdb.Where{Area: packet.AreaID(a.Area), Link: packet.Quad(a.IfAddr)}
}

// query returns the matching entries in the API's format.
func (b *lsdbCache) query(_ context.Context, q api.LSDBQuery) ([]api.LSA, error) {
	now := clock.SinceBoot()
	b.refreshIfDue(now)
	db := b.Clone()
	out := []api.LSA{}
	if b.signers != nil {
		b.signers.learn(b.records(db, now))
	}
	for e := range db.All() {
		v := b.view(e, now, q.Raw)
		if matches(&v, q) {
			out = append(out, v)
		}
	}
	return out, nil
}

// records yields the SRR records in the database.
func (b *lsdbCache) records(db *lsdb.DB, now time.Duration) iter.Seq2[routerid.ID, medium.Record] {
	return func(yield func(routerid.ID, medium.Record) bool) {
		for e := range db.All() {
			h := e.Header(now)
			o, ok := e.LSA.Body.(*packet.Opaque)
			if !ok || h.OpaqueType() != b.cfg.Medium.OpaqueType {
				continue
			}
			if r, err := medium.Decode(b.cfg.Cluster, h.AdvRouter, o.Data); err == nil && !yield(h.AdvRouter, r) {
				return
			}
		}
	}
}

func (b *lsdbCache) view(e *lsdb.Entry, now time.Duration, raw bool) api.LSA {
	h := e.Header(now)
	v := api.LSA{
		Type: h.Type.String(), TypeCode: int(h.Type), ID: h.ID.String(),
		Advertiser: h.AdvRouter, AgeSeconds: int(e.Age(now) / time.Second),
		Originated: time.Now().Add(-e.Age(now)).Round(time.Second),
		Sequence:   uint32(h.Seq), LengthBytes: int(h.Length), Checksum: h.Checksum,
		Self:    h.AdvRouter == b.cfg.RouterID,
		Decoded: e.LSA.Describe(),
	}
	if h.Type.Scope() == packet.ScopeArea {
		v.Area = routerid.ID(e.Key.Area).String()
	}
	if o, ok := e.LSA.Body.(*packet.Opaque); ok && h.OpaqueType() == b.cfg.Medium.OpaqueType {
		v.Decoded, v.DecodeFailure = b.record(v.Advertiser, o.Data)
	}
	if raw {
		if bin, err := e.LSA.AppendBinary(nil); err == nil {
			v.Raw = hex.EncodeToString(bin)
		}
	}
	return v
}

// record describes an SRR record.
func (b *lsdbCache) record(author routerid.ID, data []byte) (lines []string, failure string) {
	r, err := medium.Decode(b.cfg.Cluster, author, data)
	if err != nil {
		return nil, err.Error()
	}
	lines = append(lines, fmt.Sprintf("srr record, incarnation %d, counter %d", r.Version.Incarnation, r.Version.Counter))
	if b.signers != nil {
		if verdict := b.signers.describe(author, data); verdict != "" {
			lines = append(lines, verdict)
		}
	}
	if r.Certificate != nil {
		lines = append(lines, describeCertificate(r.Certificate))
	}
	if n := r.Node; n != nil {
		lines = append(lines, fmt.Sprintf("node %s, software %s, %d instance records, flags %s", n.Name, cmp.Or(n.Software, "unknown"), n.Instances, strings.Join(status.NodeFlags(n.Flags), ", ")))
		for _, u := range n.Intents {
			lines = append(lines, fmt.Sprintf("of %s: %s", u.Unit, status.Intent(u.Intent)))
		}
		lines = append(lines, status.Confirmed(n.Confirmed)...)
	}
	if i := r.Instance; i != nil {
		lines = append(lines,
			fmt.Sprintf("service %s is %s, claim %d, preference %d", i.Service, i.State, i.Claim, i.Preference),
			fmt.Sprintf("addresses %v, group %q, flags %s, dead after %s", i.Addresses, i.Group, strings.Join(status.InstanceFlags(i.Flags), ", "), i.DeadAfter))
		if i.Failure.Count > 0 {
			lines = append(lines, fmt.Sprintf("failed %d times: %s: %s", i.Failure.Count, i.Failure.Code, i.Failure.Text))
		}
		if i.Intent.Kind != medium.IntentNone {
			lines = append(lines, status.Intent(i.Intent))
		}
		if i.Stray {
			lines = append(lines, "it runs although srrd has not started it")
		}
		if i.Paused != 0 {
			lines = append(lines, fmt.Sprintf("member stopped: %t, counter %d", i.Paused.Stopped(), i.Paused))
		}
		if len(i.Unknown) > 0 {
			lines = append(lines, fmt.Sprintf("unknown on %v", i.Unknown))
		}
		lines = append(lines, status.Confirmed(i.Confirmed)...)
	}
	return lines, ""
}

func matches(v *api.LSA, q api.LSDBQuery) bool {
	name := strings.ReplaceAll(q.Type, "-", " ") // "opaque-as" needs no quotes in a shell
	switch {
	case q.Type != "" && !strings.EqualFold(name, v.Type) && q.Type != strconv.Itoa(v.TypeCode):
		return false
	case q.Area != "" && q.Area != v.Area:
		return false
	case q.Advertiser != "" && q.Advertiser != v.Advertiser.String():
		return false
	case strings.HasSuffix(q.ID, "."):
		return strings.HasPrefix(v.ID, q.ID)
	}
	return q.ID == "" || q.ID == v.ID
}

// LSDB returns the LSAs that match a query.
func (n *Network) LSDB(ctx context.Context, q api.LSDBQuery) ([]api.LSA, error) {
	return n.lsdb.query(ctx, q)
}

// Database returns a copy of the link-state database.
func (n *Network) Database() *lsdb.DB { return n.lsdb.Clone() }
