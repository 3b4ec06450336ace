package status

import (
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/service"
)

func TestRestartInPlaceIsDated(t *testing.T) {
	var v View
	began := time.Unix(1000, 0)
	restarting := api.Instance{State: service.Started.String(), Hold: api.Held, Flags: []string{api.FlagRecovering}}
	for _, now := range []time.Time{began, began.Add(time.Minute)} {
		s := api.Snapshot{At: now, Services: []api.Service{{Name: "web", Instances: []api.Instance{restarting}}}}
		v.dateOutages(&s)
		if got := s.Services[0].DownSince; !got.Equal(began) {
			t.Errorf("web is down since %v, want %v", got, began)
		}
	}
}
