package diagnosis

import (
	"testing"

	"srr/internal/api"
)

func TestGroupBadge(t *testing.T) {
	type member struct {
		critical bool
		where    Where
	}
	up := member{true, Where{Runs: api.Running, On: []*api.Instance{{}}}}
	twice := member{true, Where{Runs: api.Running, On: []*api.Instance{{}, {}}}}
	absent := func(critical bool, why api.Why) member {
		return member{critical, Where{Runs: api.NotRunning, Why: why}}
	}
	for want, members := range map[Badge][]member{
		{LevelGood, "runs"}:               {up, up},
		{LevelOff, "stopped"}:             {absent(true, api.WhyStopped), absent(true, api.WhyStopped)},
		{LevelBusy, "moving"}:             {up, absent(true, api.WhyChanging)},
		{LevelFailed, "down"}:             {absent(true, api.WhyNowhere), absent(false, api.WhyNowhere)},
		{LevelFailed, "partly running"}:   {up, absent(true, api.WhyNowhere)},
		{LevelDegraded, "partly running"}: {up, absent(false, api.WhyNowhere)},
		{LevelFailed, "runs twice"}:       {up, twice},
	} {
		var tally groupTally
		for _, m := range members {
			tally.add(&api.Service{Critical: m.critical}, &m.where)
		}
		if got := tally.badge(); got != want {
			t.Errorf("%v, want %v", got, want)
		}
	}
}
