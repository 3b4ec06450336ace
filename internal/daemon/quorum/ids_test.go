package quorum

import (
	"maps"
	"slices"
	"testing"
	"time"

	"srr/internal/config"
	"srr/internal/fencing/enforcer"
	"srr/internal/lease"
	"srr/internal/node"
	"srr/internal/service"
)

func strictService(name, id string) config.Service {
	s := config.Service{ID: id}
	s.Name, s.Spec.Strict, s.Agent.Unit = name, true, name+".service"
	return s
}

// TestAliasesByID: no ID is claimed twice.
func TestAliasesByID(t *testing.T) {
	services := []config.Service{strictService("store", "disk"), strictService("web", "web")}
	k := newKillList(services, nil)
	wants, _ := k.wantsByID(map[service.Unit]node.WantLease{
		services[0].Unit(): {Services: []string{"disk", "store"}},
		services[1].Unit(): {Services: []string{"disk", "web", "www"}},
	}, nil)
	if !slices.Equal(wants["store"].Services, []string{"disk"}) || !slices.Equal(wants["web"].Services, []string{"web", "www"}) {
		t.Errorf("%+v", wants)
	}
	if got := k.epochsByName(map[string]uint64{"disk": 3}); !maps.Equal(got, map[string]uint64{"disk": 3, "store": 3}) {
		t.Errorf("%v", got)
	}
}

// TestRestartWithOtherNameOrID: what the previous srrd has left running keeps its lease, and stays enforced.
func TestRestartWithOtherNameOrID(t *testing.T) {
	at := lease.Deadlines{Stop: 5 * time.Second, Kill: 8 * time.Second, Reset: 9 * time.Second, End: 10 * time.Second}
	services := []config.Service{strictService("vault", "disk"), strictService("web", "www")}
	l, e := startLeases(t, time.Second, newKillList(services, nil), []enforcer.Unit{
		{Name: "store", At: at, Systemd: []string{"store.service"}, Text: `{"Epochs":{"disk":3},"IDs":{"store":"disk"}}`},
		{Name: "web", At: at, Systemd: []string{"web.service"}, Text: `{"Epochs":{"web":4}}`},
	})
	if u := e.units["vault"]; !slices.Equal(u.Systemd, []string{"store.service", "vault.service"}) || decodeLease(u.Text).IDs["store"] != "disk" {
		t.Errorf("the orphan is not enforced: %+v", e.units)
	}
	wants, occupied := l.killList.wantsByID(map[service.Unit]node.WantLease{
		{Name: "store"}:    {Services: []string{"store"}, Orphans: []string{"store"}, Kept: true},
		services[1].Unit(): {Services: []string{"web"}},
	}, nil)
	if w := wants["vault"]; len(wants) != 2 || !slices.Equal(w.Services, []string{"disk"}) || !w.NoReacquire || !occupied["vault"] {
		t.Errorf("the orphan: %+v, occupied %v", wants, occupied)
	}
	if !slices.Equal(wants["web"].Services, []string{"web", "www"}) || l.killList.epochsByName(map[string]uint64{"web": 4})["web"] != 4 {
		t.Errorf("the service with a new ID: %+v", wants)
	}
}
