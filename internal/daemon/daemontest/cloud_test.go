package daemontest

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/base/subnet"
	"srr/internal/platform/platformtest"
)

// startBehindProxy starts two servers with one service, behind a gateway that answers every ARP request.
func (s *site) startBehindProxy(keys string) {
	_, err := platformtest.AnswerAllARP(s.Router.Spawn().Platform(s.T.TempDir()).Interfaces)
	s.must(err)
	for _, m := range s.servers {
		head, _, _ := strings.Cut(s.mainFile(m), "services:")
		s.write(m.ConfigPath(), head+"services: {web: {per-node: {n1: {preference: 200}}, "+keys+"}}")
		s.must(m.Start())
	}
	time.Sleep(s.SettleTime())
}

func (s *site) isAssigned(m *member, a netip.Addr) bool {
	all, err := m.Host.Spawn().Platform(s.T.TempDir()).Interfaces.Subnets()
	s.must(err)
	return slices.ContainsFunc(all, func(c subnet.Connected) bool { return c.Addr == a })
}

func TestGatewayAnswersEveryRequest(t *testing.T) {
	const published = ", publish: [/bin/true]"
	for name, c := range map[string]struct {
		keys        string
		hasStranger bool
		wantAdded   bool
	}{
		"with publish":              {keys: published, wantAdded: true},
		"without publish":           {},
		"another host answers, too": {keys: published, hasStranger: true},
	} {
		t.Run(name, func(t *testing.T) {
			Run(t, func(t *testing.T) {
				s := newSite(t, Features{})
				if c.hasStranger {
					s.LAN.Connect(s.World.AddHost("stranger"), 100)
				}
				s.startBehindProxy("addresses: [192.0.2.100/24]" + c.keys)
				if added := s.isAssigned(s.servers[0], s.LAN.Address(100)); added != c.wantAdded {
					t.Errorf("n1 has the address: %t, want %t", added, c.wantAdded)
				}
				status, _ := s.servers[0].status()
				if conflict := strings.Contains(status, "answers for"); conflict == c.wantAdded {
					t.Errorf("a conflict is reported: %t, want %t:\n%s", conflict, !c.wantAdded, status)
				}
			})
		})
	}
}

func TestPublishAloneFailsOver(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newSite(t, Features{})
		s.startBehindProxy("publish: [/bin/true]")
		s.repeat("status", s.servers[1].status)
		s.servers[0].Host.PowerOff()
		time.Sleep(s.SettleTime())
		if events, _ := s.servers[1].Srrctl("events", "--all"); !strings.Contains(events, "web on n2  starting -> started") {
			t.Errorf("want a start on n2 among the events:\n%s", events)
		}
	})
}
