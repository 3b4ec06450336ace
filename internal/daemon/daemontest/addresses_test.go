package daemontest

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
)

// applyAddresses defines the service shop on the first server, and returns the output.
func (s *site) applyAddresses(addresses string) string {
	s.T.Helper()
	file := filepath.Join(s.T.TempDir(), "shop.yaml")
	s.write(file, "services: {shop: {addresses: ["+addresses+"]}}")
	return s.expectOutput(s.servers[0], "config apply --yes "+file, 0)
}

func TestRemovedAddressIsNotAwaited(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newSite(t, Features{Routed: true, Shared: true})
		s.setUp()
		for _, addresses := range []string{"203.0.113.9, 203.0.113.10", "203.0.113.9"} {
			s.applyAddresses(addresses)
			time.Sleep(time.Minute)
		}
		s.expectOutput(s.servers[0], "show shop -o json", 0, `"outside": "`+string(api.OutsideAnswers))
	})
}

func TestNewAddressInheritsNoResponse(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newSite(t, Features{Routed: true, Shared: true})
		s.setUp()
		s.applyAddresses("203.0.113.9")
		time.Sleep(time.Minute)
		for _, m := range s.servers {
			m.Host.SetSession(nil)
		}
		const want = "203.0.113.10 has never responded"
		if output := s.applyAddresses("203.0.113.10"); !strings.Contains(output, want) {
			t.Errorf("want %q in:\n%s", want, output)
		}
	})
}
