package frr

import (
	"net/netip"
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

// NewLSDB returns an empty one, of the router self.
func NewLSDB(self routerid.ID) *LSDB {
	return &LSDB{
		self: self, db: lsdb.New(lsdb.Limits{}), topology: newTopology(), withdrawals: newWithdrawals(),
		successors: successors{changed: make(chan struct{}, 1)},
	}
}

// Reset forgets everything: ospfd shows it anew.
func (l *LSDB) Reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.db = lsdb.New(lsdb.Limits{})
	l.version++
	l.topology.forget()
	clear(l.withdrawals.announced)
}

// Update takes an LSA with its bytes. What cannot be parsed is left out: it is
// ospfd's, not ours to judge.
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

// install puts an LSA in place of what was there, newer or not: ospfd's database is what
// ospfd says. An address that it has forgotten is announced from the first number on again,
// and from FRR 10.4 on nobody tells when that is. The very instance that is there stays:
// ospfd shows it again and again with the age that it had when it arrived, so it would seem
// to be younger.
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

// Delete takes the header of an LSA that is gone.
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

// Clone is the database as it is now, without what ospfd has forgotten by itself.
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
}

// HostRoutes returns who announces which single addresses, this router included.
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
			out[a] = append(out[a], HostRoute{Router: by, Metric: metric})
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

// hostRouteOf is the address of an AS-external LSA for a single one.
func hostRouteOf(l *packet.LSA) (addr netip.Addr, metric uint32, ok bool) {
	x, ok := l.Body.(*packet.External)
	if !ok {
		return addr, 0, false
	}
	bits, ok := x.Mask.MaskBits()
	return l.Header.ID.Addr(), x.Metric, ok && bits == 32
}

// withdrew: this node has taken the address off lo itself.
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
