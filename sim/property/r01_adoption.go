package property

import (
	"fmt"
	"time"

	"srr/internal/node"
	"srr/internal/service"
	"srr/sim/host"
)

// adoption is R1 for a starting daemon: a running service is adopted only while its address is still present. Once that
// has expired, other nodes may rely on the service being free. Anycast instances do not exclude each other.
type adoption struct {
	withdrawn map[*host.Host]map[string]time.Duration // when the kernel lost the address last
}

func (p *adoption) see(e *host.Effect) string {
	switch {
	case e.Kind == host.AddressWithdrawn:
		if p.withdrawn[e.Host] == nil {
			p.withdrawn[e.Host] = map[string]time.Duration{}
		}
		p.withdrawn[e.Host][e.Service] = e.At
	case e.Kind == host.Said && e.Event.Kind == node.EventState && e.Event.Reason == service.Adopted:
		return p.adopted(e, e.Host.Spec(e.Event.Subject))
	}
	return ""
}

// probed bounds the age of the probe results on which a daemon bases an adoption.
const probed = 200 * time.Millisecond

func (p *adoption) adopted(e *host.Effect, s *service.Spec) string {
	if s.Resource() || s.Anycast > 0 || e.Host.Announces(s.Name) {
		return ""
	}
	if at, ever := p.withdrawn[e.Host][s.Name]; ever && e.At < at+probed {
		return ""
	}
	return fmt.Sprintf("%s adopts %s, whose address it has not any more", e.Host.Name, s.Name)
}
