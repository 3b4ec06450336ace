package ocf

import (
	"time"

	"srr/internal/agent"
	"srr/internal/service"
)

// Advice is what the metadata says of times, as far as Describe has found it.
func Advice(n Name, promotable bool) agent.Advice {
	m := Known(n)
	monitor, _ := m.Action("monitor")
	_, reloads := m.Action("reload")
	a := agent.Advice{
		Timeout: [service.NumPrimitives]time.Duration{
			service.Start: m.Timeout("start"), service.Stop: m.Timeout("stop"), service.Reload: m.Timeout("reload"),
			service.Check: min(m.Timeout("monitor"), time.Hour),
		},
		CheckInterval: monitor.Interval.Duration(),
		NoReload:      m != nil && !reloads,
	}
	if t := &a.Timeout; promotable { // see Promotable: each may take a stop as well
		t[service.Activate], t[service.Deactivate] = max(t[service.Start], t[service.Stop]), t[service.Stop]
		t[service.Start], t[service.Stop] = m.Timeout("promote"), 2*max(m.Timeout("demote"), t[service.Stop])
	}
	return a
}
