package frr

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
)

// LSDB is ospfd's link-state database, as its API shows it. Safe for concurrent use.
type LSDB struct {
	self routerid.ID

	mu          sync.Mutex
	db          *lsdb.DB
	topology    topology
	withdrawals withdrawals
	successors  successors
	version     uint64
}

// NewLSDB returns an empty database for the router self.
func NewLSDB(self routerid.ID) *LSDB {
	return &LSDB{
		self: self, db: lsdb.New(lsdb.Limits{}), topology: newTopology(), withdrawals: newWithdrawals(),
		successors: successors{changed: make(chan struct{}, 1)},
	}
}

// Reset discards all LSAs before a resync.
func (l *LSDB) Reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.db = lsdb.New(lsdb.Limits{})
	l.version++
	l.topology.forget()
	clear(l.withdrawals.announced)
}

// Update installs a raw LSA. An LSA that cannot be parsed is skipped: validation is up to ospfd.
func (l *LSDB) Update(w lsdb.Where, raw []byte) {
	lsa, _, err := packet.ParseLSA(raw)
	if err != nil {
		if lsa, _, err = packet.ParseRaw(raw); err != nil {
			return
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if addr, _, host := hostRouteOf(&lsa); host && lsa.Header.AdvRouter == l.self {
		l.withdrawals.update(addr, lsa.Header.IsMaxAge(), clock.SinceBoot())
	}
	l.install(w, lsa)
	l.topology.update(lsdb.KeyOf(w, lsa.Header), raw[:lsa.Header.Length])
}

// install replaces the stored instance, newer or not, because ospfd is authoritative: it restarts the sequence numbers
// of an address that it has forgotten, and from FRR 10.4 on does not notify when that happens. An identical instance is
// kept: ospfd keeps reporting its age on arrival, which would make it seem younger.
func (l *LSDB) install(w lsdb.Where, lsa packet.LSA) {
	if e, there := l.db.Get(lsdb.KeyOf(w, lsa.Header)); there {
		was, is := e.LSA.Header, lsa.Header
		if was.Seq == is.Seq && was.Checksum == is.Checksum && was.IsMaxAge() == is.IsMaxAge() {
			return
		}
		l.db.Remove(w, was)
	}
	_, _ = l.db.Install(clock.SinceBoot(), w, lsa)
	l.version++
	l.successors.update(lsa.Header.Type)
}

func (l *LSDB) remove(w lsdb.Where, h packet.Header) {
	if _, there := l.db.Get(lsdb.KeyOf(w, h)); there {
		l.db.Remove(w, h)
		l.version++
		l.successors.update(h.Type)
	}
}

// Version changes whenever an LSA comes, goes or is replaced.
func (l *LSDB) Version() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.version
}

// Delete removes the LSA with the given raw header.
func (l *LSDB) Delete(w lsdb.Where, raw []byte) {
	h, err := packet.ParseHeader(raw)
	if err != nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if h.Type == packet.TypeExternal && h.AdvRouter == l.self && h.IsMaxAge() {
		l.withdrawals.withdrawn(h.ID.Addr(), clock.SinceBoot())
	}
	l.remove(w, h)
}

// Clone returns a copy of the database, without the LSAs that have aged out.
func (l *LSDB) Clone() *lsdb.DB {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.db.Expire(clock.SinceBoot(), lsdb.Linger)
	return l.db.Clone()
}

// HostRoute is a router's announcement of a single address.
type HostRoute struct {
	Router routerid.ID
	Metric uint32
	Stub   bool // as the address of an interface on which OSPF runs: it has a cost, and no such metric
	Type1  bool // an external route whose metric adds to the cost; it beats those of srrd
	// Forwarded: it has a forwarding address, like most routes that the border router of an NSSA has translated.
	Forwarded bool
	// Stale: its member has withdrawn it, and the withdrawal was lost. The LSDB does not know that.
	Stale bool
}

// Beats reports whether all routers prefer r to another route (RFC 2328, section 16.4).
func (r HostRoute) Beats(o HostRoute) bool {
	if r.Stub || o.Stub {
		return !o.Stub
	}
	return !o.Type1 && r.Metric < o.Metric
}

// MayTranslate reports whether r may be the translation of a member's route. Outside its NSSA, the original is not
// visible; announced tells that a member's record has it.
func (r HostRoute) MayTranslate(members []HostRoute, announced bool) bool {
	if r.Stub || r.Type1 {
		return false
	}
	if len(members) == 0 {
		return announced || r.Forwarded
	}
	return r.Forwarded && slices.ContainsFunc(members, func(o HostRoute) bool { return o.Forwarded && o.Metric == r.Metric })
}

// HostRoutes returns the host routes by address, including this router's.
func (l *LSDB) HostRoutes() map[netip.Addr][]HostRoute {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.hostRoutes()
}

func (l *LSDB) hostRoutes() map[netip.Addr][]HostRoute {
	out := map[netip.Addr][]HostRoute{}
	now := clock.SinceBoot()
	for e := range l.db.All() {
		by := e.LSA.Header.AdvRouter
		if e.MaxAge(now) {
			continue
		}
		if a, metric, ok := hostRouteOf(&e.LSA); ok && metric < packet.LSInfinity {
			x := e.LSA.Body.(*packet.External)
			out[a] = append(out[a], HostRoute{Router: by, Metric: metric, Type1: !x.Type2, Forwarded: x.Forwarding != 0})
		}
		if r, ok := e.LSA.Body.(*packet.Router); ok {
			for _, link := range r.Links {
				if link.Type == packet.LinkStub && link.Data == hostMask {
					out[link.ID.Addr()] = append(out[link.ID.Addr()], HostRoute{Router: by, Stub: true})
				}
			}
		}
	}
	return out
}

const hostMask packet.Quad = 0xffffffff

// hostRouteOf returns the address and metric of an AS-external LSA for a host route.
func hostRouteOf(l *packet.LSA) (addr netip.Addr, metric uint32, ok bool) {
	x, ok := l.Body.(*packet.External)
	if !ok {
		return addr, 0, false
	}
	bits, ok := x.Mask.MaskBits()
	return l.Header.ID.Addr(), x.Metric, ok && bits == 32
}

// withdrew notes that this node itself has removed the address from lo.
func (l *LSDB) withdrew(a netip.Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.withdrawals.announced, a)
}

func (l *LSDB) takeWithdrawals() map[netip.Addr]time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	out := l.withdrawals.noticed
	l.withdrawals.noticed = map[netip.Addr]time.Duration{}
	return out
}

// announcing reports whether this router announces any address.
func (l *LSDB) announcing() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.withdrawals.announced) > 0
}
