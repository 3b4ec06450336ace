package property

import (
	"fmt"
	"time"

	"srr/internal/medium"
	"srr/sim/host"
)

// noStartWithoutRecord is the other half of S6: if a node advertises records for all that it holds, a service whose
// record is missing here is not free. The record is still in flight, or was lost once.
type noStartWithoutRecord struct{ *truth }

func (p *noStartWithoutRecord) see(e *host.Effect) string {
	name := startBegins(e)
	if name == "" {
		return ""
	}
	s := e.Host.Spec(name)
	for _, o := range p.world.Hosts {
		if o == e.Host || o.Spec(name) == nil || p.stoodStill(e.Host) || p.stoodStill(o) || p.world.Lied(o, name) {
			continue
		}
		if since, held := p.holds(o, s); held && !p.siblings(e.Host, o, name, since) && p.recordInFlight(e.Host, o, name, since) {
			return fmt.Sprintf("%s starts %s, which %s holds since %.3f, without its record", e.Host.Name, name, o.Name, since.Seconds())
		}
	}
	return ""
}

// recordInFlight reports whether a machine lacks another's record of a service, but has its current node record, written when
// that host was settled and already held the service.
func (p *noStartWithoutRecord) recordInFlight(m, other *host.Host, name string, since time.Duration) bool {
	reached, ok := m.Router.ReachedSince(other.ID)
	if !ok || !other.Awake() {
		return false
	}
	said, written := p.nodeRecord(other, other)
	here, came := p.nodeRecord(m, other)
	if said == nil || here == nil || here.Version != said.Version || !here.Node.Flags.Has(medium.Settled) || written <= since {
		return false
	}
	for x, r := range p.world.Records(m, other.ID) {
		if r.Instance != nil && r.Instance.Service == name && r.Version.Incarnation == here.Version.Incarnation && !x.MaxAge(p.world.Queue.Now()) {
			return false
		}
	}
	return p.world.Queue.Now()-max(reached, came, m.Router.ListenedSince()) > handed
}

// nodeRecord returns an author's newest node record in the database of a machine, and when it arrived.
func (p *noStartWithoutRecord) nodeRecord(at, author *host.Host) (newest *medium.Record, since time.Duration) {
	for x, r := range p.world.Records(at, author.ID) {
		if r.Node != nil && !x.MaxAge(p.world.Queue.Now()) && (newest == nil || newest.Version.Less(r.Version)) {
			newest, since = r, x.Installed
		}
	}
	return newest, since
}
